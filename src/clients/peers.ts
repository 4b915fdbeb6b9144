/** Compares an instance with its peers: the other instances that the client could call instead. */

import { weightOf } from '../model/service.ts';
import type { InstanceRecord } from './instance-records.ts';
import type { Fault, FaultRate, LoadStats } from './load-stats.ts';

/** Maximum number of peers that one comparison reads, so that its cost does not grow with the service. */
const comparedPeersMax = 16;

const justOverHalf = 0.501;

export class Peers {
  readonly #zone: string | undefined;
  #records: readonly InstanceRecord[] = [];
  #outside: readonly InstanceRecord[] = [];
  #weight = 0;
  #start = 0;

  /** `zone` is the client's preferred zone. */
  constructor(zone: string | undefined) {
    this.#zone = zone;
  }

  get size(): number {
    return this.#records.length;
  }

  set(records: readonly InstanceRecord[]): void {
    this.#records = records;
    this.#weight = weightOfAll(records);
    this.#outside = records.filter((record) => !this.isInZone(record));
  }

  isInZone({ instance }: InstanceRecord): boolean {
    return this.#zone !== undefined && instance.zone === this.#zone;
  }

  /** The median latency of the typical instance, or `undefined` if no instance has answered. */
  medianMs(): number | undefined {
    const known = this.#records.filter(({ load }) => load.medianMs > 0 && !load.avoidance);
    return quantile(known, ({ load }) => load.medianMs, 1 / 2);
  }

  /** How often the typical peer of `record` has the fault. Returns 1 if there is no peer, so that no fault stands out. */
  typical(
    record: InstanceRecord,
    fault: Fault,
    figure: keyof Pick<FaultRate, 'rate' | 'chance'>,
  ): number {
    // A whole zone can fail, so its instances are compared with the other zones, although these have had no requests.
    const isOfZone = fault === 'failing' && this.isInZone(record) && this.#outside.length > 0;
    const isKnown = (load: LoadStats): boolean => fault === 'failing' || load.slow.results > 0;
    const all = isOfZone ? this.#outside : this.#records;
    const peers = this.#some(all, record).filter(({ load }) => isKnown(load));
    // A few peers that answer prove that failures are avoidable. A few quick ones do not make the others slow.
    const share = fault === 'failing' ? 1 / 4 : justOverHalf;
    return quantile(peers, ({ load }) => load[fault][figure], share) ?? 1;
  }

  /** Whether the instance has more unanswered requests for its weight than its typical peer. */
  isBusier(record: InstanceRecord): boolean {
    const busyness = (one: InstanceRecord): number => one.load.unanswered / weighed(one);
    return busyness(record) > (quantile(this.#some(this.#records, record), busyness, 1 / 2) ?? 0);
  }

  /** The share of the requests that the instance gets when all take turns. */
  shareOf(record: InstanceRecord): number {
    return weighed(record) / this.#weight;
  }

  /** Whether at least half of the weight remains, if `record` is avoided too. */
  canSpare(record: InstanceRecord): boolean {
    const rest = this.#records.filter((one) => one !== record && !one.load.avoidance);
    return 2 * weightOfAll(rest) >= this.#weight;
  }

  /** Returns peers that are not avoided themselves. In a large service, each call returns others. */
  #some(all: readonly InstanceRecord[], record: InstanceRecord): InstanceRecord[] {
    const peers: InstanceRecord[] = [];
    this.#start = (this.#start + comparedPeersMax) % all.length || 0;
    for (let at = 0; at < all.length && peers.length < comparedPeersMax; at += 1) {
      const peer = all[(this.#start + at) % all.length] as InstanceRecord;
      if (peer !== record && peer.load.avoidance === undefined) peers.push(peer);
    }
    return peers;
  }
}

/** A quantile by weight, so that a small canary does not set the standard. It sorts `records`. */
function quantile(
  records: InstanceRecord[],
  valueOf: (record: InstanceRecord) => number,
  share: number,
): number | undefined {
  let left = weightOfAll(records) * share;
  records.sort((a, b) => valueOf(a) - valueOf(b));
  const found = records.find((record) => (left -= weighed(record)) <= 0);
  return found && valueOf(found);
}

function weightOfAll(records: readonly InstanceRecord[]): number {
  return records.reduce((sum, record) => sum + weighed(record), 0);
}

/** Instances of weight 0 count only among themselves. The fraction is a power of two, so that sums are exact. */
function weighed({ instance }: InstanceRecord): number {
  return weightOf(instance) || 2 ** -16;
}
