/** Formats the tables of `folkmoot partitions`. */

import { countsText, oneMachine, troublesOf } from '../../model/services/partition-status.ts';
import type { PartitionReport, PartitionStatus } from '../../model/services/partition-status.ts';
import { columns } from './columns.ts';
import { printable } from './printable.ts';

/** Maximum number of partitions that one row names. The JSON has them all. */
const namedMax = 8;

export function partitionsText(statuses: readonly PartitionStatus[]): string {
  return statuses.map((status) => `${sectionsOf(status).join('\n\n')}\n`).join('\n');
}

/** `reports` are those of the partitions, from just before they were given up. */
export function givenUpText(service: string, reports: readonly PartitionReport[]): string {
  if (reports.length === 0) return `No partition of ${printable(service)} waits for a copy.\n`;
  const rows = new Map<string, { readonly partitions: number[]; readonly cells: string[] }>();
  for (const { partition, awaited, holders, stored } of reports) {
    const left = [...new Set([...holders, ...stored])].join(', ');
    const cells = [
      awaited.join(', ') || 'any that are away',
      left ? `the copy on ${left}` : 'no data',
    ];
    const row = rows.get(String(cells)) ?? { partitions: [], cells };
    row.partitions.push(partition);
    rows.set(String(cells), row);
  }
  const lines = Array.from(rows.values(), ({ partitions, cells }) => [
    numbersText(partitions),
    ...cells,
  ]);
  return `${[
    `${printable(service)}: ${reports.length} partitions go on, and may lack confirmed writes`,
    ...table(['Partitions', 'Copies given up', 'Go on with'], lines),
  ].join('\n\n')}\n`;
}

function sectionsOf(status: PartitionStatus): readonly string[] {
  const { service, count, copies, counts, servers, ignored, onOneMachine } = status;
  const state = countsText(counts) || 'all in place';
  const serverRows = [
    ...servers.map((server) => [
      nameOf(server, service),
      server.state,
      String(server.holds),
      server.canStop ? 'yes' : `no: ${server.reason}`,
    ]),
    ...ignored.map((one) => [nameOf(one, service), 'ignored', '-', `unknown: ${one.reason}`]),
  ];
  const troubleRows = troublesOf(status).map(({ partitions, conditions, reason }) => [
    numbersText(partitions),
    conditions.join(', '),
    reason,
  ]);
  return [
    `${printable(service)}: ${count} partitions, ${copies} ${copies === 1 ? 'copy' : 'copies'} each; ${state}`,
    ...table(['Server', 'State', 'Holds', 'Can stop'], serverRows),
    ...table(['Partitions', 'Condition', 'Why'], troubleRows),
    ...(onOneMachine.length === 0
      ? []
      : [
          `${onOneMachine.length} ${oneMachine.problem} (${numbersText(onOneMachine)}): ${oneMachine.remedy}`,
        ]),
  ];
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  return rows.length === 0 ? [] : [columns([head, ...rows.map((row) => row.map(printable))])];
}

function nameOf({ node, id }: { node: string; id: string }, service: string): string {
  return id === service ? node : `${node} (${id})`;
}

function numbersText(partitions: readonly number[]): string {
  const more = partitions.length - namedMax;
  return partitions.slice(0, namedMax).join(',') + (more > 0 ? ` and ${more} more` : '');
}
