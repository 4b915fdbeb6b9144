/**
 * Asks a machine for a sign of life at its gossip port, when its node has stopped answering.
 *
 * Only a refusal or an agent's reply is proof. A kernel also accepts connections for a frozen process. A proxy, such as
 * a mesh's sidecar, accepts them and hangs up even if the machine is gone. Proxies leave UDP alone, so a hang-up is
 * followed by a datagram, which the machine's own kernel refuses (ICMP "port unreachable").
 */

import { createSocket } from 'node:dgram';
import { EventEmitter } from 'node:events';
import { connect } from 'node:net';

import { formatAddress } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import { errorCode } from '../../utils/error-message.ts';

/** With these errors, this process or its machine lacks the resources to send a probe. */
const unsentCodes = new Set<unknown>(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'EADDRNOTAVAIL']);

/** memberlist's ping without any fields. An agent replies with an ack, or with an error if it has a key. */
const barePing = Uint8Array.of(0, 0x80);

/** An agent's reply begins with one of memberlist's message types. A proxy's error page or TLS alert does not. */
const messageTypeMax = 13;

export type ProbeEvent = 'proof' | 'accepted' | 'hung-up' | 'unsent';

/** Linux refuses only one datagram a second for each sender. So the probes of one scope share each refusal. */
const refusalsByScope = new WeakMap<object, EventEmitter>();

/**
 * Starts a probe, and returns the function that ends it. With `wantsReply`, it sends a ping, about which an agent with
 * a key logs a warning.
 */
export function probeMachine(
  scope: object,
  address: Address,
  wantsReply: boolean,
  report: (event: ProbeEvent) => void,
): () => void {
  const socket = connect({ host: address.ip, port: address.port });
  const refusals = refusalsByScope.getOrInsertComputed(scope, () =>
    new EventEmitter().setMaxListeners(0),
  );
  const key = formatAddress(address);
  const refused = (): void => report('proof');
  refusals.on(key, refused);
  let closeUdp: (() => void) | undefined;
  const failed = (error: Error): void => {
    const code = errorCode(error);
    if (code === 'ECONNREFUSED') refusals.emit(key);
    else if (unsentCodes.has(code)) report('unsent');
  };
  const hungUp = (): void => {
    closeUdp ??= sendDatagram(address, failed);
    report('hung-up');
  };
  socket.on('connect', () => report('accepted')).on('end', hungUp);
  socket.on('error', (error) => (errorCode(error) === 'ECONNRESET' ? hungUp() : failed(error)));
  socket.once('data', (reply: Buffer) => {
    if (reply.readUInt8() <= messageTypeMax) report('proof');
  });
  if (wantsReply) socket.write(barePing);
  else socket.end();
  socket.unref();
  return () => {
    refusals.off(key, refused);
    socket.destroy();
    closeUdp?.();
    // An event that is already queued must not open another socket.
    closeUdp = () => {};
  };
}

/** Only a connected socket hears of a refusal. Returns the function that closes the socket. */
function sendDatagram({ ip, port }: Address, failed: (error: Error) => void): () => void {
  const socket = createSocket(ip.includes(':') ? 'udp6' : 'udp4').unref();
  socket.on('error', failed).on('connect', () => socket.send(''));
  socket.connect(port, ip);
  return () => socket.removeAllListeners('connect').close();
}
