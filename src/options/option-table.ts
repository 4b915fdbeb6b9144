/**
 * Describes options in tables, with one row for each option. Validation, defaults, the agent's configuration keys and
 * flags, and the tables of the manual are all derived from these rows.
 */

import { isObject } from '../utils/is-object.ts';
import { fieldsOf, refuseUnknown } from './known-options.ts';
import { optionError } from './option-error.ts';
import type { Range } from './option-error.ts';
import { parseBoolean, parseChoice, parseInteger } from './parse-option.ts';

/** Validates a value, and converts it to the form that the code uses. Throws `ERR_OPTION`. */
export type Parse<Value> = (option: string, value: unknown) => Value;

/** How a configuration file or a flag writes the value of an option. */
export type OptionKind = 'text' | 'texts' | 'bool' | 'integer' | 'duration' | 'tags';

/** The configuration key with which an agent sets an option. */
export interface AgentKey {
  /** The name in configuration files. The name of the environment variable is derived from it. */
  readonly key: string;
  /** The flag of `folkmoot agent`, without its dash. */
  readonly flag?: string;
  /** The description for `--help`, shell completion and the manual. */
  readonly help: string;
  /** Marks a key that Serf's agent has too. */
  readonly inSerf?: true;
  /** Marks a value that must not appear in error messages. */
  readonly isSecret?: true;
  /** Marks a key that turns a boolean option off, such as `disable_tethers`. */
  readonly isNegated?: true;
  /** The default that the agent shows, if it is not the option's default. */
  readonly initial?: string;
  /** The range that the agent allows, if it is not the option's range. */
  readonly range?: Required<Range>;
}

/** One row of a table. */
export type Option<Input = unknown> = {
  readonly parse: Parse<unknown>;
  /** The default, which replaces `undefined` and `null`. Without a default, `parse` gets these values too. */
  readonly initial?: Input;
  readonly range?: Range;
} & (
  | { readonly kind?: OptionKind; readonly agent?: never }
  | { readonly kind: OptionKind; readonly agent: AgentKey }
);

/** A table for the interface `Input`. With `satisfies`, the compiler checks its names and the types of its defaults. */
export type OptionTable<Input = Record<string, unknown>> = {
  readonly [Name in keyof Input]-?: Option<Input[Name]>;
};

/** The validated options of a table, with their defaults filled in. */
export type OptionValues<Table extends OptionTable> = {
  readonly [Name in keyof Table]: ReturnType<Table[Name]['parse']>;
};

/** Validates the options that a table describes, and ignores all others. `group` is the path of `input`, if nested. */
export function readOptions<Table extends OptionTable>(
  table: Table,
  input: object,
  group = '',
): OptionValues<Table> {
  const values: Record<string, unknown> = {};
  for (const name of Object.keys(table)) {
    const { parse, initial } = table[name] as Option;
    const given = (input as Readonly<Record<string, unknown>>)[name];
    const option = group === '' ? name : `${group}.${name}`;
    values[name] = parse(option, initial === undefined ? given : (given ?? initial));
  }
  return values as OptionValues<Table>; // Each value is the result of its row's `parse`.
}

/** Like {@link readOptions}, but refuses an option that the table lacks. */
export function parseOptions<Table extends OptionTable>(
  table: Table,
  input: object,
  group = '',
): OptionValues<Table> {
  refuseUnknown(group, input, Object.keys(table));
  return readOptions(table, input, group);
}

export interface Row<Kind extends OptionKind, Value> {
  readonly kind: Kind;
  readonly initial: Value;
  readonly parse: Parse<Value>;
}

type NumberRow<Kind extends OptionKind, Ends> = Row<Kind, number> & { readonly range: Ends };

export function integer<Ends extends Range>(
  initial: number,
  range: Ends,
): NumberRow<'integer', Ends> {
  return { kind: 'integer', initial, range, parse: wholeNumber(range) };
}

/** A whole number of milliseconds. */
export function duration<Ends extends Range>(
  initial: number,
  range: Ends,
): NumberRow<'duration', Ends> {
  return { kind: 'duration', initial, range, parse: wholeNumber(range) };
}

export function boolean(initial: boolean): Row<'bool', boolean> {
  return { kind: 'bool', initial, parse: parseBoolean };
}

