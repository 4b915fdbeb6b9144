/**
 * Finds the name of the node that had an address at a given time, so that explanations can name the sender of a
 * message. The time matters, because the address of a node that has left or failed is often reused.
 */

import { formatAddress } from '../model/addresses/address.ts';
import type { Address } from '../model/addresses/address.ts';
import type { Fact } from '../model/members/fact.ts';
import { parseHostPort } from '../model/addresses/host-port.ts';
import type { Member } from '../model/members/member.ts';

/** Maximum time by which a node's message can arrive before the news that the node is alive. */
const aheadMsMax = 10_000;

/** A period in which a live node had an address. */
interface Period {
  readonly name: string;
  readonly ip: string;
  readonly address: string;
  readonly from: number;
  to: number;
}

export class AddressBook {
  /** The periods at each IP address, oldest first. */
  readonly #byIp = new Map<string, Set<Period>>();
  /** The current period of each live node. */
  readonly #open = new Map<string, Period>();
  #ended: Period[] = [];

  /** `members` are the members before the first fact. */
  constructor(members: Iterable<Member>) {
    for (const member of members) {
      const isAliveOrSuspect = member.nodeState === 'alive' || member.nodeState === 'suspect';
      if (isAliveOrSuspect) this.#begin(member.name, member, -Infinity);
    }
  }

  /** Takes the next fact of the journal. */
  take(fact: Fact): void {
    const { kind, name, at } = fact;
    if (kind === 'node-joined' || kind === 'node-refreshed' || kind === 'node-refuted') {
      this.#begin(name, fact.address, at);
    } else if (kind === 'node-failed' || kind === 'node-left' || kind === 'node-forgotten') {
      this.#end(name, at);
    }
  }

  /** Forgets the addresses that no live node has any more. */
  forgetPast(): void {
    for (const period of this.#ended) {
      const periods = this.#byIp.get(period.ip);
      periods?.delete(period);
      if (periods?.size === 0) this.#byIp.delete(period.ip);
    }
    this.#ended = [];
  }

  /**
   * Returns the name of the node that was at an `ip:port` when `fact` happened. TCP uses random source ports, so the
   * port might match no node. In that case, the method returns a name only if exactly one node had the IP address.
   */
  nameAt(address: string, { at, cause }: Pick<Fact, 'at' | 'cause'>): string | undefined {
    const atIp = [...(this.#byIp.get(parseHostPort(address)?.host ?? address) ?? [])];
    const isNear = ({ from, to }: Period): boolean => from - aheadMsMax <= at && at <= to;
    const atPort = atIp.filter((period) => period.address === address);
    if (atPort.length > 0 || cause.kind === 'gossip') {
      const near = atPort.filter(isNear);
      return (near.findLast(({ from }) => from <= at) ?? near[0])?.name;
    }
    const names = new Set(atIp.filter(isNear).map(({ name }) => name));
    return names.size === 1 ? [...names][0] : undefined;
  }

  #begin(name: string, { ip, port }: Address, at: number): void {
    const address = formatAddress({ ip, port });
    if (this.#open.get(name)?.address === address) return;
    this.#end(name, at);
    const period = { name, ip, address, from: at, to: Infinity };
    this.#open.set(name, period);
    this.#byIp.getOrInsertComputed(ip, () => new Set()).add(period);
  }

  #end(name: string, at: number): void {
    const period = this.#open.get(name);
    if (period === undefined) return;
    period.to = at;
    this.#open.delete(name);
    this.#ended.push(period);
  }
}
