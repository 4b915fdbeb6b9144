/** Takes a port of a simulated machine, for a server or for a `BoundSocket`. */

import { isIPv6 } from 'node:net';
import type { AddressInfo } from 'node:net';

import { isWildcard } from '../../../node/options/option-values.ts';
import type { ProcessWorld, VirtualProcess } from '../process/virtual-process.ts';
import { isLoopbackHost } from '../tcp/real-hosts.ts';
import type { TcpListener } from '../tcp/tcp-network.ts';

export interface PortRequest extends Pick<TcpListener, 'accepted'> {
  readonly process: VirtualProcess;
  readonly host: string | undefined;
  readonly port: number;
  /** The system call that an error names. */
  readonly syscall: 'bind' | 'listen';
}

export interface VirtualPort {
  readonly address: AddressInfo;
  readonly close: () => void;
}

/** Returns the port, or the error that Node.js would give. */
export function takePort(
  { network, machine }: NonNullable<ProcessWorld['tcp']>,
  { process, host: given, port: wanted, accepted, syscall }: PortRequest,
): VirtualPort | Error {
  const any = isIPv6(machine.ip) && given !== '0.0.0.0' ? '::' : '0.0.0.0';
  const host = given ?? any;
  const failure = (code: string): Error => {
    const details = { code, syscall, address: host, port: wanted };
    return Object.assign(new Error(`${syscall} ${code} ${host}:${wanted}`), details);
  };
  const isLoopback = isLoopbackHost(host);
  const isOwn = host === machine.ip || host === machine.name;
  if (!isLoopback && !isOwn && !isWildcard(host)) return failure('EADDRNOTAVAIL');
  const port = network.listen(machine, wanted, { process, isLoopback, accepted });
  if (port === undefined) return failure('EADDRINUSE');
  const anyOrOwn = isOwn ? machine.ip : any;
  const address = isLoopback ? '127.0.0.1' : anyOrOwn;
  return {
    address: { address, family: isIPv6(address) ? 'IPv6' : 'IPv4', port },
    close: () => network.stopListening(machine, port),
  };
}
