/** `faults.reset` breaks the connections between running servers, and nothing else. */

import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { describe, expect, it } from 'vitest';

import { gossipPort } from '../../../src/model/addresses/default-ports.ts';
import { Schedule, startCluster } from '../../../src/testing/index.ts';
import type { TestClusterOptions } from '../../../src/testing/index.ts';
import { ignore, rowsOf, timelineOf } from '../../support/simulation/timeline-of.ts';

/** Each server echoes on port 7. `seen` has what the sockets of all servers get. */
async function start(options: Partial<TestClusterOptions> = {}) {
  const seen: string[] = [];
  const watch = (name: string, socket: Socket): Socket =>
    socket
      .on('data', (data) => seen.push(`${name} ${String(data)}`))
      .on('error', ({ code }: NodeJS.ErrnoException) => seen.push(`${name} ${code}`));
  const cluster = await startCluster({ nodes: 3, ...options }, ({ name }) => {
    createServer((socket) => watch(name, socket).on('data', () => socket.write('ok'))).listen(7);
  });
  const dial = async (from: string, to: string) => {
    const { socket } = await cluster.call(from, () => ({ socket: watch(from, connect(7, to)) }));
    await cluster.run(10);
    return (text: string) => cluster.call(from, () => socket.write(text));
  };
  const soon = async (): Promise<string[]> => {
    await cluster.run(1_000);
    return seen.splice(0).toSorted();
  };
  return { cluster, dial, seen, soon };
}

describe.each([
  ['direct connections', {}],
  ['a proxy', { network: { isProxied: true } }],
])('a reset, with %s,', (_, options) => {
  it.each(['n1', 'n2'])('of %s fails both ends, and loses the data on its way', async (name) => {
    const { cluster, dial, soon } = await start(options);
    const send = await dial('n1', 'n2');
    await send('lost');
    await cluster.run(0.125);
    cluster.faults.reset([name]);
    expect(await soon()).toEqual(['n1 ECONNRESET', 'n2 ECONNRESET']);
    await (
      await dial('n1', 'n2')
    )('new');
    expect(await soon()).toEqual(['n1 ok', 'n2 new']);
  });

  it.each([
    ['send', ['n1 ECONNRESET', 'n2 ECONNRESET']],
    ['read', ['n1 ECONNRESET', 'n2 ECONNRESET', 'n2 first']],
  ] as const)('waits for the next %s of its servers, and strikes once', async (after, expected) => {
    const { cluster, dial, soon } = await start(options);
    const [send, other] = [await dial('n1', 'n2'), await dial('n3', 'n2')];
    cluster.faults.reset(['n1'], { after });
    await other('other');
    expect(await soon()).toEqual(['n2 other', 'n3 ok']);
    await send('first');
    expect(await soon()).toEqual(expected);
    await (
      await dial('n1', 'n2')
    )('second');
    expect(await soon()).toEqual(['n1 ok', 'n2 second']);
  });

  it('waits for the read of an answer too', async () => {
    const { cluster, dial, seen, soon } = await start(options);
    const send = await dial('n1', 'n2');
    await send('ask');
    await cluster.until(() => seen.includes('n2 ask'));
    cluster.faults.reset(['n1'], { after: 'read' });
    expect(await soon()).toEqual(['n1 ECONNRESET', 'n1 ok', 'n2 ECONNRESET', 'n2 ask']);
  });

  it('lets a paused server read what has reached its machine', async () => {
    const { cluster, dial, soon } = await start(options);
    const send = await dial('n1', 'n2');
    cluster.faults.pause('n2', 1_500);
    await send('early');
    await cluster.run(10);
    cluster.faults.reset(['n2']);
    expect(await soon()).toEqual(['n1 ECONNRESET']);
    // A message of the broken connection does not use this reset up.
    cluster.faults.reset(['n2'], { after: 'read' });
    expect(await soon()).toEqual(['n2 ECONNRESET', 'n2 early']);
    await (
      await dial('n1', 'n2')
    )('next');
    expect(await soon()).toContain('n1 ECONNRESET');
  });

  it('loses the data on its way to a paused server', async () => {
    const { cluster, dial, soon } = await start(options);
    const send = await dial('n1', 'n2');
    cluster.faults.pause('n2', 500);
    await send('lost');
    await cluster.run(0.125);
    cluster.faults.reset(['n2']);
    expect(await soon()).toEqual(['n1 ECONNRESET', 'n2 ECONNRESET']);
  });

  it('loses the data that a cut holds up', async () => {
    const { cluster, dial, soon } = await start(options);
    const send = await dial('n1', 'n2');
    cluster.faults.isolate(['n2']);
    await send('held');
    await cluster.run(10);
    cluster.faults.reset(['n1']);
    cluster.faults.heal();
    expect(await soon()).toEqual(['n1 ECONNRESET', 'n2 ECONNRESET']);
  });
});

