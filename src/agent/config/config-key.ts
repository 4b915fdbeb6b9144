/** The type that describes a configuration key, and its help text. */

import { formatGoDuration } from '../../model/go-duration.ts';

/** The type of a key's value, and how a later source changes that value. */
export type KeyKind =
  /** A string. The last value wins, unless it is empty. */
  | 'text'
  /** A later file can only set it to `true`, as in Serf. Variables and flags can also set it to `false`. */
  | 'bool'
  /** An integer. The last value wins, unless it is 0. */
  | 'integer'
  /** A duration in Go's format, stored in milliseconds. The last value wins, unless it is 0. */
  | 'duration'
  /** An array of strings. Later items are appended. */
  | 'texts'
  /** Tags, which are merged by their names. */
  | 'tags'
  /** The settings of mDNS, an object that is merged by its keys. */
  | 'mdns'
  /** An array of services. Later services are appended. */
  | 'services'
  /** An array of checks in Consul's format. Later checks are appended. */
  | 'checks';

/** The valid range of a number or duration. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

export interface ConfigKey {
  /** The name in files, which is case-insensitive. */
  readonly name: string;
  readonly kind: KeyKind;
  /** The description for `--help`, shell completion and the manual. */
  readonly help: string;
  /**
   * The flag of `folkmoot agent`, without its dash. A key without a flag can be set in files and in
   * the environment only.
   */
  readonly flag?: string;
  /** The default value. Durations are in milliseconds. */
  readonly initial?: string | number;
  readonly range?: Range;
  /** Marks a value that must not appear in error messages. */
  readonly isSecret?: boolean;
  /** Whether 0 is a real value. Otherwise 0 means "not set", as in Serf. */
  readonly isZeroValid?: boolean;
  /** Marks Folkmoot's own keys. A Go agent refuses a file that contains one. */
  readonly own?: true;
}

/** Marks all these keys as Folkmoot's own. */
export function asOwn<const Keys extends Readonly<Record<string, ConfigKey>>>(keys: Keys): Keys {
  const marked = Object.entries(keys).map(([name, key]) => [name, { ...key, own: true }]);
  return Object.fromEntries(marked) as Keys;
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

/** Returns the default as a user would write it, or `undefined` if there is none. */
export function initialText({ kind, initial }: ConfigKey): string | undefined {
  if (initial === undefined || initial === 0) return undefined;
  if (kind !== 'duration' || typeof initial !== 'number') return String(initial);
  // Go writes `24h0m0s` for a day.
  return formatGoDuration(initial).replaceAll(/(?<=[hm])0[ms]/g, '');
}
