/** Formats the overview of `folkmoot top` so that it fits into the window. */

import { styleText } from 'node:util';

import { avoidanceText } from '../../model/services/avoidance.ts';
import type { TopRecord } from '../../ports/rpc/extensions/top-command.ts';
import type { TopStep } from '../../ports/rpc/extensions/top-steps.ts';
import { columns } from './columns.ts';
import { printable } from './printable.ts';
import { clipped, hanging, wrapped } from './wrapped.ts';

interface TopViewOptions {
  readonly colour: boolean;
  /** The size of the terminal window. If no size is given, the output is not truncated to fit a window. */
  readonly window?: { readonly rows: number; readonly columns: number };
  /** The width at which long lines wrap if there is no window. By default, they do not wrap. */
  readonly wrapAt?: number | undefined;
}

interface Look {
  readonly paint: Paint;
  readonly width: number;
  /** Clips or wraps a line. The line must not be painted yet, because colour codes take no columns. */
  readonly fit: (line: string, indent: number) => string;
}

/** Maximum number of history entries shown if the output does not go to a terminal window. */
const stepsMax = 12;
/** Maximum number of lines that one history entry can fill in a terminal window. */
const stepLinesMax = 4;
/** Maximum length of a name when the output goes to a terminal. The limit leaves room for the rest of the line. */
const nameMax = 30;
/** Fractions of the window's height: one for each list of troubles, one for the event history. Services get the rest. */
const illShare = 0.2;
const historyShare = 0.4;

interface Section {
  readonly title: string;
  readonly lines: readonly string[];
}

export function topText(record: TopRecord, { colour, window, wrapAt }: TopViewOptions): string {
  const { rows, columns: width } = window ?? { rows: Infinity, columns: Infinity };
  const paint = colour ? coloured : plain;
  const fit: Look['fit'] = (line, indent) =>
    wrapAt === undefined ? clipped(line, width) : hanging(line, indent, wrapAt);
  const look = { paint, width, fit };
  const head = headOf(record).map((line) => fit(printable(line), 2));
  const ill = illLines(record, look);
  const avoided = avoidedLines(record, look);
  const services = serviceLines(record, look);
  const history = stepsLines(record, look);
  const sections = [ill, avoided, services, history].filter((lines) => lines.length > 0);
  // Each section needs two extra lines: a title and a blank line. The last line of the window stays empty.
  const freeRows = Math.max(0, rows - 1 - head.length - 2 * sections.length);
  const illRows = Math.min(ill.length, Math.ceil(freeRows * illShare));
  const historyMin = Math.min(history.length, Math.floor(freeRows * historyShare));
  const avoidedRows = Math.min(avoided.length, Math.floor(freeRows * illShare));
  const restRows = freeRows - illRows - avoidedRows;
  const servicesRows = Math.min(services.length, restRows - historyMin);
  const historyRows = Math.min(history.length, restRows - servicesRows);
  const { failed, suspect } = record.members;
  const shown: readonly Section[] = [
    {
      title: titled('Members in trouble', illRows, failed + suspect),
      lines: ill.slice(0, illRows),
    },
    {
      title: titled('Instances that callers avoid', avoidedRows, record.avoidedCount ?? 0),
      lines: avoided.slice(0, avoidedRows),
    },
    {
      title: titled('Services', servicesRows, sum(record.services)),
      lines: services.slice(0, servicesRows),
    },
    { title: 'What happened', lines: stepsLines(record, look, historyRows) },
  ];
  const texts = shown
    .filter(({ lines }) => lines.length > 0)
    .map(({ title, lines }) => ['', paint(title, 'title'), ...lines].join('\n'));
  return [...head, ...texts].join('\n');
}

function headOf(record: TopRecord): readonly string[] {
  const { observer, now, members, services, freeze, unlisted = '' } = record;
  return [
    `${clockText(now, now)}  ${observer} sees ${countsText('member', members)}`,
    services === undefined
      ? 'This agent has no registry, so it knows no services.'
      : countsText('service', services),
    ...[freeze, unlisted].filter((remark) => remark !== ''),
  ];
}

/** Returns a summary such as `30 members: 29 alive, 1 failed`. */
function countsText(noun: string, counts: Readonly<Record<string, number>>): string {
  const all = sum(counts);
  const parts = Object.entries(counts).filter(([, count]) => count > 0);
  const texts = parts.map(([status, count]) => `${count} ${status}`);
  return `${all} ${noun}${all === 1 ? '' : 's'}${all === 0 ? '' : ': '}${texts.join(', ')}`;
}

function sum(counts: Readonly<Record<string, number>> = {}): number {
  return Object.values(counts).reduce((all, count) => all + count, 0);
}

