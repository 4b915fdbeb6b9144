/** `folkmoot report`: sets the status of a service's TTL check. Such a check fails unless it gets regular reports. */

import { Option } from 'commander';

import { askOwn } from './own.ts';
import { misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';

interface ReportFlags {
  readonly check: string;
  readonly status: string;
  readonly output: string;
}

export const reportSubcommand: SubcommandSpec<ReportFlags> = {
  name: 'report',
  summary: 'Report the health of a service that was registered with -ttl.',
  usage: '[flags] <id>',
  failure: 'the service or its TTL check does not exist',
  examples: [
    ['folkmoot report batch', 'report that batch is healthy'],
    [
      'folkmoot report -status critical -output "disk full" batch',
      'report a failure, with its reason',
    ],
  ],
  options: [
    new Option('--check <name>', 'name of the TTL check, if the service has several').default(
      'ttl',
    ),
    new Option('--status <status>', 'passing, warning or critical').default('passing'),
    new Option('--output <text>', 'a message that explains the status').default('', 'none'),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [id, ...more] = positionals;
    if (id === undefined) return misuse(context, 'report', 'An id must be given.');
    if (more.length > 0) return misuse(context, 'report', 'One id at a time.');
    const { check, status, output } = flags;
    return askOwn(context, ['folkmoot-report', { id, check, status, output }], () => 0);
  },
};
