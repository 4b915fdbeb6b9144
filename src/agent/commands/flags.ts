/** Flags that several subcommands share. */

import { createRequire } from 'node:module';

import { Option } from 'commander';
import type * as Re2 from 're2js';

import { errorMessage } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import { parseGoDuration } from '../../options/go-duration.ts';

const load = (name: string): unknown => createRequire(import.meta.url)(name);

/** A boolean flag that is `false` unless it is given. */
export function booleanOption(flags: string, description: string): Option {
  return new Option(flags, description).default(false);
}

/** Defines a flag that has a default value. The help shows that value without quotes. */
export function optionWithDefault(flags: string, description: string, initial: string): Option {
  return new Option(flags, description).default(initial, initial);
}

/** The flag `-format`. Subcommands validate its value with {@link requireFormat}. */
export function formatOption(): Option {
  return optionWithDefault('--format <format>', 'output format: text or json', 'text');
}

/** Validates the value of `-format`. If the format is unknown, throws `ERR_OPTION` with Serf's message. */
export function requireFormat(format: string): 'text' | 'json' {
  if (format === 'text' || format === 'json') return format;
  const text = `Encoding error: Invalid output format ${JSON.stringify(format)}: give text or json`;
  throw badFlag(text, format);
}

/** Parses a duration flag into whole milliseconds. Throws `ERR_OPTION`. */
export function durationMs(flag: string, text: string): number {
  const milliseconds = parseGoDuration(text);
  if (milliseconds !== undefined && milliseconds >= 0) return Math.ceil(milliseconds);
  throw badValue(flag, text, 'a duration, such as 500ms or 15s');
}

/** Parses an integer flag that cannot be negative. Throws `ERR_OPTION`. */
export function wholeNumber(flag: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw badValue(flag, text, 'a whole number');
}

/** A flag that can be repeated. Its value is `undefined` if the flag is not given. */
export function repeated(flags: string, description: string): Option {
  const collect = (value: string, previous: readonly string[] = []): readonly string[] => [
    ...previous,
    value,
  ];
  return new Option(flags, `${description} (repeatable)`).argParser(collect);
}

/** Parses `key=value` pairs. A value may be empty or contain `=`. Throws `ERR_OPTION`. */
export function tagsOf(pairs: readonly string[]): Record<string, string> {
  const entries = pairs.map((pair) => {
    const equals = pair.indexOf('=');
    if (equals < 1) throw badFlag(`Error: Invalid tag: '${pair}': write it as key=value`, pair);
    return [pair.slice(0, equals), pair.slice(equals + 1)] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * Throws `ERR_OPTION` if a regular expression is invalid. The client checks expressions before it sends them, because
 * an agent would close the connection without an error message.
 */
export function checkExpressions(expressions: Readonly<Record<string, string | undefined>>): void {
  for (const [flag, expression = ''] of Object.entries(expressions)) {
    if (expression === '') continue;
    try {
      compile(expression);
    } catch (error) {
      const reason = errorMessage(error);
      throw badFlag(
        `-${flag}: '${expression}' is not a valid regular expression (RE2): ${reason}`,
        expression,
      );
    }
  }
}

/** Parses `-tag key=regexp` flags. Throws `ERR_OPTION`. */
export function tagFilters(pairs: readonly string[]): Record<string, string> {
  const tags = tagsOf(pairs);
  for (const [key, expression] of Object.entries(tags)) {
    checkExpressions({ [`tag ${key}`]: expression });
  }
  return tags;
}

/** Whether the regular expression fully matches at least one of `texts`. The expression must be valid. */
export function matchesAny(expression: string, texts: readonly string[]): boolean {
  const compiled = compile(expression);
  return texts.some((text) => compiled.matches(text));
}

/** Compiles a regular expression. Loads the RE2 library only when needed, because it is slow to load. */
function compile(expression: string): Re2.RE2JS {
  const { RE2JS } = load('re2js') as typeof Re2;
  return RE2JS.compile(expression);
}

/** Creates an error for an invalid flag value. The user sees only `text`. */
export function badFlag(text: string, value: string): FolkmootError {
  return new FolkmootError('ERR_OPTION', text, { value });
}

/** Creates an error for an invalid flag value, in Go's wording. `wanted` describes a valid value. */
export function badValue(flag: string, value: string, wanted: string): FolkmootError {
  return badFlag(`invalid value "${value}" for flag -${flag}: give ${wanted}`, value);
}