export function choice<const Choice extends string>(
  initial: Choice,
  choices: readonly Choice[],
): Row<'text', Choice> {
  return { kind: 'text', initial, parse: oneOf(choices) };
}

export function wholeNumber(range: Range): Parse<number> {
  return (option, value) => parseInteger(option, value, range);
}

/** Turns a refused value into what its error may show. */
type Show = (value: unknown) => unknown;

/** For a value that may be a secret. */
export const hidden: Show = () => '(hidden)';

/** Accepts the values that pass a test. */
export function checked<Value>(
  isValid: (value: unknown) => boolean,
  remedy: string,
  show: Show = (value) => value,
): Parse<Value> {
  return (option, value) => {
    if (isValid(value)) return value as Value; // The caller's test stands for the type.
    throw optionError(option, show(value), remedy);
  };
}

export function string(remedy = 'Give a string.', show?: Show): Parse<string> {
  return checked((value) => typeof value === 'string', remedy, show);
}

/** Accepts the strings that match a pattern. */
export function matching(pattern: RegExp, remedy: string, show?: Show): Parse<string> {
  return checked((value) => typeof value === 'string' && pattern.test(value), remedy, show);
}

/** Accepts a number from 0 to 1. */
export function shareOf(whole: string): Parse<number> {
  return checked(
    (value) => typeof value === 'number' && value >= 0 && value <= 1,
    `Give a share of ${whole}, from 0 to 1.`,
  );
}

export function oneOf<const Choice extends string>(choices: readonly Choice[]): Parse<Choice> {
  return (option, value) => parseChoice(option, value, choices);
}

export function callable<Value>(remedy = 'Give a function.', show?: Show): Parse<Value> {
  return checked((value) => typeof value === 'function', remedy, show);
}

/** Accepts an array of at most `max` items. The error for an item has its index, as in `tags[1]`. */
export function listOf<Item>(
  item: Parse<Item>,
  remedy: string,
  { max = Infinity, show }: { readonly max?: number; readonly show?: Show } = {},
): Parse<readonly Item[]> {
  const list = checked<readonly unknown[]>(
    (value) => Array.isArray(value) && value.length <= max,
    remedy,
    show,
  );
  return (option, value) =>
    Array.from(list(option, value), (one, index) => item(`${option}[${index}]`, one));
}

/** Gives `fallback` for `undefined`. Unlike a row's `initial`, it leaves `null` to `parse`. */
export function orDefault<Value>(fallback: NoInfer<Value>, parse: Parse<Value>): Parse<Value> {
  return (option, value) => (value === undefined ? fallback : parse(option, value));
}

/** Gives `undefined` for `undefined` and `null`. */
export function nullable<Value>(parse: Parse<Value>): Parse<Value | undefined> {
  return (option, value) =>
    value === undefined || value === null ? undefined : parse(option, value);
}

/** Accepts `undefined` as well. */
export function optional<Value>(parse: Parse<Value>): Parse<Value | undefined> {
  return (option, value) => (value === undefined ? undefined : parse(option, value));
}

/** Accepts `false` as well, which turns a feature off. */
export function orFalse<Value>(parse: Parse<Value>): Parse<Value | false> {
  return (option, value) => value !== false && parse(option, value);
}

/** Accepts a function or `undefined`. */
export function callback<Value>(remedy?: string): Parse<Value | undefined> {
  return optional(callable<Value>(remedy));
}

/** Accepts an object with the options of a table. An error shows `example` as a valid value. */
export function nested<Table extends OptionTable>(
  table: Table,
  example: string,
): Parse<OptionValues<Table>> {
  const known = Object.keys(table);
  return (option, value) => readOptions(table, fieldsOf(option, value, { known, example }), option);
}

/** Accepts the options of a feature, or `true` for its defaults. Gives `undefined` if the feature is off. */
export function feature<Table extends OptionTable>(
  table: Table,
  remedy = 'Give true, false or an object of options.',
): Parse<OptionValues<Table> | undefined> {
  return (option, value) => {
    if (value === undefined || value === false) return undefined;
    const options = value === true ? {} : value;
    if (!isObject(options)) throw optionError(option, value, remedy);
    return parseOptions(table, options, option);
  };
}
