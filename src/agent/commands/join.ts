/** `folkmoot join`: makes a running agent join a cluster. */

import { booleanOption } from './flags.ts';
import { showProgress } from './progress.ts';
import { misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

export const joinSubcommand: SubcommandSpec<{ readonly replay: boolean }> = {
  name: 'join',
  summary: 'Make the agent join a cluster.',
  usage: '[flags] <address>...',
  failure: 'no address could be reached',
  examples: [
    ['folkmoot join 10.0.0.1 10.0.0.2:7946', 'join through any of these addresses that answers'],
  ],
  options: [booleanOption('--replay', 'also receive user events from before the join')],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    if (positionals.length === 0) {
      return misuse(context, 'join', 'At least one address to join must be specified.');
    }
    return withAgent(context, { failure: 'Error joining the cluster' }, async (client) => {
      using progress = showProgress(context, `joining through ${positionals.join(', ')}`);
      const reached = await client.join(positionals, { replay: flags.replay });
      progress.print(`Successfully joined cluster by contacting ${reached} nodes.\n`);
      if (reached === 0) context.err('Only the agent itself answered at these addresses.\n');
      return 0;
    });
  },
};
