/** Finds the name of a node by its address, so that explanations can name the sender of a message. */

import { formatAddress } from '../../model/address.ts';
import type { Address } from '../../model/address.ts';
import { parseHostPort } from '../../model/host-port.ts';

export class AddressBook {
  readonly #names = new Map<string, string>();
  readonly #namesAtIp = new Map<string, Set<string>>();
  readonly #addressesOf = new Map<string, Set<string>>();

  note(name: string, { ip, port }: Address): void {
    const address = formatAddress({ ip, port });
    this.#names.set(address, name);
    this.#addressesOf.set(name, (this.#addressesOf.get(name) ?? new Set<string>()).add(address));
    const known = this.#namesAtIp.get(ip);
    if (known === undefined) this.#namesAtIp.set(ip, new Set([name]));
    else known.add(name);
  }

  /** Whether a node has had more than one address. */
  hasMoved(name: string): boolean {
    return (this.#addressesOf.get(name)?.size ?? 0) > 1;
  }

  /** Forgets the addresses of a node, except for addresses that another node has taken over. */
  forget(name: string): void {
    for (const address of this.#addressesOf.get(name) ?? []) {
      if (this.#names.get(address) === name) this.#names.delete(address);
      const ip = ipOf(address);
      const names = this.#namesAtIp.get(ip);
      names?.delete(name);
      if (names?.size === 0) this.#namesAtIp.delete(ip);
    }
    this.#addressesOf.delete(name);
  }

  /**
   * Returns the name of the node at an `ip:port`. TCP uses random source ports, so the port might match no node. In
   * that case, the method returns a name only if exactly one node has the IP address.
   */
  nameAt(address: string): string | undefined {
    const known = this.#names.get(address);
    if (known !== undefined) return known;
    const names = this.#namesAtIp.get(ipOf(address));
    return names?.size === 1 ? [...names][0] : undefined;
  }
}

function ipOf(address: string): string {
  return parseHostPort(address)?.host ?? address;
}
