/** Formats the differences between two registries as a table. */

import { formatGoDuration } from '../../options/go-duration.ts';
import type { Both, Report } from '../../backends/mirror/follow-differences.ts';
import type { LastingDifference } from '../../backends/mirror/ledger.ts';
import { endpointOf } from '../../model/addresses/endpoint.ts';
import { columns } from './columns.ts';
import { printable } from './printable.ts';

/** Formats the differences between two registries. `names` holds the registries' names as the user typed them. */
export function compareText(report: Report, names: Both<string>, now: number): string {
  const { differences, instances } = report;
  // Two empty registries do not count as agreeing, because the user might have mistyped a service name.
  if (instances.from + instances.to === 0) {
    return `Neither ${names.from} nor ${names.to} has any of these services.`;
  }
  if (differences.length === 0) {
    return `${names.from} and ${names.to} agree: ${instances.from} instances.`;
  }
  const rows = differences.map((difference) => [
    printable(difference.service),
    printable(endpointOf(difference)),
    formatGoDuration(Math.floor((now - difference.since) / 1_000) * 1_000),
    printable(whatDiffers(difference, names)),
  ]);
  return columns([['Service', 'Address', 'For', 'Difference'], ...rows]);
}

function whatDiffers({ kind, fields }: LastingDifference, { from, to }: Both<string>): string {
  if (kind === 'missing') return `only in ${from}`;
  if (kind === 'extra') return `only in ${to}`;
  return Object.entries(fields)
    .map(([name, values]) => `${name}: ${formatValue(values.from)} / ${formatValue(values.to)}`)
    .join('; ');
}

function formatValue(value: unknown): string {
  return typeof value === 'string' && value !== '' ? value : JSON.stringify(value);
}
