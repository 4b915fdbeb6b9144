/** Defines a log record, and formats it for the console, systemd's journal and syslog. */

import { styleText } from 'node:util';

import type { LogLevel } from '../../ports/rpc/log-level.ts';

export interface LogRecord {
  readonly level: LogLevel;
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  /** The component that wrote the line, named as in Serf's log: `agent`, `agent.ipc`, `serf`. */
  readonly component: string;
  /** The log message: a single line, with control characters escaped. */
  readonly text: string;
}

/** The default component name. Log entries without a component come from the gossip node. */
const componentDefault = 'serf';

/** Builds a log record from the arguments of a log call. All fields except `component` are appended to the text. */
export function logRecord(
  level: LogLevel,
  at: number,
  fields: Readonly<Record<string, unknown>>,
  text: string,
): LogRecord {
  const { component } = fields;
  let line = text;
  for (const key of Object.keys(fields)) {
    if (key !== 'component' && fields[key] !== undefined)
      line += ` ${key}=${fieldText(fields[key])}`;
  }
  return {
    level,
    at,
    component: typeof component === 'string' ? component : componentDefault,
    text: oneLine(line),
  };
}

/** Formats a record as Serf does, with local time: `2024/05/01 10:00:00 [INFO] component: text`. */
export function serfLine(record: LogRecord, { colour }: { readonly colour: boolean }): string {
  const level = `[${record.level}]`;
  const shown = colour ? styleText(colours[record.level], level, { validateStream: false }) : level;
  return `${localTime(record.at)} ${shown} ${messageOf(record)}`;
}

/** Formats a record for systemd's journal. The journal adds the time, and reads the level from the prefix `<N>`. */
export function journaldLine(record: LogRecord): string {
  return `<${journalPriorities[record.level]}>${messageOf(record)}`;
}

/** Formats a record without time and level. Serf's agent sends the same text to syslog. */
export function messageOf({ component, text }: LogRecord): string {
  return `${component}: ${text}`;
}

const colours = {
  TRACE: 'gray',
  DEBUG: 'gray',
  INFO: 'green',
  WARN: 'yellow',
  ERR: 'red',
} as const satisfies Record<LogLevel, string>;

/** The usual syslog severity of each log level. */
const journalPriorities: Readonly<Record<LogLevel, number>> = {
  TRACE: 7,
  DEBUG: 7,
  INFO: 6,
  WARN: 4,
  ERR: 3,
};

/** The syslog severity of each log level, as in Serf. Serf sends `DEBUG` as info (6) and `INFO` as notice (5). */
export const syslogPriorities: Readonly<Record<LogLevel, number>> = {
  TRACE: 7,
  DEBUG: 6,
  INFO: 5,
  WARN: 4,
  ERR: 3,
};

function localTime(at: number): string {
  const date = new Date(at);
  const day = `${date.getFullYear()}/${twoDigits(date.getMonth() + 1)}/${twoDigits(date.getDate())}`;
  return `${day} ${twoDigits(date.getHours())}:${twoDigits(date.getMinutes())}:${twoDigits(date.getSeconds())}`;
}

function twoDigits(value: number): string {
  return value < 10 ? `0${value}` : `${value}`;
}

function fieldText(value: unknown): string {
  if (value instanceof Error) return JSON.stringify(value.message);
  if (typeof value === 'string') return /^[\w.:/@-]+$/.test(value) ? value : JSON.stringify(value);
  if (typeof value === 'object' && value !== null) return jsonOf(value);
  return String(value);
}

/** Converts a value to JSON. Catches errors, for example from cyclic objects, because logging must never throw. */
function jsonOf(value: object): string {
  try {
    return JSON.stringify(value);
  } catch {
    return '[object]';
  }
}

/** Escapes control characters, so that a name or a script's output cannot start a new line or move the cursor. */
function oneLine(text: string): string {
  return text.search(controls) < 0 ? text : text.replace(controls, escapeControl);
}

function escapeControl(character: string): string {
  return escapes.get(character) ?? `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

// oxlint-disable-next-line no-control-regex -- Control characters are what is looked for.
const controls = /[\u0000-\u0008\u000a-\u001f\u007f-\u009f\u2028\u2029]/g;
const escapes: ReadonlyMap<string, string> = new Map([
  ['\n', String.raw`\n`],
  ['\r', String.raw`\r`],
]);
