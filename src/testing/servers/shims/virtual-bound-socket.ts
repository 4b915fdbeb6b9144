/** `BoundSocket` of `node:net` for simulated processes. Its port is one of the simulated machine. */

import { isIP } from 'node:net';
import type { AddressInfo, BoundSocket } from 'node:net';

import { isObject } from '../../../utils/is-object.ts';
import { net } from '../globals/patchable-modules.ts';
import { currentProcess } from '../process/virtual-process.ts';
import { takePort } from './virtual-port.ts';

export function virtualBoundSocket(before: typeof BoundSocket): typeof BoundSocket {
  return new Proxy(before, {
    construct(target, args: unknown[], newTarget) {
      const process = currentProcess();
      const tcp = process?.world.tcp;
      const wanted = tcp && tcpAddressOf(args[0] === undefined ? {} : args[0]);
      // Node's own class binds a Unix socket, or throws the right error.
      if (!process || !tcp || !wanted) return Reflect.construct(target, args, newTarget) as object;
      const port = takePort(tcp, {
        ...wanted,
        process,
        accepted: () => undefined,
        syscall: 'bind',
      });
      if (port instanceof Error) throw port;
      // As on Linux, only a socket that listens keeps others from its port.
      port.close();
      const members = Object.getOwnPropertyDescriptors(membersOf(port.address, target.prototype));
      return Object.create(newTarget.prototype as object, members) as object;
    },
  });
}

/**
 * If the first argument of `listen` has a `BoundSocket` for TCP, frees its port, and returns its address. That also
 * works for a real one, which comes from a class that a module has stored.
 */
export function releaseBoundSocket(first: unknown): AddressInfo | undefined {
  // Deno and Bun lack it.
  if (!('BoundSocket' in net) || !isObject(first)) return undefined;
  const bound = [first, first['handle']].find((one) => one instanceof net.BoundSocket);
  const address = bound?.address();
  if (typeof address !== 'object') return undefined;
  bound?.close();
  return address;
}

/** Returns `undefined` unless the options are valid, and name no path. */
function tcpAddressOf(given: unknown): { host: string; port: number } | undefined {
  if (!isObject(given)) return undefined;
  const flags = [given['ipv6Only'] ?? false, given['reusePort'] ?? false];
  const host = given['host'] ?? (given['ipv6Only'] === true ? '::' : '0.0.0.0');
  const port = Number(given['port'] ?? 0);
  const isValid =
    typeof host === 'string' &&
    isIP(host) !== 0 &&
    Number.isInteger(port) &&
    port >= 0 &&
    port <= 65_535 &&
    flags.every((flag) => typeof flag === 'boolean');
  return isValid && given['path'] === undefined ? { host, port } : undefined;
}

function membersOf(address: AddressInfo, prototype: object): object {
  let isOpen = true;
  const ifOpen = <T>(value: T): T => {
    if (isOpen) return value;
    const error = new Error('The bound socket has already been adopted or closed');
    throw Object.assign(error, { code: 'ERR_SOCKET_HANDLE_ADOPTED' });
  };
  const close = (): void => {
    isOpen = ifOpen(false);
  };
  const propertyOf = (name: string): PropertyKey =>
    Object.getOwnPropertySymbols(prototype).find(({ description }) => description === name) ?? name;
  return {
    isPipe: false,
    address: () => ifOpen(address),
    fd: () => ifOpen(-1),
    close,
    [Symbol.dispose]: () => void (isOpen = false),
    // `new Socket({ handle })` uses these two. Such a socket then connects like any other.
    [propertyOf('kBoundSocketPath')]: undefined,
    [propertyOf('kBoundSocketConsume')]: () => (close(), null),
  };
}
