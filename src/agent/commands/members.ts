/** `folkmoot members`: lists the members of the cluster, once or after each change. */

import { Option } from 'commander';

import type { AgentMember } from '../../ports/rpc/client/agent-member.ts';
import type { MemberFilter, RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { CommandContext } from './command-context.ts';
import {
  badFormat,
  checkExpressions,
  formatOption,
  matchesAny,
  repeated,
  tagsOf,
} from './flags.ts';
import { byMemberName, membersJson, membersTable, membersText } from './members-view.ts';
import { fail } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { reasonOf, withAgent } from './with-agent.ts';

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
  failure: 'a filter is not valid; no match gives 0',
  details: 'Filters are regular expressions (RE2) that have to match whole.',
  examples: [
    ['folkmoot members -status alive -tag role=web', 'the web servers that are up'],
    ['folkmoot members -format=json', 'all of them, for a script'],
    ['folkmoot members -watch', 'a table that follows the cluster; Ctrl-C ends it'],
  ],
  options: [
    new Option('--detailed', 'with protocol versions (text only)').default(false),
    formatOption(),
    new Option('--name <regexp>', 'only members whose name matches'),
    new Option('--role <regexp>', 'only members whose role matches (deprecated: -tag role=...)'),
    new Option(
      '--status <regexp>',
      'only members whose status matches: alive, leaving, left, failed',
    ),
    repeated('--tag <key=regexp>', 'only members whose tag matches'),
    new Option('--watch', 'show it again whenever it changes').default(false),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const filter = memberFilter(context, flags);
    if (flags.format !== 'text' && flags.format !== 'json') {
      return fail(context, badFormat(flags.format));
    }
    return withAgent(context, (client) => list(context, client, flags, filter), {
      handlesInterrupt: flags.watch,
    });
  },
};

/** The statuses that agents report. */
const statuses = ['alive', 'leaving', 'left', 'failed', 'none'];

function memberFilter(context: CommandContext, flags: MembersFlags): MemberFilter {
  const { name = '', status = '', role = '' } = flags;
  const tags = tagsOf(flags.tag ?? []);
  if (role !== '') {
    context.err("Deprecation warning: 'Role' has been replaced with 'Tags'\n");
    tags['role'] = role;
  }
  checkExpressions({ name, status });
  if (status !== '' && !matchesAny(status, statuses)) {
    const known = statuses.slice(0, -1).join(', ');
    context.err(`No member is ever '${status}': they are ${known} or ${statuses.at(-1)}.\n`);
  }
  for (const [key, expression] of Object.entries(tags)) {
    checkExpressions({ [`tag ${key}`]: expression });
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
  try {
    if (flags.watch) {
      const { followMembers } = await import('./members-watch.ts');
      return await followMembers(context, client, { ask, show });
    }
    context.out(`${show(await ask())}\n`);
    return 0;
  } catch (error) {
    return fail(context, `Error retrieving members: ${reasonOf(error)}`);
  }
}
