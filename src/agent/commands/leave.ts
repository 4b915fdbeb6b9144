/** `folkmoot leave`: makes a running agent leave its cluster and exit. */

import { showProgress } from './progress.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

export const leaveSubcommand: SubcommandSpec<object> = {
  name: 'leave',
  summary: 'Make the agent leave its cluster and exit.',
  usage: '[flags]',
  failure: 'the agent reports an error',
  examples: [['folkmoot leave', 'take this machine out of the cluster']],
  options: [],
  isRemote: true,
  run: (context) =>
    withAgent(context, { failure: 'Error leaving' }, async (client) => {
      using progress = showProgress(context, 'leaving the cluster');
      await client.leave();
      progress.print('Graceful leave complete\n');
      return 0;
    }),
};
