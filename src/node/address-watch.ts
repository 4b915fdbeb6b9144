/** Notices when the machine loses the IP address that the node advertises, for example after a DHCP change. */

import { isLoopback, unmapIp } from '../model/address.ts';
import type { Interfaces } from './advertise.ts';
import type { NodeLogger } from './logger.ts';
import { ipsOf } from './own-addresses.ts';

const checkEveryMs = 10_000;

export class AddressWatch {
  #isGone = false;
  readonly #timer: NodeJS.Timeout | undefined;

  /** Starts the periodic check only if a local interface has the advertised IP. A NAT address is not checked. */
  constructor(advertised: string, interfaces: () => Interfaces, log: NodeLogger) {
    const ip = unmapIp(advertised);
    if (isLoopback(ip) || !ipsOf(interfaces).has(ip)) return;
    this.#timer = setInterval(() => {
      const ips = ipsOf(interfaces);
      // Every machine has a loopback address, so an empty set means that the interfaces could not be read.
      if (ips.size === 0 || ips.has(ip) !== this.#isGone) return;
      this.#isGone = !this.#isGone;
      if (!this.#isGone) return log.info({ address: ip }, 'the advertised address is back');
      return log.error(
        { address: ip, present: [...ips].filter((other) => !isLoopback(other)) },
        'this machine no longer has the address that the node advertises, so other members cannot reach it: restart the node',
      );
    }, checkEveryMs).unref();
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
