/** The network coordinates that this node knows: its own, which it computes, and those that other members report. */

import type { Random } from '../utils/random.ts';
import { CoordinateClient } from './coordinate-client.ts';
import type { CoordinateVerdict } from './coordinate-client.ts';
import { defaultCoordinateConfig } from './coordinate-config.ts';
import type { Coordinate } from './coordinate.ts';

export class Coordinates {
  readonly #ownName: string;
  readonly #client: CoordinateClient;
  readonly #peersMax: number;
  /** The coordinates by member name, least recently updated first. Always includes this node's own coordinate. */
  readonly #byName = new Map<string, Coordinate>();
  #rejected = 0;

  /** At most `peersMax` peers are stored. Above this limit, the least recently updated peer is removed. */
  constructor(options: {
    readonly ownName: string;
    readonly peersMax: number;
    readonly random: Random;
  }) {
    const { ownName, peersMax, random } = options;
    this.#ownName = ownName;
    this.#peersMax = peersMax;
    this.#client = new CoordinateClient({
      config: defaultCoordinateConfig,
      random,
      nodesMax: peersMax,
    });
    this.#byName.set(ownName, this.own);
  }

  /** This node's coordinate. It is sent in every ack. */
  get own(): Coordinate {
    return this.#client.coordinate;
  }

  /** The latest coordinate of this node, and of each member that has reported a coordinate. */
  get byName(): ReadonlyMap<string, Coordinate> {
    return this.#byName;
  }

  /** Number of times that this node's coordinate became invalid and was reset. */
  get resets(): number {
    return this.#client.resets;
  }

  /** Number of round-trip times and coordinates that were rejected as invalid. */
  get rejected(): number {
    return this.#rejected;
  }

  /** Updates the coordinates after an ack from the member `name`. `coordinate` is the coordinate in that ack. */
  learn(name: string, coordinate: Coordinate, rttSeconds: number): CoordinateVerdict {
    const verdict = this.#client.update(name, coordinate, rttSeconds);
    if (verdict !== 'taken') {
      this.#rejected += 1;
      return verdict;
    }
    this.#byName.delete(name);
    this.#byName.set(name, coordinate);
    this.#byName.set(this.#ownName, this.own);
    if (this.#byName.size > this.#peersMax + 1) this.#forgetOldest();
    return verdict;
  }

  /** Forgets a member that is gone. */
  forget(name: string): void {
    if (name === this.#ownName) return;
    this.#byName.delete(name);
    this.#client.forget(name);
  }

  #forgetOldest(): void {
    for (const name of this.#byName.keys()) {
      if (name === this.#ownName) continue;
      this.forget(name);
      return;
    }
  }
}
