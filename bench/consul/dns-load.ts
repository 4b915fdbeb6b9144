/** Asks a DNS server the same again and again, by several sockets. */

import { createSocket } from 'node:dgram';
import { encode } from 'dns-packet';
import type { Load } from './load.ts';

/** After this time a packet counts as lost. */
const lostAfterMs = 500;
/** What resolvers accept by UDP. */
const udpPayloadSize = 1_232;

/** One client: it sends the next query when the last one is answered. `question`: the name of an SRV record. Returns what
 * ends it. */
export function dnsClient({ address, question }: Load, answered: () => void): Promise<() => void> {
  const colon = address.lastIndexOf(':');
  const edns = { extendedRcode: 0, ednsVersion: 0, flags: 0, flag_do: false, options: [] };
  const query = encode({
    type: 'query',
    id: 7,
    flags: 0x100,
    questions: [{ type: 'SRV', name: question }],
    additionals: [{ type: 'OPT', name: '.', udpPayloadSize, ...edns }],
  });
  const socket = createSocket('udp4');
  let sentAt = 0;
  const send = (): void => {
    sentAt = performance.now();
    socket.send(query);
  };
  socket.on('message', (response) => {
    // The low bits are the response code; the record count follows that of the questions.
    if ((response.readUInt8(3) & 0xf) !== 0 || response.readUInt16BE(6) === 0) {
      throw new Error(`${question} has no records at ${address}`);
    }
    answered();
    send();
  });
  const timer = setInterval(() => {
    if (performance.now() - sentAt > lostAfterMs) send();
  }, lostAfterMs);
  socket.on('close', () => clearInterval(timer));
  return new Promise((resolve) => {
    socket.connect(Number(address.slice(colon + 1)), address.slice(0, colon), () => {
      send();
      resolve(() => socket.close());
    });
  });
}
