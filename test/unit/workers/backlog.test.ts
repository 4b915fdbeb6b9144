/** After a long pause, the driver lets the engine refute a suspicion before it handles the other waiting packets. */
// @module-tag io

import { setImmediate as nextTurn } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';

import type { PacketMessage } from '../../../src/model/message.ts';
import { processNow } from '../../../src/system/process-now.ts';
import { codec } from '../../../src/wire/codec.ts';
import { Backlog, heldPacketsMax } from '../../../src/workers/network/backlog.ts';
import { UdpTcpTransport } from '../../../src/workers/network/udp-tcp-transport.ts';
import { blockFor } from '../../integration/support/busy.ts';
import { waitFor } from '../../support/wait-for.ts';
import { Scene } from '../core/scene.ts';
import { drivenNodes, perform, ping } from './driven-nodes.ts';

const suspect = { kind: 'suspect', node: 'a', from: 'b', incarnation: 1 } as const;
const numbers = (length: number) => Array.from({ length }, (_, index) => index);

describe('a driver', () => {
  const { node } = drivenNodes();

  async function pausable() {
    let now = processNow();
    const transport = new UdpTcpTransport({ receiveBufferBytes: 1024 * 1024 });
    const one = await node({ transport, ip: '127.0.0.1', now: () => now });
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