describe('a reset', () => {
  it('loses the data that a proxy holds while it connects', async () => {
    const delay = { kind: 'uniform', minMs: 50, maxMs: 50 } as const;
    const { cluster, dial, soon } = await start({ network: { isProxied: true, delay } });
    await (
      await dial('n1', 'n2')
    )('held');
    await cluster.run(1);
    cluster.faults.reset(['n1']);
    expect(await soon()).toEqual(['n1 ECONNRESET']);
  });

  it('spares connections within a machine, attempts to connect, and probes of the gossip port', async () => {
    const { cluster, dial, soon } = await start();
    const own = await dial('n1', 'localhost');
    cluster.faults.pause('n3', 500);
    const { probe } = await cluster.call('n1', () => ({ probe: connect(gossipPort, 'n3') }));
    cluster.faults.isolate(['n2']);
    const waiting = await dial('n1', 'n2');
    cluster.faults.reset(['n1', 'n3']);
    cluster.faults.heal();
    await own('own');
    await waiting('late');
    expect(probe.destroyed).toBe(false);
    expect(await soon()).toEqual(['n1 ok', 'n1 ok', 'n1 own', 'n2 late']);
  });

  it('leaves the trace of gossip as it is', async () => {
    const traceOf = async (names: readonly string[]): Promise<readonly string[]> => {
      const { cluster, dial } = await start({ trace: 'full' });
      await dial('n1', 'n2');
      cluster.faults.reset(names);
      await cluster.run(30_000);
      return cluster.traceLines();
    };
    const [calm, withReset] = [await traceOf([]), await traceOf(['n1', 'n2', 'n3'])];
    expect(withReset.filter((line, at) => line !== calm[at])).toEqual([
      expect.stringMatching(/reset +n1,n2,n3$/),
    ]);
  });

  it.each(['before', 'after'])(
    'fails a writer that does not read, and writes %s it',
    async (when) => {
      const errors: unknown[] = [];
      const flood = Buffer.alloc(1024 * 1024);
      const cluster = await startCluster({ nodes: 2 }, () => {
        createServer((socket) => socket.on('error', ignore).end(flood)).listen(7);
      });
      const { socket } = await cluster.call('n1', () => ({
        socket: connect(7, 'n2').on('error', ({ code }: NodeJS.ErrnoException) =>
          errors.push(code),
        ),
      }));
      if (when === 'before')
        await cluster.call('n1', () => [socket.write(flood), socket.write(flood)]);
      await cluster.run(100);
      cluster.faults.reset(['n2']);
      await cluster.run(100);
      if (when === 'after') await cluster.call('n1', () => socket.write('x'));
      await cluster.run(100);
      expect(errors).toEqual(['ECONNRESET']);
    },
  );

  it('does not reach the next connection of the same socket', async () => {
    const { cluster, soon } = await start();
    const { socket } = await cluster.call('n1', () => ({ socket: connect(7, 'n2') }));
    await cluster.run(10);
    cluster.faults.reset(['n1']);
    await cluster.call('n1', () => socket.destroy().connect(7, 'n2', () => socket.write('again')));
    expect(await soon()).toEqual(['n2 ECONNRESET', 'n2 again']);
  });

  it('waits no longer once the cluster settles', async () => {
    const { cluster, dial, soon } = await start();
    const send = await dial('n1', 'n2');
    cluster.faults.reset(['n1'], { after: 'send' });
    await cluster.settle();
    await send('later');
    expect(await soon()).toEqual(['n1 ok', 'n2 later']);
  });

  it('is played during a cut, and is no cut itself', async () => {
    const { cluster, dial, soon } = await start();
    await dial('n1', 'n2');
    await cluster.play(Schedule.parse('3 servers; the connections of n3 are reset'));
    expect(cluster.can({ kind: 'heal' })).toBe(false);
    const text = '3 servers; n3 is cut off from the others; the connections of n1 are reset';
    await cluster.play(Schedule.parse(text));
    expect(await soon()).toEqual(['n1 ECONNRESET', 'n2 ECONNRESET']);
  });

  it.each([
    ['n1', {}, 'Give a list of names'],
    [['n9'], {}, 'Give one of n1, n2, n3'],
    [['n1'], { after: 5 }, 'Give send or read'],
    [['n1'], { afterMs: 5 }, "Did you mean 'after'"],
  ])('refuses %o with %o', async (names, options, remedy) => {
    const { cluster } = await start();
    expect(() => cluster.faults.reset(names as never, options as never)).toThrow(remedy);
  });
});

