/** `folkmoot keygen`: generates an encryption key for the gossip of a cluster. */

import { randomBytes } from 'node:crypto';

import type { SubcommandSpec } from './subcommand.ts';

const keyBytes = 32;

export const keygenSubcommand: SubcommandSpec<object> = {
  name: 'keygen',
  summary: 'Generate an encryption key.',
  usage: '[flags]',
  examples: [
    ['folkmoot keygen > cluster.key', 'a key for -encrypt; use the same key on all members'],
    ['folkmoot keys -install "$(folkmoot keygen)"', 'install a new key on all members'],
  ],
  options: [],
  isRemote: false,
  run: async (context) => {
    context.out(`${randomBytes(keyBytes).toString('base64')}\n`);
    return 0;
  },
};
