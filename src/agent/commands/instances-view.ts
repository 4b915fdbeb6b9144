/** Formats instances as a table, with the reasons below each troubled one. */

import { stripVTControlCharacters, styleText } from 'node:util';

import { endpointOf } from '../../model/addresses/endpoint.ts';
import { withoutLongGone } from '../../model/members/long-gone.ts';
import { formatGoDuration } from '../../options/go-duration.ts';
import { avoidanceOf, avoidanceText } from '../../model/services/avoidance.ts';
import type { AvoidingCaller } from '../../model/services/avoidance.ts';
import { instanceStatusOf } from '../../model/services/service-summary.ts';
import { changesText, formatAge } from '../../model/services/status-history.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { columns } from './columns.ts';
import type { Terminal } from './command-context.ts';
import type { FailingCheck } from './instances-checks.ts';
import { printable } from './printable.ts';
import { folded } from './wrapped.ts';

/** One element of the JSON output. */
export interface ExplainedInstance extends ServiceInstance {
  readonly isUsable: boolean;
  /** The problem in a few words, or `''` if there is none. */
  readonly trouble: string;
  /** When a troubled instance got its status, in Unix milliseconds. `null` if that is unknown. */
  readonly troubleSince: number | null;
  /** The members whose clients avoid it now. */
  readonly avoidedBy: readonly AvoidingCaller[];
  readonly failingChecks: readonly FailingCheck[];
  readonly failingNodeChecks: readonly FailingCheck[];
}

interface Field {
  readonly name: string;
  textOf(this: void, instance: ExplainedInstance): string;
}

const statusField: Field = { name: 'status', textOf: instanceStatusOf };

const detailFields: readonly Field[] = [
  { name: 'node', textOf: ({ node }) => node },
  { name: 'address', textOf: endpointOf },
  { name: 'id', textOf: ({ id, service }) => (id === service ? '' : id) },
  { name: 'zone', textOf: ({ zone }) => zone },
  { name: 'weight', textOf: weightText },
  { name: 'tags', textOf: ({ tags }) => tags.join(',') },
  { name: 'meta', textOf: metaText },
];

/** A whole error page in a check's output would push the other instances off the screen. */
const outputLinesMax = 10;

/** On a terminal, the columns that do not fit move below their row. A pipe gets one row for each instance. */
export function instancesText(
  instances: readonly ExplainedInstance[],
  terminal: Terminal | undefined,
  now: number,
): string {
  const width = terminal?.columns() ?? Infinity;
  const ageField: Field = { name: 'for', textOf: (instance) => problemAgeText(instance, now) };
  // Scripts count on the lines and columns of a pipe, so there the age gets no column, but follows a reason.
  const fields = terminal
    ? [statusField, ageField, ...detailFields]
    : [statusField, ...detailFields];
  const inRow = fields.filter(({ textOf }) => instances.some((one) => textOf(one) !== ''));
  const below: Field[] = [];
  while (inRow.length > 1 && table(instances, inRow).some((row) => row.length > width)) {
    below.unshift(...inRow.splice(-1));
  }
  const [header, ...rows] = table(instances, inRow, terminal?.colour);
  const lines = instances.flatMap((instance, at) => {
    const reasons = reasonLines(instance, width, now);
    return [
      rows[at],
      ...indented(labelled(instance, below), 2, width),
      ...(terminal ? reasons : withProblemAge(reasons, instance, now)),
    ];
  });
  const usable = instances.filter(({ isUsable }) => isUsable).length;
  const total = withoutLongGone(instances).length;
  const gone = instances.length - total;
  const uncounted = gone === 0 ? '' : `, not counting ${gone} whose node failed long ago`;
  return [header, ...lines, '', `${usable} of ${total} instances usable${uncounted}\n`].join('\n');
}

/** Adds the age of the trouble to the first reason, if that is a failing check. */
function withProblemAge(
  reasons: readonly string[],
  instance: ExplainedInstance,
  now: number,
): readonly string[] {
  const [first, ...rest] = reasons;
  if (first === undefined || instance.troubleSince === null) return reasons;
  // The reason for a state ends with a command or an operator's text, which scripts take as it is.
  if (stateReasons(instance).length > 0) return reasons;
  const age = `${instanceStatusOf(instance)} for ${problemAgeText(instance, now)}`;
  return [`${first} (${age})`, ...rest];
}

function weightText({ status, weight, warningWeight = weight }: ExplainedInstance): string {
  return String(status === 'warning' ? warningWeight : weight);
}

function metaText({ meta }: ExplainedInstance): string {
  return Object.entries(meta)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
}

