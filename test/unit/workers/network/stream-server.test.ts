import { setImmediate as tick } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';
import { sealed } from '../../../../src/workers/network/sealed.ts';
import {
  chunksWaitingMax,
  decodingSliceMs,
  StreamServer,
} from '../../../../src/workers/network/stream-server.ts';

const security = { keyring: undefined, label: '' };
const request = sealed(
  { kind: 'user', payload: Uint8Array.of(1) },
  { security, compressedBytesMin: Infinity, isDialer: true },
)!;

/** Three requests use up a slice, by a clock that only requests move. */
function slowServer() {
  let now = 0;
  const served: number[] = [];
  const drops: string[] = [];
  const server = new StreamServer({
    security,
    compressedBytesMin: Infinity,
    timeoutMs: 10_000,
    now: () => now,
    tally: {} as never,
    tethers: {} as never,
    request: ({ stream }) => {
      now += 0.4 * decodingSliceMs;
      served.push(stream);
    },
    countDrop: (reason) => drops.push(reason),
  });
  const connect = () => server.accept({ destroy: () => undefined } as never)!;
  const send = (count: number): void => {
    for (let sent = 0; sent < count; sent += 1) connect().data(request);
  };
  return { connect, send, served, drops };
}

describe('a stream server with slow requests', () => {
  it('serves them until the time is used up, and the rest in later ticks, in order', async () => {
    const { send, served } = slowServer();
    send(8);
    expect(served).toEqual([1, 2, 3]);
    await tick();
    expect(served).toEqual([1, 2, 3, 4, 5, 6]);
    await tick();
    expect(served).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
    await tick();
    send(1);
    expect(served.at(-1)).toBe(9);
  });

  it('lets no new request overtake a waiting one', async () => {
    const { send, served } = slowServer();
    send(4);
    await tick();
    send(1);
    expect(served).toEqual([1, 2, 3, 4, 5]);
  });

  it('drops a stream when too many chunks wait, and serves again afterwards', async () => {
    const { connect, send, served, drops } = slowServer();
    send(3);
    const stream = connect();
    for (let count = 0; count < chunksWaitingMax; count += 1) stream.data(request);
    expect(drops).toEqual([]);
    stream.data(request);
    expect(drops).toEqual(['overload']);
    await tick();
    send(1);
    expect(served).toEqual([1, 2, 3, 5]);
  });
});
