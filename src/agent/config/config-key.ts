/** Defines the type that describes a configuration key, and builds the key's help text. */

import { formatGoDuration } from '../../model/go-duration.ts';

/** The type of a configuration key's value. Each type has its own rule for merging values from several sources. */
export type KeyKind =
  /** A string. The last value wins, unless it is empty. */
  | 'text'
  /** A boolean. As in Serf, a later file cannot change `true` to `false`. Only a variable or a flag can do that. */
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

/** The valid range of a number or duration. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

export interface ConfigKey {
  /** The key's name in configuration files. It is case-insensitive. */
  readonly name: string;
  readonly kind: KeyKind;
  /** The description for `--help`, shell completion and the manual. */
  readonly help: string;
  /** The `folkmoot agent` flag that sets this key, without its dash. If absent, the key has no flag. */
  readonly flag?: string;
  /** The default value. Durations are in milliseconds. */
  readonly initial?: string | number;
  readonly range?: Range;
  /** Marks a value that must not appear in error messages. */
  readonly isSecret?: boolean;
  /** Whether 0 is a valid setting for this key. By default, 0 means "not set", as in Serf. */
  readonly isZeroValid?: boolean;
  /** Marks a key that exists only in Folkmoot. Serf's Go agent rejects a file that contains such a key. */
  readonly own?: true;
}

/** Marks all the given configuration keys as Folkmoot extensions, which Serf does not have. */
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

/** Returns a key's default value as a user would write it, or `undefined` if there is none. */
export function initialText({ kind, initial }: ConfigKey): string | undefined {
  if (initial === undefined || initial === 0) return undefined;
  if (kind !== 'duration' || typeof initial !== 'number') return String(initial);
  // Remove zero minutes and seconds, so that Go's `24h0m0s` becomes `24h`.
  return formatGoDuration(initial).replaceAll(/(?<=[hm])0[ms]/g, '');
}
