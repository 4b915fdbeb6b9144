/** Flags that several subcommands share. */

import { createRequire } from 'node:module';

import { Option } from 'commander';
import type * as Re2 from 're2js';

import { errorMessage } from '../../model/error-message.ts';
import { FolkmootError } from '../../model/error.ts';

const load = (name: string): unknown => createRequire(import.meta.url)(name);

/** The flag `-format`. Each subcommand checks the value itself, with Serf's error message. */
export function formatOption(): Option {
  return new Option('--format <format>', 'text or json').default('text', 'text');
}

/** Serf's error message, with a remedy. */
export function badFormat(format: string): string {
  return `Encoding error: Invalid output format ${JSON.stringify(format)}: give text or json`;
}

/** An option that can be repeated. Without it, its value is `undefined`. */
export function repeated(flags: string, description: string): Option {
  const collect = (value: string, previous: readonly string[] = []): readonly string[] => [
    ...previous,
    value,
  ];
  return new Option(flags, `${description} (repeatable)`).argParser(collect);
}

/**
 * Parses `key=value` pairs; a value may be empty and may contain `=`. @throws FolkmootError
 * `ERR_OPTION`
 */
export function tagsOf(pairs: readonly string[]): Record<string, string> {
  const entries = pairs.map((pair) => {
    const equals = pair.indexOf('=');
    if (equals < 1) throw badFlag(`Error: Invalid tag: '${pair}': write it as key=value`, pair);
    return [pair.slice(0, equals), pair.slice(equals + 1)] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * Rejects invalid regular expressions, because an agent closes the connection on them without an
 * error message. @throws FolkmootError `ERR_OPTION`
 */
export function checkExpressions(expressions: Readonly<Record<string, string | undefined>>): void {
  for (const [flag, expression = ''] of Object.entries(expressions)) {
    if (expression === '') continue;
    try {
      compile(expression);
    } catch (error) {
      const reason = errorMessage(error);
      throw badFlag(
        `-${flag}: '${expression}' is no regular expression (RE2): ${reason}`,
        expression,
      );
    }
  }
}

/** Whether a valid expression matches one of the texts completely. */
export function matchesAny(expression: string, texts: readonly string[]): boolean {
  const compiled = compile(expression);
  return texts.some((text) => compiled.matches(text));
}

/** Loads RE2 only when needed, because that takes longer than most subcommands run. */
function compile(expression: string): Re2.RE2JS {
  const { RE2JS } = load('re2js') as typeof Re2;
  return RE2JS.compile(expression);
}

/** An error for an invalid flag value. The user sees only its message. */
export function badFlag(text: string, value: string): FolkmootError {
  return new FolkmootError('ERR_OPTION', text, { value });
}
