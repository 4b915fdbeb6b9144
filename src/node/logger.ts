/** The logger of a node: either the user's logger, or a default logger that writes to standard error. */

import { createRequire } from 'node:module';
import { hostname } from 'node:os';
import type { Writable } from 'node:stream';
import { isPromise } from 'node:util/types';

import type Pino from 'pino';

import { isError } from '../utils/realms.ts';
import type { Note } from '../core/output.ts';
import { optionError } from '../options/option-error.ts';

/** A logger for a node, such as pino or winston. It needs only the methods `debug`, `info`, `warn` and `error`. */
export type NodeLogger = {
  readonly [level in Note['level']]: (fields: object, text: string) => void;
};

/** Maximum number of characters that wait for standard error. Further lines are dropped. */
const queuedLengthMax = 1024 * 1024;

const ignore = (): void => undefined;

/**
 * A pino destination that writes as the console does: at once if it can, and later if a pipe is full. pino's own
 * destination would block the thread until the pipe has space.
 * @internal
 */
export function standardError(stream: Writable = process.stderr): Pino.DestinationStream {
  let queuedLength = 0;
  return {
    write(line) {
      if (queuedLength > queuedLengthMax) return;
      queuedLength += line.length;
      stream.write(line, (error) => {
        queuedLength -= line.length;
        // The stream emits this error next. A full disk or a closed pipe must not crash the process.
        if (error) stream.off('error', ignore).once('error', ignore);
      });
    },
  };
}

/** Writes warnings and errors as JSON lines to standard error. Loads pino lazily, because most nodes never log. */
function defaultLogger(): NodeLogger {
  let logger: NodeLogger | undefined;
  const at = (level: 'warn' | 'error') => (fields: object, text: string) => {
    logger ??= pinoLogger();
    (logger ?? consoleLogger)[level](fields, text);
  };
  const quiet = { ...silentLogger, warn: at('warn'), error: at('error') };
  return withFallback(distinctFields(quiet, ['name']), silentLogger);
}

/**
 * Creates the pino logger. Returns `undefined` if pino cannot be loaded, for example in a bundled program, or when the
 * process has run out of file descriptors.
 */
function pinoLogger(): NodeLogger | undefined {
  try {
    const pino = createRequire(import.meta.url)('pino') as typeof Pino;
    return pino({ name: 'folkmoot', level: 'warn' }, standardError());
  } catch {
    return undefined;
  }
}

/** The fallback if pino cannot be loaded. It writes lines in pino's format. */
const consoleLogger = { warn: consoleLine(40), error: consoleLine(50) };

function consoleLine(level: number): NodeLogger['warn'] {
  return (fields, msg) => {
    const base = { level, time: Date.now(), pid: process.pid, hostname: hostname() };
    console.error(JSON.stringify({ ...base, name: 'folkmoot', ...fields, msg }, withErrors));
  };
}

function withErrors(_key: string, value: unknown): unknown {
  if (!isError(value)) return value;
  return { type: value.constructor.name, message: value.message, stack: value.stack };
}

/**
 * Returns the given logger. Returns the default logger if `logger` is `undefined`, and a silent logger if `logger` is
 * `false`. Throws `ERR_OPTION` if `logger` is invalid.
 */
export function resolveLogger(logger: NodeLogger | false | undefined): NodeLogger {
  if (logger === undefined) return defaultLogger();
  if (logger === false) return silentLogger;
  for (const level of ['debug', 'info', 'warn', 'error'] as const) {
    if (typeof logger?.[level] !== 'function') {
      const remedy = `It has no method ${level}. Give a logger with debug, info, warn and error, such as pino or winston, or false for silence.`;
      throw optionError('logger', logger, remedy);
    }
  }
  const adapted = isWinston(logger) ? forWinston(logger) : distinctFields(logger);
  return withFallback(adapted, defaultLogger());
}

/** Builds a logger from a function that returns the method of each level. */
export function byLevel(at: (level: keyof NodeLogger) => NodeLogger['warn']): NodeLogger {
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/** Passes a line to `fallback` if `logger` throws or rejects. A broken logger must not end a restart or the process. */
function withFallback(logger: NodeLogger, fallback: NodeLogger): NodeLogger {
  return byLevel((level) => (fields, text) => {
    try {
      const result: unknown = logger[level](fields, text);
      if (isPromise(result)) result.catch(() => fallback[level](fields, text));
    } catch {
      fallback[level](fields, text);
    }
  });
}

/** The module `winston` is a logger too. Its `transports` holds classes, and is no array. */
function isWinston(logger: NodeLogger): boolean {
  if (!('transports' in logger && 'format' in logger)) return false;
  return Array.isArray(logger.transports) || 'createLogger' in logger;
}

/** winston takes one object, whose `message` is the text. Its JSON format would write an error as `{}`. */
function forWinston(logger: NodeLogger): NodeLogger {
  const at = (level: keyof NodeLogger) => (fields: object, message: string) => {
    const plain = Object.entries(fields).map(([name, value]) => [name, withErrors(name, value)]);
    Reflect.apply(logger[level], logger, [{ ...Object.fromEntries(plain), message }]);
  };
  return distinctFields(byLevel(at), ['message']);
}

/** The fields that pino itself adds to every line. */
const pinoFields = new Set(['level', 'time', 'pid', 'hostname', 'msg']);

/**
 * Wraps a logger so that no JSON line has duplicate keys, because Elasticsearch refuses such lines. If one of
 * Folkmoot's fields has the same name as a field that the logger adds, Folkmoot's field gets the prefix `folkmoot_`.
 */
export function distinctFields(
  logger: NodeLogger,
  bound: readonly string[] = Object.keys(bindingsOf(logger)),
): NodeLogger {
  return byLevel((level) => (fields, text) => logger[level](withoutClashes(fields, bound), text));
}

/** Renames the fields that pino adds itself, and those in `bound`. */
export function withoutClashes(
  fields: object,
  bound: readonly string[] = [],
): Record<string, unknown> {
  const isTaken = (name: string): boolean => pinoFields.has(name) || bound.includes(name);
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      isTaken(name) ? `folkmoot_${name}` : name,
      value,
    ]),
  );
}

/** The fields that a pino logger adds to every line. For any other kind of logger, returns an empty object. */
function bindingsOf(logger: NodeLogger): object {
  const { bindings } = logger as { readonly bindings?: unknown };
  const bound: unknown = typeof bindings === 'function' ? bindings.call(logger) : undefined;
  return typeof bound === 'object' && bound !== null ? bound : {};
}

/** Discards all log lines. */
export const silentLogger: NodeLogger = byLevel(() => ignore);