describe('a reset on a timeline', () => {
  it('has one line, at the moment at which it strikes', async () => {
    const printed = await timelineOf(async () => {
      using cluster = await startCluster({ nodes: 3 }, () => {
        createHttpServer((_, response) => response.end('done')).listen(80);
      });
      await cluster.play(
        Schedule.parse(`3 servers; the connections of n1 and n3 are reset;
          the connections of n3 are reset while a message is on its way;
          the connections of n2 are reset while a message is being handled;
          the connections of n2 are reset while a message is being handled; 1 s pass`),
      );
      await cluster.call('n1', () => fetch('http://n2/pay', { method: 'POST' }).catch(ignore));
    });
    expect(rowsOf(printed)).toEqual([
      '== the connections of n1 and n3 are reset',
      '== the connections of n3 are reset while a message is on its way (but no message comes)',
      expect.stringMatching(
        /POST \/pay {2}=> ECONNRESET .* n2 answered 200 done .* never got that$/,
      ),
      '== the connections of n2 are reset while a message is being handled',
      '== the run ends',
    ]);
  });

  it('has the message that it loses, even if the test ends at once', async () => {
    const printed = await timelineOf(async () => {
      const { cluster, dial } = await start();
      const send = await dial('n1', 'n2');
      cluster.faults.reset(['n1'], { after: 'send' });
      await send('lost');
      await cluster.run(1);
    });
    expect(rowsOf(printed)).toEqual([
      'n1  -> n2:7 #1 lost  => never arrived',
      '== the connections of n1 are reset while a message is on its way',
      'n1  <- n2:7 #1 (the connection has ended: ECONNRESET)',
      'n2  <- n1 #1 (the connection has ended: ECONNRESET)',
      '== the run ends',
    ]);
  });

  it.each([
    ['send', true],
    ['read', false],
  ] as const)(
    'after the %s of the end of a body tells whether it is whole',
    async (after, isBroken) => {
      const printed = await timelineOf(async () => {
        using cluster = await startCluster({ nodes: 2 }, () => {
          createHttpServer((_, response) => {
            response.write('a');
            setTimeout(() => response.end('b'), 50);
          }).listen(80);
        });
        const response = await cluster.call('n1', () => fetch('http://n2/'));
        cluster.faults.reset(['n1'], { after });
        await cluster.call('n1', () => response.text().catch(ignore));
        await cluster.run(1);
      });
      expect(printed).toContain('are reset');
      expect(printed.includes('the body never ended')).toBe(isBroken);
    },
  );
});
