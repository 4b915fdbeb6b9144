/** Connections to metrics servers: UDP packets for statsd, a TCP stream for statsite. */

import { Buffer } from 'node:buffer';
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect } from 'node:net';

import { within } from '../../system/time/within.ts';
import { metricLimits, metricTimes } from './metric-limits.ts';

export interface MetricAddress {
  readonly host: string;
  readonly port: number;
}

export interface MetricConnection {
  /** Sends lines without blocking. Drops them if too much data is still unsent. */
  send(lines: readonly string[]): void;
  /** Waits at most `closeMs` for all lines to be sent, and then closes the connection. Never rejects. */
  close(): Promise<void>;
}

/** Opens a connection, and rejects if that fails. `failed` is called if the connection breaks later. */
export type OpenConnection = (
  address: MetricAddress,
  failed: (error: Error) => void,
) => Promise<MetricConnection>;

/** Sends UDP packets, each with several lines. */
export const openStatsd: OpenConnection = async ({ host, port }, failed) => {
  const { address, family } = await lookup(host);
  const socket = createSocket(family === 6 ? 'udp6' : 'udp4').unref();
  socket.connect(port, address);
  await once(socket, 'connect');
  // A UDP `connect` succeeds even if no server listens. The socket reports an error only after it has sent a packet.
  socket.on('error', failed);
  let sending = 0;
  let drained = (): void => undefined;
  return {
    send: (lines) => {
      for (const packet of packetsOf(lines)) {
        sending += 1;
        socket.send(packet, () => {
          sending -= 1;
          if (sending === 0) drained();
        });
      }
    },
    close: async () => {
      const sent = new Promise<void>((resolve) => (drained = resolve));
      if (sending > 0) await within(metricTimes.closeMs, sent);
      socket.close();
    },
  };
};

/** Sends lines over a TCP stream. */
export const openStatsite: OpenConnection = async ({ host, port }, failed) => {
  const socket = connect({ host, port, timeout: metricTimes.connectMs });
  socket.unref();
  socket.once('timeout', () => socket.destroy(new Error('no answer')));
  await once(socket, 'connect');
  socket.setTimeout(0);
  let reason = new Error('the connection was closed');
  socket.on('error', (error) => {
    reason = error;
  });
  socket.once('close', () => failed(reason));
  // Read and discard incoming data. Otherwise the socket would not notice when the server closes the connection.
  socket.resume();
  return {
    send: (lines) => {
      if (socket.writableLength <= metricLimits.statsiteUnsentBytesMax)
        socket.write(lines.join(''));
    },
    close: async () => {
      socket.ref();
      await within(metricTimes.closeMs, new Promise<void>((resolve) => socket.end(resolve)));
      socket.destroy();
    },
  };
};

/** Packs as many lines as possible into each packet. A line that exceeds the packet size is sent alone. */
function packetsOf(lines: readonly string[]): readonly string[] {
  const packets: string[] = [];
  let packet = '';
  for (const line of lines) {
    if (packet !== '' && Buffer.byteLength(packet + line) > metricLimits.packetBytesMax) {
      packets.push(packet);
      packet = '';
    }
    packet += line;
  }
  return packet === '' ? packets : [...packets, packet];
}