function titled(title: string, shown: number, all: number): string {
  return shown < all ? `${title} (${shown} of ${all})` : title;
}

function illLines({ ill, now }: TopRecord, look: Look): readonly string[] {
  const rows = ill.map(({ status, name, since }) => [
    status,
    nameText(name, look.width),
    `since ${clockText(since, now)}`,
  ]);
  return table(rows, look);
}

function avoidedLines({ avoided = [], now }: TopRecord, look: Look): readonly string[] {
  const rows = avoided.map((one) => [
    nameText(one.id, look.width),
    nameText(one.node, look.width),
    printable(avoidanceText(one, now)),
  ]);
  return table(
    rows,
    look,
    rows.map(() => 'warning'),
  );
}

function serviceLines({ worst }: TopRecord, look: Look): readonly string[] {
  const rows = worst.map(({ level, service, usable, total, trouble }) => [
    level,
    nameText(service, look.width),
    `${usable}/${total}`,
    printable(trouble),
  ]);
  const kinds = worst.map(({ level, isPlanned }) => (isPlanned ? 'planned' : level));
  return table(rows, look, kinds);
}

/** Lays out rows whose first cell is a status, and colours that cell by the status or by `kinds`. */
function table(
  rows: readonly (readonly string[])[],
  { paint, fit }: Look,
  kinds: readonly string[] = [],
): readonly string[] {
  const lines = rows.length === 0 ? [] : columns(rows).split('\n');
  return lines.map((line, index) => {
    const [status = ''] = rows[index] ?? [];
    return fit(line.trimEnd(), 2).replace(status, () => paint(status, kinds[index] ?? status));
  });
}

/** Formats the history of cluster events, newest first. Long entries are wrapped to the window's width. */
function stepsLines({ steps, now }: TopRecord, look: Look, rows = Infinity): readonly string[] {
  const linesOf = (step: TopStep): readonly string[] => stepLines(step, now, look);
  if (look.width === Infinity) {
    return withRoomForMembers(steps, stepsMax, () => 1)
      .slice(0, stepsMax)
      .flatMap(linesOf);
  }
  return withRoomForMembers(steps, rows, (step) => linesOf(step).length)
    .flatMap(linesOf)
    .slice(0, rows);
}

/** Leaves half of the room to the steps of members, so that a flapping check cannot hide why a member has failed. */
function withRoomForMembers(
  steps: readonly TopStep[],
  room: number,
  sizeOf: (step: TopStep) => number,
): readonly TopStep[] {
  const ofMembers = steps.filter(({ isOfService }) => isOfService !== true);
  const needed = ofMembers.reduce((total, step) => total + sizeOf(step), 0);
  let left = room - Math.min(needed, Math.ceil(room / 2));
  return steps.filter((step) => {
    if (step.isOfService !== true) return true;
    left -= sizeOf(step);
    return left >= 0;
  });
}

function stepLines(
  { at, status, name, text }: TopStep,
  now: number,
  { paint, width, fit }: Look,
): readonly string[] {
  const time = clockText(at, now);
  const indent = ' '.repeat(time.length + 2);
  const lead = `${status}  ${nameText(name, width)}  `;
  const [first = '', ...others] = wrapped(
    `${lead}${printable(text)}`,
    width - indent.length,
    stepLinesMax,
  );
  return [
    fit(`${time}  ${first}`, indent.length).replace(status, paint(status, status)),
    ...others.map((line) => indent + line),
  ];
}

function nameText(name: string, width: number): string {
  return clipped(printable(name), width === Infinity ? width : nameMax);
}

/** A function that styles a text. `kind` is a status name or `title`, and selects the style. */
type Paint = (text: string, kind: string) => string;

const styles: Readonly<Record<string, 'bold' | 'green' | 'yellow' | 'red' | 'gray' | undefined>> = {
  title: 'bold',
  passing: 'green',
  alive: 'green',
  warning: 'yellow',
  degraded: 'yellow',
  suspect: 'yellow',
  down: 'red',
  critical: 'red',
  failed: 'red',
  planned: 'gray',
  leaving: 'gray',
  left: 'gray',
  reaped: 'gray',
};

const plain: Paint = (text) => text;

const coloured: Paint = (text, kind) => {
  const style = styles[kind];
  return style === undefined ? text : styleText(style, text, { validateStream: false });
};

/** Formats a local time such as `14:03:12`, with the date if it is not today. */
function clockText(at: number, now: number): string {
  const date = new Date(at);
  const time = date.toTimeString().slice(0, 8);
  if (date.toDateString() === new Date(now).toDateString()) return time;
  return `${date.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} ${time}`;
}
