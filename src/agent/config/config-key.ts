/** Describes a configuration key, derives keys from tables of options, and builds a key's help text. */

import { formatGoDuration } from '../../options/go-duration.ts';
import type { Range } from '../../options/option-error.ts';
import type { AgentKey, Option, OptionTable } from '../../options/option-table.ts';

/** The type of a configuration key's value. Each type has its own rule for merging values from several sources. */
export type KeyKind =
  /** A string. The last value wins, unless it is empty. */
  | 'text'
  /** A boolean. The last value wins. But in a key that Serf has, a later file cannot change `true` to `false`. */
  | 'bool'
  /** An integer. The last value wins, unless it is 0. */
  | 'integer'
  /** A duration in Go's format, stored in milliseconds. The last value wins, unless it is 0. */
  | 'duration'
  /** An array of strings. The arrays from several sources are concatenated. */
  | 'texts'
  /** A map of tags. Tags from several sources are merged by name. */
  | 'tags'
  /** An object with mDNS settings. Objects from several sources are merged key by key. */
  | 'mdns'
  /** An array of services. The arrays from several sources are concatenated. */
  | 'services'
  /** An array of checks in Consul's format. The arrays from several sources are concatenated. */
  | 'checks';

export interface ConfigKey extends Pick<AgentKey, 'flag' | 'help' | 'inSerf' | 'isSecret'> {
  /** The key's name in configuration files. It is case-insensitive. */
  readonly name: string;
  readonly kind: KeyKind;
  /** The default value. Durations are in milliseconds. */
  readonly initial?: string | number;
  readonly range?: Range;
  /** The name of the option that this key sets, if the key comes from a table of options. */
  readonly option?: string;
}

/** A row of a table that has a configuration key. */
export type KeyedOption = Extract<Option, { readonly agent: AgentKey }>;

type CamelCase<Text extends string> = Text extends `${infer First}_${infer Rest}`
  ? `${First}${Capitalize<CamelCase<Rest>>}`
  : Text;

type FieldOf<Row> = Row extends KeyedOption
  ? `${CamelCase<Row['agent']['key']>}${Row['kind'] extends 'duration' ? 'Ms' : ''}`
  : never;

type KeysOf<Table> = {
  readonly [Name in keyof Table as FieldOf<Table[Name]>]: ConfigKey &
    Pick<Table[Name], keyof Table[Name] & ('kind' | 'range')>;
};

/** Returns the field of `AgentConfig` for a row: the key `reconnect_timeout` is stored as `reconnectTimeoutMs`. */
export function fieldOf({ agent, kind }: KeyedOption): string {
  const field = agent.key.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase());
  return kind === 'duration' ? `${field}Ms` : field;
}

/** Derives the configuration keys of a table of options. */
export function keysOf<Table extends OptionTable>(table: Table): KeysOf<Table> {
  const keys: Record<string, ConfigKey> = {};
  for (const [option, row] of Object.entries(table)) {
    if (row.agent === undefined) continue;
    const { key: name, isNegated, ...described } = row.agent;
    const { kind, initial, range } = row;
    keys[fieldOf(row)] = {
      name,
      kind,
      ...((typeof initial === 'number' || typeof initial === 'string') && { initial }),
      ...(range !== undefined && { range }),
      ...(isNegated !== true && { option }),
      ...described,
    };
  }
  return keys as KeysOf<Table>; // `fieldOf` computes the same names as `FieldOf`.
}

/** Returns the help text of a key, with its default. */
export function describeKey(key: ConfigKey): string {
  const { help, kind } = key;
  const initial = initialText(key);
  const notes = [
    ...(kind === 'texts' || kind === 'tags' ? ['repeatable'] : []),
    ...(initial === undefined ? [] : [`default: ${initial}`]),
  ];
  return notes.length === 0 ? help : `${help} (${notes.join('; ')})`;
}

/** Returns a key's default value as a user would write it, or `undefined` if there is none. */
export function initialText({ kind, initial }: ConfigKey): string | undefined {
  if (initial === undefined || initial === 0 || initial === '') return undefined;
  if (kind !== 'duration' || typeof initial !== 'number') return String(initial);
  // Remove zero minutes and seconds, so that Go's `24h0m0s` becomes `24h`.
  return formatGoDuration(initial).replaceAll(/(?<=[hm])0[ms]/g, '');
}
