/** Estimates the round-trip times between members, from the network coordinates that the engine has learnt. */

import type { Coordinate } from '../coordinates/coordinate.ts';
import { nearestFirst, rttMs } from '../coordinates/proximity.ts';
import type { CoordinateView } from '../coordinates/proximity.ts';
import { FolkmootError } from '../model/error.ts';
import type { Member } from '../model/member.ts';
import type { Runtime } from '../workers/runtime.ts';
import { checkLeniently } from './lenient-options.ts';
import type { NodeLogger } from './logger.ts';
import { optionError } from './option-values.ts';

/** A member, and its estimated round-trip time. */
export interface NearMember {
  readonly name: string;
  /** The round-trip time in milliseconds; `undefined` while it is unknown. */
  readonly rttMs: number | undefined;
}

/** The options of `node.nearest`. */
export interface NearestOptions {
  /** The member from which round-trip times are measured. Default: this node. */
  readonly from?: string | undefined;
}

/**
 * The methods of a node for estimating round-trip times. Like Serf, members compute Vivaldi network coordinates from
 * the regular probes. The coordinates give an estimate for any two members, even if they have never communicated. After
 * a few minutes, the estimates are accurate to about 10 %.
 *
 * @throws FolkmootError `ERR_OPTION` from each method if `limits.coordinates` is `false`.
 */
export interface CoordinateApi {
  /**
   * Estimates the round-trip time between the members `a` and `b`, in milliseconds. `b` defaults to this node. Resolves
   * to `undefined` if the coordinate of either member is unknown.
   */
  rtt(a: string, b?: string): Promise<number | undefined>;
  /**
   * Sorts the named members by round-trip time, nearest first. Members at an unknown distance come last. Without
   * `names`, it sorts all alive members except `options.from`.
   */
  nearest(names?: Iterable<string>, options?: NearestOptions): Promise<readonly NearMember[]>;
  /** The coordinate that a member last reported, in seconds. `name` defaults to this node. */
  coordinate(name?: string): Promise<Coordinate | undefined>;
}

/** @deprecated The earlier name of {@link CoordinateApi}. */
export type PlaceApi = CoordinateApi;

export interface CoordinateLookupOptions {
  readonly name: string;
  /** Whether coordinates are learnt at all. */
  readonly isOn: boolean;
  readonly members: ReadonlyMap<string, Member>;
  readonly runtime: Pick<Runtime, 'coordinates'>;
  readonly log: NodeLogger;
  /** Rejects unless the node can take commands. */
  admit(what: string): Promise<void>;
}

export class CoordinateLookup implements CoordinateApi {
  readonly #options: CoordinateLookupOptions;

  constructor(options: CoordinateLookupOptions) {
    this.#options = options;
  }

  async rtt(a: string, b: string = this.#options.name): Promise<number | undefined> {
    return rttMs(await this.#view([a, b]), a, b);
  }

  async nearest(
    names?: Iterable<string>,
    options: NearestOptions = {},
  ): Promise<readonly NearMember[]> {
    checkLeniently('nearest', options, ['from'], this.#options.log);
    const { from = this.#options.name } = options;
    // A string is iterable too, and would be read as one name per character.
    if (typeof names === 'string') throw optionError('names', names, 'Give a list of names.');
    const wanted = names === undefined ? this.#others(from) : [...names];
    const view = await this.#view([from, ...wanted]);
    const nearest = nearestFirst(view, from, wanted, (name) => name);
    return nearest.map((name) => ({ name, rttMs: rttMs(view, from, name) }));
  }

  async coordinate(name: string = this.#options.name): Promise<Coordinate | undefined> {
    return (await this.#view([name])).get(name);
  }

  #others(from: string): readonly string[] {
    const alive = [...this.#options.members.values()].filter(({ status }) => status === 'alive');
    return alive.map(({ name }) => name).filter((name) => name !== from);
  }

  async #view(names: readonly string[]): Promise<CoordinateView> {
    const { isOn, runtime } = this.#options;
    if (!isOn) {
      const message = 'Coordinates are turned off here: set limits.coordinates to true.';
      const details = { option: 'limits.coordinates', value: false };
      throw new FolkmootError('ERR_OPTION', message, details);
    }
    await this.#options.admit('read coordinates');
    return runtime.coordinates(names);
  }
}
