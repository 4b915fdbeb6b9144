/** `folkmoot members`: lists the members of the cluster. It can also print the list again after each change. */

import { Option } from 'commander';

import type { AgentMember } from '../../ports/rpc/client/agent-member.ts';
import type { MemberFilter, RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { CommandContext } from './command-context.ts';
import {
  booleanOption,
  checkExpressions,
  requireFormat,
  formatOption,
  matchesAny,
  repeated,
  tagFilters,
} from './flags.ts';
import { byMemberName, membersJson, membersTable, membersText } from './members-view.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

interface MembersFlags {
  readonly detailed: boolean;
  readonly format: string;
  readonly name?: string;
  readonly role?: string;
  readonly status?: string;
  readonly tag?: readonly string[];
  readonly watch: boolean;
}

export const membersSubcommand: SubcommandSpec<MembersFlags> = {
  name: 'members',
  summary: 'List the members of the cluster.',
  usage: '[flags]',
  failure: 'a filter is not valid (an empty list is not an error)',
  details: 'Filters are regular expressions (RE2) that must match the whole value.',
  examples: [
    ['folkmoot members -status alive -tag role=web', 'the web servers that are up'],
    ['folkmoot members -format=json', 'all members, as JSON'],
    ['folkmoot members -watch', 'a table that follows the cluster; Ctrl-C ends it'],
  ],
  options: [
    booleanOption('--detailed', 'also show protocol versions (text format only)'),
    formatOption(),
    new Option('--name <regexp>', 'only members whose name matches'),
    new Option('--role <regexp>', 'only members whose role matches (deprecated: -tag role=...)'),
    new Option(
      '--status <regexp>',
      'only members whose status matches: alive, leaving, left, failed',
    ),
    repeated('--tag <key=regexp>', 'only members whose tag matches'),
    booleanOption('--watch', 'show the list again whenever it changes'),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const filter = memberFilter(context, flags);
    requireFormat(flags.format);
    const options = { handlesInterrupt: flags.watch, failure: 'Error retrieving members' };
    return withAgent(context, options, (client) => list(context, client, flags, filter));
  },
};

/** The statuses that a member can have in an agent's response. */
const statuses = ['alive', 'leaving', 'left', 'failed', 'none'];

function memberFilter(context: CommandContext, flags: MembersFlags): MemberFilter {
  const { name = '', status = '', role = '' } = flags;
  const tags = tagFilters([...(flags.tag ?? []), ...(role === '' ? [] : [`role=${role}`])]);
  if (role !== '') context.err("Deprecation warning: 'Role' has been replaced with 'Tags'\n");
  if (role !== '' && flags.tag?.some((pair) => pair.startsWith('role=')) === true)
    context.err('-role replaces -tag role, so only -role counts.\n');
  checkExpressions({ name, status });
  if (status !== '' && !matchesAny(status, statuses)) {
    const known = statuses.slice(0, -1).join(', ');
    context.err(`No member is ever '${status}': they are ${known} or ${statuses.at(-1)}.\n`);
  }
  return { name, status, tags };
}

async function list(
  context: CommandContext,
  client: RpcClient,
  flags: MembersFlags,
  filter: MemberFilter,
): Promise<number> {
  const ask = async (): Promise<readonly AgentMember[]> =>
    byMemberName(await client.members(filter));
  const show = (members: readonly AgentMember[]): string => {
    if (flags.format === 'json') return membersJson(members);
    const { terminal } = context;
    return terminal === undefined
      ? membersText(members, flags.detailed)
      : membersTable(members, flags.detailed, terminal);
  };
  if (flags.watch) {
    const { followMembers } = await import('./members-watch.ts');
    return followMembers(context, client, { ask, show });
  }
  context.out(`${show(await ask())}\n`);
  return 0;
}
