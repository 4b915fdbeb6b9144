/** After a long pause, the driver lets the engine refute a suspicion before it handles the other waiting packets. */
// @module-tag io

import { setImmediate as nextTurn } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';

import type { PacketMessage } from '../../../src/model/message.ts';
import { processNow } from '../../../src/system/process-now.ts';
import { codec } from '../../../src/wire/codec.ts';
import { sealStream } from '../../../src/wire/stream.ts';
import { Backlog, heldPacketsMax } from '../../../src/workers/network/backlog.ts';
import { UdpTcpTransport } from '../../../src/workers/network/udp-tcp-transport.ts';
import { blockFor } from '../../integration/support/busy.ts';
import { waitFor } from '../../support/wait-for.ts';
import { Scene } from '../core/scene.ts';
import { drivenNodes, perform, ping, plain } from './driven-nodes.ts';

const suspect = { kind: 'suspect', node: 'a', from: 'b', incarnation: 1 } as const;
const numbers = (length: number) => Array.from({ length }, (_, index) => index);

describe('a driver', () => {
  const { node, network } = drivenNodes();

  async function pausable(hasOwnThread = true) {
    let now = processNow();
    const transport = new UdpTcpTransport({ receiveBufferBytes: 1024 * 1024 });
    const one = await node({ transport, hasOwnThread, ip: '127.0.0.1', now: () => now });
    return {
      ...one,
      pause: (ms = 4_000) => void (now += ms),
      send: (...messages: PacketMessage[]) => {
        for (const message of messages) transport.send(codec.encode(message), one.address);
      },
      handled: async (count: number) => {
        await waitFor(() => one.engine.inputs('packet').length >= count);
        const messages = one.engine.inputs('packet').flatMap((input) => input.messages);
        return messages.map((message) =>
          message.kind === 'ping' ? message.sequence : message.kind,
        );
      },
    };
  }

  it('handles a suspicion first after a long pause, and then all packets in order', async () => {
    const { pause, send, handled } = await pausable();
    send(...numbers(100).map(ping), suspect);
    pause();
    expect(await handled(102)).toEqual(['suspect', ...numbers(100), 'suspect']);
  });

  it('keeps the order after a short pause, and once it has caught up with a long one', async () => {
    const { pause, send, handled, engine } = await pausable();
    pause();
    await waitFor(() => engine.kinds().includes('paused'));
    send(ping(0), suspect);
    pause(1_000);
    expect(await handled(2)).toEqual([0, 'suspect']);
  });

  it("keeps the order on the application's thread", async () => {
    const { pause, send, handled } = await pausable(false);
    send(ping(0), suspect);
    pause();
    expect(await handled(2)).toEqual([0, 'suspect']);
  });

  it('handles the held packets before a command', async () => {
    const one = await pausable();
    one.send(...numbers(100).map(ping));
    one.pause();
    while (one.transport.counters.packetsReceived === 0) await nextTurn();
    perform(one, []);
    const packets = Array(one.transport.counters.packetsReceived).fill('packet');
    expect(one.engine.kinds()).toEqual(['start', ...packets, 'command']);
  });

  it.each([
    [ping(0), ['stream-request', 'packet']],
    [{ kind: 'user', payload: Uint8Array.of(1) } as const, ['packet', 'stream-request']],
  ])('lets only a ping over TCP overtake a held packet: $kind', async (request, expected) => {
    let now = processNow();
    const one = await node({ hasOwnThread: true, now: () => now });
    const quiet = { data: () => {}, ended: () => {}, closed: () => {} };
    const connection = network().transport().dial(one.address, quiet);
    await waitFor(() => one.driver.stats().streamsServed === 1);
    one.transport.send(codec.encode(ping(1)), one.address);
    connection.write(sealStream(request, { security: plain, compression: false, isDialer: true }));
    now += 4_000;
    await waitFor(() => one.engine.steps.length >= 3);
    expect(one.engine.kinds().slice(1, 3)).toEqual(expected);
  });

  it('looks for a new suspicion if it is paused again while it catches up', async () => {
    const { pause, send, handled, engine } = await pausable();
    engine.react = () => {
      if (engine.inputs('packet').length === 0) return [];
      engine.react = () => [];
      send(suspect);
      pause();
      return [];
    };
    send(ping(0), ping(1));
    pause();
    expect(await handled(4)).toEqual([0, 'suspect', 1, 'suspect']);
  });

  it('lets no timeout and no later packet overtake the held packets', async () => {
    const one = await pausable();
    await nextTurn();
    one.engine.deadline = 0;
    perform(one, []);
    // The timer fires before the socket is read, and the last packet fills a tick.
    blockFor(5);
    one.send(...numbers(128).map(ping));
    one.pause();
    await waitFor(() => one.engine.kinds().includes('timer'));
    expect(one.engine.kinds().slice(2)).toEqual([...Array(128).fill('packet'), 'paused', 'timer']);
    expect(await one.handled(128)).toEqual(numbers(128));
  });
});

it.each([
  [1, 1],
  [32, heldPacketsMax],
])(
  'a steady stream of %i packets a tick is handled after %i packets',
  async (perTick, expected) => {
    const backlog = new Backlog(() => 0);
    const handled: number[] = [];
    for (let tick = 0; tick < 100 && handled.length === 0; tick += 1) {
      for (const number of numbers(perTick)) backlog.hold(() => handled.push(number));
      await nextTurn();
    }
    expect([handled.length, backlog.isHolding]).toEqual([expected, false]);
  },
);

it('an engine is accused only by a suspicion of itself that it has not refuted', () => {
  const scene = new Scene();
  const accused = () =>
    [suspect, { ...suspect, node: 'c' }, { ...suspect, kind: 'dead' as const }].map((message) =>
      scene.engine.isAccusedBy(message),
    );
  expect(accused()).toEqual([true, false, false]);
  scene.input({ kind: 'packet', from: { ip: '10.0.0.9', port: 1 }, messages: [suspect] });
  expect(accused()).toEqual([false, false, false]);
});
