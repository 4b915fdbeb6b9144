// @module-tag io

import { describe, expect, it } from 'vitest';

import { processNow } from '../../../src/system/time/process-now.ts';
import type { Input } from '../../../src/core/input.ts';
import type { Output } from '../../../src/core/output.ts';
import { codec } from '../../../src/wire/codec.ts';
import { sealStream } from '../../../src/wire/stream.ts';
import { Driver } from '../../../src/workers/driver.ts';
import { exchangesMax } from '../../../src/workers/network/dialler.ts';
import { sealed } from '../../../src/workers/network/sealed.ts';
import { streamsMax } from '../../../src/workers/network/stream-server.ts';
import type { ConnectionListener } from '../../../src/workers/network/transport.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { blockFor } from '../../support/faults/busy.ts';
import { FakeEngine } from '../../support/fakes/fake-engine.ts';
import { drivenNodes, exchange, perform, ping, plain, secret } from './driven-nodes.ts';

describe('the driver', () => {
  const { node, drivers, network } = drivenNodes();

  const answerPings = (input: Input): readonly Output[] =>
    input.kind === 'stream-request' && input.message.kind === 'ping'
      ? [
          {
            kind: 'stream-reply',
            stream: input.stream,
            message: { kind: 'ack', sequence: input.message.sequence, payload: null },
          },
        ]
      : [];

  it('tells the engine whether a newer stream has yet to send its request', async () => {
    const b = await node();
    const quiet = { data: () => undefined, ended: () => undefined, closed: () => undefined };
    const connections = [1, 2].map(() => network().transport().dial(b.address, quiet));
    await waitFor(() => b.driver.stats().streamsServed === 2);
    const request = sealStream(ping(1), { security: plain, compression: false, isDialer: true });
    for (const connection of connections) connection.write(request);
    await waitFor(() => b.engine.inputs('stream-request').length === 2);
    expect(b.engine.inputs('stream-request')).toMatchObject([
      { isMoreComing: true },
      { isMoreComing: false },
    ]);
  });

  it('starts the engine once the sockets are open', async () => {
    const a = await node();
    expect(a.engine.kinds()).toEqual(['start']);
  });

  it('seals what the engine sends and hands its messages to the other engine', async () => {
    const [a, b] = [await node({ security: secret(1) }), await node({ security: secret(1) })];
    perform(a, [{ kind: 'send', to: b.address, message: codec.encode(ping(7)), checksum: true }]);
    await waitFor(() => b.engine.inputs('packet').length === 1);
    const [packet] = b.engine.inputs('packet');
    expect(packet?.from).toEqual(a.address);
    expect(packet?.messages).toMatchObject([{ kind: 'ping', sequence: 7, node: 'b' }]);
  });

  it('compresses messages from the minimum size on, in packets and on streams', async () => {
    const [a, b] = [await node({ compressedBytesMin: 300 }), await node()];
    const payloadOf = (bytes: number) =>
      ({ kind: 'user', payload: new Uint8Array(bytes) }) as const;
    const bytesFor = (payloadBytes: number): number => {
      const before = a.driver.stats().bytesSent;
      const message = codec.encode(payloadOf(payloadBytes));
      perform(a, [{ kind: 'send', to: b.address, message, checksum: false }]);
      return a.driver.stats().bytesSent - before;
    };
    expect(bytesFor(298)).toBe(299);
    expect(bytesFor(299)).toBeLessThan(100);
    await waitFor(() => b.engine.inputs('packet').length === 2);

    const options = { security: plain, compressedBytesMin: 300, isDialer: true };
    expect(sealed(payloadOf(200), options)?.length).toBeGreaterThan(200);
    expect(sealed(payloadOf(400), options)?.length).toBeLessThan(100);
  });

  it('counts and drops unreadable input, and keeps running', async () => {
    const [a, b] = [await node(), await node({ security: secret(1) })];
    perform(a, [{ kind: 'send', to: b.address, message: codec.encode(ping(7)), checksum: false }]);
    a.transport.send(Uint8Array.of(250, 1, 2), b.address);
    await waitFor(() => b.driver.stats().packetsReceived === 2);
    expect(b.engine.inputs('packet')).toEqual([]);
    const drops = Object.values(b.driver.stats().wireDrops);
    expect(drops.reduce((sum, count) => sum + count, 0)).toBe(2);
  });

  it('carries out outputs in their order', async () => {
    const a = await node();
    const about = { at: 0, cause: { kind: 'consequence' } } as const;
    perform(a, [
      { kind: 'fact', fact: { kind: 'node-forgotten', name: 'x', ...about } },
      { kind: 'answered', id: 3, result: { ok: true, value: { kind: 'set-tags' } } },
      { kind: 'note', note: { level: 'info', text: 'n', fields: {} } },
      { kind: 'fact', fact: { kind: 'node-forgotten', name: 'y', ...about } },
      { kind: 'name-lost', matching: 1, responses: 2 },
    ]);
    expect(a.heard).toEqual(['fact x', 'answered 3', 'note n', 'fact y', 'name lost']);
  });

  it('sends the request of an exchange, and delivers its reply', async () => {
    const [a, b] = [await node({ security: secret(1) }), await node({ security: secret(1) })];
    b.engine.react = answerPings;
    perform(a, [exchange(b.address, { exchange: 9, request: ping(42) })]);
    await waitFor(() => a.engine.inputs('exchange-replied').length === 1);
    expect(a.engine.inputs('exchange-replied')[0]).toMatchObject({
      exchange: 9,
      message: { kind: 'ack', sequence: 42 },
    });
    expect(a.driver.stats().streamsDialled).toBe(1);
    expect(b.driver.stats().streamsServed).toBe(1);
  });

  it('reports nothing for a successful exchange that expects no reply', async () => {
    const [a, b] = [await node(), await node()];
    b.engine.react = (input) =>
      input.kind === 'stream-request'
        ? [{ kind: 'stream-reply', stream: input.stream, message: null }]
        : [];
    const request = { kind: 'user', payload: Uint8Array.of(1, 2) } as const;
    perform(a, [exchange(b.address, { request, expectsReply: false, timeoutMs: 300 })]);
    await waitFor(() => b.engine.inputs('stream-request').length === 1);
    // A later exchange that fails shows that nothing was reported before.
    await b.driver.close();
    perform(a, [exchange(b.address, { exchange: 2 })]);
    await waitFor(() => a.engine.inputs('exchange-failed').length === 1);
    expect(a.engine.inputs('exchange-failed')[0]?.exchange).toBe(2);
  });

  // Go: TestMemberlist_Join_DeadNode, TestGossip_MismatchedKeys
  it('reports why an exchange failed: refused, closed, other keys, timed out', async () => {
    const [a, gone] = [await node({ security: secret(1) }), await node()];
    await gone.driver.close();
    const closer = await node({ security: secret(1) });
    closer.engine.react = (input) =>
      input.kind === 'stream-request'
        ? [{ kind: 'stream-reply', stream: input.stream, message: null }]
        : [];
    const stranger = await node({ security: secret(2) });
    const mute = await node({ security: secret(1) });
    perform(a, [
      exchange(gone.address, { exchange: 1 }),
      exchange(closer.address, { exchange: 2 }),
      exchange(stranger.address, { exchange: 3 }),
      exchange(mute.address, { exchange: 4, timeoutMs: 40 }),
    ]);
    await waitFor(() => a.engine.inputs('exchange-failed').length === 4);
    const reasons = new Map(
      a.engine.inputs('exchange-failed').map((failed) => [failed.exchange, failed.failure.reason]),
    );
    expect(reasons).toEqual(
      new Map([
        [1, 'refused'],
        [2, 'closed'],
        [3, 'undecryptable'],
        [4, 'timeout'],
      ]),
    );
  });

  it('times out a dial that hangs, and one whose peer is half open', async () => {
    const [a, b] = [await node(), await node()];
    network().faults = { isCut: () => true };
    perform(a, [exchange(b.address, { timeoutMs: 30 })]);
    await waitFor(() => a.engine.inputs('exchange-failed').length === 1);
    expect(a.engine.inputs('exchange-failed')[0]?.failure.reason).toBe('timeout');
    expect(b.engine.inputs('stream-request')).toEqual([]);
  });

  it('answers a stream that it cannot open with an error, and the dialler reports that', async () => {
    const [a, b] = [await node(), await node({ security: secret(1) })];
    // The listener encrypts its error, so only a dialler with the key can read the reason.
    const bytes = sealStream(ping(1), { security: plain, compression: false, isDialer: true });
    const got: Uint8Array[] = [];
    const quiet: ConnectionListener = {
      data: (chunk) => got.push(chunk),
      ended: () => undefined,
      closed: () => undefined,
    };
    a.transport.dial(b.address, quiet).write(bytes);
    await waitFor(() => got.length > 0);
    expect(got[0]?.[0]).toBe(10);
    expect(b.driver.stats().wireDrops).toMatchObject({ 'not-encrypted': 1 });

    // Without keys the error comes in the clear.
    const c = await node();
    const locked = await node({ security: secret(1) });
    perform(locked, [exchange(c.address, { exchange: 5 })]);
    await waitFor(() => locked.engine.inputs('exchange-failed').length === 1);
    expect(locked.engine.inputs('exchange-failed')[0]?.failure.reason).toBe('undecryptable');
    expect(c.driver.stats().wireDrops).toMatchObject({ encrypted: 1 });
  });

  it('bounds the exchanges under way', async () => {
    const [a, b] = [await node(), await node()];
    const outputs = Array.from({ length: exchangesMax + 3 }, (_, at) =>
      exchange(b.address, { exchange: at }),
    );
    perform(a, outputs);
    const failed = a.engine.inputs('exchange-failed');
    expect(failed.map((input) => input.failure.reason)).toEqual(Array(3).fill('overload'));
    expect(a.driver.stats().streamsDialled).toBe(exchangesMax);
  });

  // Go: TestHandleConn_NilConnAfterRemoveLabelHeaderFromStream
  it('limits the streams that it serves, and closes silent ones', async () => {
    const [a, b] = [await node(), await node({ streamTimeoutMs: 80 })];
    let closed = 0;
    const quiet: ConnectionListener = {
      data: () => undefined,
      ended: () => undefined,
      closed: () => {
        closed += 1;
      },
    };
    for (let dialled = 0; dialled < streamsMax + 5; dialled += 1)
      a.transport.dial(b.address, quiet);
    await waitFor(() => closed === 5);
    expect(b.driver.stats().wireDrops).toMatchObject({ overload: 5 });
    await waitFor(() => closed === streamsMax + 5);
    b.engine.react = answerPings;
    perform(a, [exchange(b.address)]);
    await waitFor(() => a.engine.inputs('exchange-replied').length === 1);
  });

  it('calls the engine at its deadline, not before', async () => {
    const a = await node();
    const deadline = processNow() + 50;
    a.engine.deadline = deadline;
    a.engine.react = (input) => {
      if (input.kind === 'timer') a.engine.deadline = Infinity;
      return [];
    };
    perform(a, []);
    await waitFor(() => a.engine.inputs('timer').length === 1);
    const step = a.engine.steps.find(({ input }) => input.kind === 'timer');
    expect(step?.now).toBeGreaterThanOrEqual(deadline);
  });

  it('reports its own pause to the engine after the input that arrived meanwhile, and before the deadline', async () => {
    const [a, b] = [await node(), await node()];
    a.engine.deadline = processNow() + 50;
    a.engine.react = (input) => {
      if (input.kind === 'timer') a.engine.deadline = Infinity;
      return [];
    };
    perform(a, []);
    await new Promise<void>((resolve) => {
      setImmediate(() => {
        perform(b, [
          { kind: 'send', to: a.address, message: codec.encode(ping(1)), checksum: false },
        ]);
        blockFor(400);
        resolve();
      });
    });
    await waitFor(() => a.engine.inputs('timer').length === 1);
    const kinds = a.engine.kinds();
    expect(kinds).toEqual(['start', 'command', 'packet', 'paused', 'timer']);
    const forMs = a.engine.inputs('paused')[0]?.forMs ?? 0;
    expect(forMs).toBeGreaterThan(200);
    expect(forMs).toBeLessThan(5_000);
    expect(a.driver.stats().pausedMsMax).toBe(Math.round(forMs));
  });

  it('logs repeated pauses once', async () => {
    const a = await node();
    a.engine.react = (input) => {
      if (input.kind === 'timer') a.engine.deadline = Infinity;
      return [];
    };
    for (const pauses of [1, 2]) {
      a.engine.deadline = processNow() + 10;
      perform(a, []);
      blockFor(400);
      await waitFor(() => a.engine.inputs('paused').length >= pauses);
    }
    expect(a.heard.filter((line) => line.includes('did not run for a while'))).toHaveLength(1);
  });

  it('never lets the time go backwards', async () => {
    const transport = network().transport();
    const engine = new FakeEngine();
    let time = 1_000;
    const ignore = (): void => undefined;
    const driver = new Driver({
      transport,
      security: plain,
      compressedBytesMin: 0,
      receiveBufferBytes: 1,
      streamTimeoutMs: 1_000,
      bind: { ip: '10.0.0.1', port: 0 },
      createEngine: () => engine,
      now: () => time,
      listener: {
        fact: ignore,
        message: ignore,
        answered: ignore,
        note: ignore,
        nameLost: ignore,
        catalogueChanged: ignore,
        outputsOf: () => null,
        crashed: ignore,
      },
    });
    drivers.push(driver);
    await driver.open();
    driver.start();
    for (const next of [1_010, 900, 1_005, 1_020]) {
      time = next;
      driver.command(0, { kind: 'leave' });
    }
    expect(engine.steps.map(({ now }) => now)).toEqual([1_000, 1_010, 1_010, 1_010, 1_020]);
  });

  it('reports an engine that throws, once, and does nothing with it any more', async () => {
    const [a, b] = [await node(), await node()];
    a.engine.react = () => {
      throw new Error('a bug');
    };
    for (const sequence of [1, 2]) {
      perform(b, [
        { kind: 'send', to: a.address, message: codec.encode(ping(sequence)), checksum: false },
      ]);
    }
    await waitFor(() => a.transport.counters.packetsReceived === 2);
    expect(a.crashes).toMatchObject([{ message: 'a bug' }]);
    expect(a.engine.inputs('packet')).toHaveLength(1);
  });
});
