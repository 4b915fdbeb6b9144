/** Tracks the peers: the live members that have a service catalogue. This node replicates its catalogue with them. */

import { sameAddress, unmapIp } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import type { Random } from '../../utils/random.ts';
import { sample } from '../../utils/random.ts';
import { Ring, indexOnRing, relayIndex } from '../gossip/ring.ts';

interface Peer {
  index: number;
  ip: string;
  port: number;
}

export class CataloguePeers {
  readonly #self: string;
  /** The names of the peers and of this node, sorted into a ring. Catalogue changes are forwarded along this ring. */
  readonly #ring = new Ring();
  readonly #names: string[] = [];
  /** The peers, keyed by name. */
  readonly #peers = new Map<string, Peer>();
  /** The peers' names, keyed by port and then by IP address. With nested maps, a lookup needs no address string. */
  readonly #byAddress = new Map<number, Map<string, string>>();

  constructor(self: string) {
    this.#self = self;
  }

  get size(): number {
    return this.#names.length;
  }

  has(name: string): boolean {
    return this.#peers.has(name);
  }

  /** Returns the name of the peer that has this address. */
  at({ ip, port }: Address): string | undefined {
    return this.#byAddress.get(port)?.get(unmapIp(ip));
  }

  add(member: Member, now: number): void {
    const { name, ip, port } = member;
    const known = this.#peers.get(name);
    if (known === undefined) {
      this.#peers.set(name, { index: this.#names.length, ip, port });
      this.#names.push(name);
      this.#ring.changed(now);
    } else if (!sameAddress(known, member)) {
      this.#forgetAddress(name, known);
      known.ip = ip;
      known.port = port;
    }
    this.#byAddress.getOrInsertComputed(port, () => new Map()).set(unmapIp(ip), name);
  }

  remove(name: string, now: number): void {
    const peer = this.#peers.get(name);
    const last = this.#names.at(-1);
    if (peer === undefined || last === undefined) return;
    this.#names[peer.index] = last;
    (this.#peers.get(last) as Peer).index = peer.index;
    this.#names.pop();
    this.#peers.delete(name);
    this.#forgetAddress(name, peer);
    this.#ring.changed(now);
  }

  /**
   * Chooses the next receiver of a change. The choice follows a fixed pattern that reaches every node. `step` is 1 for
   * the first transmission, 2 for the second, and so on. Returns `undefined` if the membership is unstable or the
   * receiver is gone. The caller can then choose any peer.
   */
  next({
    step,
    degree,
    now,
  }: {
    readonly step: number;
    readonly degree: number;
    readonly now: number;
  }): string | undefined {
    const ring = this.#ring.names(now, {
      count: this.#names.length + 1,
      list: () => [...this.#names, this.#self],
    });
    const index = ring === undefined ? -1 : indexOnRing(ring, this.#self);
    if (ring === undefined || index < 0) return undefined;
    const name = ring[relayIndex(index, { size: ring.length, degree, step })];
    return name !== undefined && this.has(name) ? name : undefined;
  }

  /** Up to `count` different peers, chosen at random. */
  sample(
    count: number,
    random: Random,
    accept: (name: string) => boolean = () => true,
  ): readonly string[] {
    return sample(this.#names, count, random, accept);
  }

  #forgetAddress(name: string, address: Address): void {
    if (this.at(address) !== name) return;
    const byIp = this.#byAddress.get(address.port);
    byIp?.delete(unmapIp(address.ip));
    if (byIp?.size === 0) this.#byAddress.delete(address.port);
  }
}
