/** `folkmoot tags`: changes the tags of a running agent. */

import { repeated, tagsOf } from './flags.ts';
import { printable } from './printable.ts';
import { misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

interface TagsFlags {
  readonly set?: readonly string[];
  readonly delete?: readonly string[];
}

export const tagsSubcommand: SubcommandSpec<TagsFlags> = {
  name: 'tags',
  summary: 'Change the tags of the agent.',
  usage: '[flags]',
  failure: 'the agent refuses the tags',
  details: 'Tags are deleted first, then set; all others stay.',
  examples: [['folkmoot tags -set role=web -set dc=eu -delete old', 'set two tags, drop one']],
  options: [
    repeated('--set <key=value>', 'a tag to add or change'),
    repeated('--delete <key>', 'a tag to delete'),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const { set = [], delete: gone = [] } = flags;
    if (set.length === 0 && gone.length === 0) {
      return misuse(context, 'tags', 'Nothing to do: give -set key=value or -delete key.');
    }
    const pairs = tagsOf(set);
    return withAgent(context, { failure: 'Error setting tags' }, async (client) => {
      const present = gone.length === 0 ? undefined : (await client.stats()).get('tags');
      for (const key of gone.filter((each) => present?.has(each) === false))
        context.err(`The agent has no tag '${printable(key)}' to delete.\n`);
      await client.updateTags(pairs, gone);
      context.out('Successfully updated agent tags\n');
      return 0;
    });
  },
};
