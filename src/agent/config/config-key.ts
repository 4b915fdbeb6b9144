/** What is said of a key of an agent's configuration, and how that is shown. */

import { formatGoDuration } from '../../model/go-duration.ts';

/** The type of a key's value, and how a later source changes that value. */
export type KeyKind =
  /** A text. The value that is read last counts, unless it is empty. */
  | 'text'
  /**
   * A later file can only switch it on, as in Serf. The environment and flags can also set it to
   * `false`.
   */
  | 'bool'
  /** A number. The value that is read last counts, unless it is 0. */
  | 'integer'
  /** A duration in Go's format, kept in milliseconds. The value that is read last counts, unless it is 0. */
  | 'duration'
  /** A list, to which later items are appended. */
  | 'texts'
  /** Tags, which are merged by their names. */
  | 'tags'
  /** The settings of mDNS, an object that is merged by its keys. */
  | 'mdns'
  /** Services of the registry, to which later ones are appended. */
  | 'services'
  /** Checks in Consul's form, of the node or of a service, to which later ones are appended. */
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
  /** What it does, for `--help`, completion and the manual. */
  readonly help: string;
  /**
   * The flag of `folkmoot agent`, without its dash. A key without a flag can be set in files and in
   * the environment only.
   */
  readonly flag?: string;
  /** The default, if there is one: durations in milliseconds. */
  readonly initial?: string | number;
  readonly range?: Range;
  /** Marks a value that must not appear in error messages. */
  readonly isSecret?: boolean;
  /** Marks a number for which 0 is a value; elsewhere it counts as not set, as in Go. */
  readonly isZeroValid?: boolean;
  /** Marks Folkmoot's own keys. A Go agent refuses a file that contains one. */
  readonly own?: true;
}

/** What a key does, for `--help`. */
export function describeKey(key: ConfigKey): string {
  const { help, kind } = key;
  const initial = initialText(key);
  const notes = [
    ...(kind === 'texts' || kind === 'tags' ? ['repeatable'] : []),
    ...(initial === undefined ? [] : [`default: ${initial}`]),
  ];
  return notes.length === 0 ? help : `${help} (${notes.join('; ')})`;
}

/** The default as a user writes it; `undefined`: there is none. */
export function initialText({ kind, initial }: ConfigKey): string | undefined {
  if (initial === undefined || initial === 0) return undefined;
  if (kind !== 'duration' || typeof initial !== 'number') return String(initial);
  // Go writes `24h0m0s` for a day.
  return formatGoDuration(initial).replaceAll(/(?<=[hm])0[ms]/g, '');
}
