/** Notices when the machine loses the IP address that the node advertises, for example after a DHCP change. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';

import { isLoopback, unmapIp } from '../../model/addresses/address.ts';
import { errorCode } from '../../utils/error-message.ts';
import type { Interfaces } from './advertise.ts';
import type { NodeLogger } from '../logger.ts';
import { ipsOf } from './own-addresses.ts';

const checkEveryMs = 10_000;

export class AddressWatch {
  #isGone = false;
  #isClosed = false;
  readonly #timer: NodeJS.Timeout | undefined;

  /** Starts the periodic check only if a local interface has the advertised IP. A NAT address is not checked. */
  constructor(advertised: string, interfaces: () => Interfaces, log: NodeLogger) {
    const ip = unmapIp(advertised);
    if (isLoopback(ip) || !ipsOf(interfaces).has(ip)) return;
    const check = async (): Promise<void> => {
      const ips = ipsOf(interfaces);
      // Every machine has a loopback address, so an empty set means that the interfaces could not be read.
      if (ips.size === 0) return;
      const isGone = !ips.has(ip) && (await isUnassigned(ip));
      if (isGone === this.#isGone || this.#isClosed) return;
      this.#isGone = isGone;
      if (!isGone) return log.info({ address: ip }, 'the advertised address is back');
      return log.error(
        { address: ip, present: [...ips].filter((other) => !isLoopback(other)) },
        'this machine no longer has the address that the node advertises, so other members cannot reach it: restart the node',
      );
    };
    this.#timer = setInterval(() => void check(), checkEveryMs).unref(); // `check` never rejects.
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
  }
}

/**
 * Whether the system refuses to bind to an IP address. Node.js does not list an interface without a carrier, although
 * the interface keeps its addresses, and works again when the cable is back.
 */
async function isUnassigned(ip: string): Promise<boolean> {
  const socket = createSocket(ip.includes(':') ? 'udp6' : 'udp4').unref();
  try {
    await once(socket.bind({ address: ip, exclusive: true }), 'listening');
    return false;
  } catch (error) {
    return errorCode(error) === 'EADDRNOTAVAIL';
  } finally {
    socket.close();
  }
}