function problemAgeText({ troubleSince }: ExplainedInstance, now: number): string {
  return troubleSince === null ? '' : formatAge(now - troubleSince);
}

function table(
  instances: readonly ExplainedInstance[],
  shown: readonly Field[],
  colour = false,
): readonly string[] {
  const header = shown.map(({ name }) => name.toUpperCase());
  const rows = instances.map((one) => shown.map(({ textOf }) => printable(textOf(one)) || '-'));
  return columns([header, ...rows], colour ? paint : undefined).split('\n');
}

const statusStyles: Readonly<Record<string, 'green' | 'yellow' | 'red'>> = {
  passing: 'green',
  warning: 'yellow',
  critical: 'red',
  failed: 'red',
};

function paint(cell: string, column: number, row: number): string {
  if (row > 0 && column > 0) return cell;
  const style = row === 0 ? 'bold' : (statusStyles[cell] ?? 'gray');
  return styleText(style, cell, { validateStream: false });
}

function labelled(instance: ExplainedInstance, shown: readonly Field[]): string {
  return shown
    .filter(({ textOf }) => textOf(instance) !== '')
    .map(({ name, textOf }) => `${name}: ${textOf(instance)}`)
    .join('  ');
}

function reasonLines(instance: ExplainedInstance, width: number, now: number): readonly string[] {
  const ofCheck = (label: string) => (check: FailingCheck) => [
    ...indented(`${label} '${check.name}' is ${check.status}${pastText(check, now)}`, 2, width),
    ...outputLines(check, width),
  ];
  const lines = [
    ...stateReasons(instance).flatMap((reason) => indented(reason, 2, width)),
    ...instance.failingChecks.flatMap(ofCheck('check')),
    ...instance.failingNodeChecks.flatMap(ofCheck('node check')),
    ...indented(callersText(instance, now), 2, width),
  ];
  // The owner reports no failing check if it has just recovered, and gossip has not brought that yet.
  return lines.length > 0 ? lines : indented(instance.trouble, 2, width);
}

function callersText(instance: ExplainedInstance, now: number): string {
  if (instance.avoidedBy.length === 0) return '';
  const text = avoidanceText(avoidanceOf(instance.avoidedBy), now);
  return instanceStatusOf(instance) === 'passing' ? `passing, but ${text}` : text;
}

function stateReasons(instance: ServiceInstance): readonly string[] {
  const { node, nodeStatus, isStale, mode, maintenanceReason, nodeMaintenanceReason } = instance;
  const reasons: string[] = [];
  if (nodeStatus !== 'alive') {
    const state = nodeStatus === 'failed' ? 'has failed' : `is ${nodeStatus}`;
    reasons.push(`member ${node} ${state}; for the cause, run: folkmoot why ${node}`);
  }
  if (isStale) reasons.push('stale: kept while the registry is frozen or the node restarts');
  if (mode === 'draining') reasons.push('draining: it gets no new requests');
  if (nodeMaintenanceReason !== undefined) {
    reasons.push(`node in maintenance: ${nodeMaintenanceReason || 'no reason given'}`);
  }
  if (
    maintenanceReason !== undefined ||
    (mode === 'maintenance' && nodeMaintenanceReason === undefined)
  ) {
    reasons.push(`in maintenance: ${maintenanceReason || 'no reason given'}`);
  }
  return reasons;
}

function pastText(check: FailingCheck, now: number): string {
  if ('error' in check) return '';
  const changes = changesText(check.changes?.map(({ at }) => now - at) ?? []);
  return ` (${lastRunText(check.ranAt, now)})${changes && `, ${changes}`}`;
}

function lastRunText(ranAt: number | undefined, now: number): string {
  if (ranAt === undefined) return 'no result yet';
  // The owner's clock may be ahead of this one.
  const seconds = Math.max(0, Math.round((now - ranAt) / 1_000));
  return `checked ${formatGoDuration(seconds * 1_000)} ago`;
}

function outputLines(check: FailingCheck, width: number): readonly string[] {
  if ('error' in check) return indented(`no output: ${check.error}`, 4, width);
  const lines = stripVTControlCharacters(check.output)
    .split('\n')
    .flatMap((line) => indented(line.trimEnd().replaceAll('\t', ' '), 4, width));
  if (lines.length <= outputLinesMax) return lines;
  const more = indented('… -format=json has the whole output', 4, width);
  return [...lines.slice(0, outputLinesMax), ...more];
}

function indented(text: string, indent: number, width: number): readonly string[] {
  return folded(printable(text), width - indent).map((line) => ' '.repeat(indent) + line);
}
