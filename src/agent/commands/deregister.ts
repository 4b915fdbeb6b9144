/** `folkmoot deregister`: removes a service from the agent. */

import type { RegisteredResponse } from '../../ports/rpc/extensions/registry-commands.ts';
import { askOwn } from './own.ts';
import { printable } from './printable.ts';
import { misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';

export const deregisterSubcommand: SubcommandSpec<object> = {
  name: 'deregister',
  summary: 'Deregister a service from the agent.',
  usage: '<id>',
  failure: 'the agent has no service with that id',
  details: 'A service from a configuration file comes back at the next reload.',
  examples: [
    ['folkmoot deregister api-2', "deregister the id api-2 (the default id is the service's name)"],
  ],
  options: [],
  isRemote: true,
  run: async (context, { positionals }) => {
    const [id, ...more] = positionals;
    if (id === undefined) return misuse(context, 'deregister', 'An id must be given.');
    if (more.length > 0) return misuse(context, 'deregister', 'One id at a time.');
    return askOwn(context, ['folkmoot-deregister', { id }], (answer) => {
      const { service } = answer as RegisteredResponse; // The cast is safe: the agent sends this type.
      context.out(`${printable(`Deregistered '${id}' of service '${service}'.`)}\n`);
      return 0;
    });
  },
};
