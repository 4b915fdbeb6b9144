/** A graceful stop sends SIGTERM to a server that listens for it. Each server has its own signals. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';

import { leaveOnExit, stopOnSignals } from '../../../src/index.ts';
import type { FolkmootNode } from '../../../src/index.ts';
import { supervisionDefaults } from '../../../src/options/machine-defaults.ts';
import { Schedule, startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';
import { timelineOf } from '../../support/simulation/timeline-of.ts';

const statusOfN1 = (cluster: TestCluster<unknown>) => cluster.node('n2').members.get('n1')?.status;

// The warning comes only once, so this test stands first.
it('a listener that hangs gets a warning', async () => {
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  using cluster = await startCluster({ nodes: 1 }, () => void process.on('SIGTERM', () => null));
  await cluster.stop('n1');
  expect(warn.mock.calls[0]?.[0]).toContain('has not exited in time after SIGTERM');
});

it.each<[string, (cluster: TestCluster<void>) => Promise<void>]>([
  ['cluster.stop', (cluster) => cluster.stop('n1')],
  ['a schedule', (cluster) => cluster.play(Schedule.parse('2 servers; n1 stops; 8 s pass'))],
])("%s calls only the server's own listener", async (_, stop) => {
  const flushed: string[] = [];
  const flush = async (node: FolkmootNode, signal: string): Promise<void> => {
    await sleep(2_000);
    flushed.push(`${node.name} ${signal} ${node.state}`);
    await node.stop();
    process.exit(0);
  };
  using cluster = await startCluster({ nodes: 2 }, (node) => {
    process.once('SIGTERM', (signal) => void flush(node, signal));
  });
  await stop(cluster);
  expect(flushed).toEqual(['n1 SIGTERM alive']);
  expect([...cluster.apps.keys()]).toEqual(['n2']);
  expect(statusOfN1(cluster)).toBe('left');
});

it('the listeners of a server are not on the real process, and it sees no others', async () => {
  const signals = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;
  const counts = () => signals.map((signal) => process.listenerCount(signal));
  const before = counts();
  using cluster = await startCluster({ nodes: 3 }, () => {
    for (const signal of signals) process.on(signal, counts).on(signal, counts).off(signal, counts);
  });
  expect(counts()).toEqual(before);
  expect(await cluster.call('n1', counts)).toEqual([1, 1, 1]);
  expect(await cluster.call('n1', () => process.listeners('SIGTERM'))).toEqual([counts]);
  expect(await cluster.call('n1', () => process.emit('SIGHUP'))).toBe(true);
});

it('a server that has removed its listener stops its node', async () => {
  using cluster = await startCluster({ nodes: 2 }, () => {
    process.on('SIGTERM', () => expect.unreachable()).removeAllListeners('SIGTERM');
  });
  await cluster.stop('n1');
  expect(statusOfN1(cluster)).toBe('left');
});

it.each([
  [{}, 30_000],
  [{ timeoutMs: 90_000 }, 90_000],
])('with %j, a server that does not exit is ended after %i ms', async (options, ms) => {
  const printed = await timelineOf(async () => {
    using cluster = await startCluster({ nodes: 2 }, () => void process.on('SIGTERM', () => null));
    const start = cluster.now;
    await cluster.stop('n1', options);
    expect(cluster.now - start).toBe(ms);
    await cluster.settle();
    expect(statusOfN1(cluster)).toBe('failed');
  });
  expect(printed).toContain(`== n1 is ended, because it has not exited ${ms} ms after SIGTERM`);
});

it('a listener that raises its signal again ends only its server', async () => {
  using cluster = await startCluster({ nodes: 2 }, () => {
    process.once('SIGTERM', (signal) => process.kill(process.pid, signal));
  });
  await cluster.stop('n1');
  expect([...cluster.apps.keys()]).toEqual(['n2']);
  await cluster.call('n2', () => process.kill(process.pid));
  await cluster.run(1);
  expect(cluster.apps.size).toBe(0);
});

it.each<[string, () => unknown, string]>([
  ['throws', () => JSON.parse('{'), 'JSON'],
  ['exits with 1', () => process.exit(1), 'process.exit(1)'],
  [
    'leaves a watchdog',
    () => setTimeout(() => process.exit(1), 10_000).unref(),
    'so call process.exit(0)',
  ],
  ['sets an exit code', () => (process.exitCode = 3), 'it has set process.exitCode to 3'],
  ['kills its process', () => process.kill(process.pid, 9), 'its own pid and SIGKILL'],
])('a listener that %s fails the run', async (_, listener, text) => {
  using cluster = await startCluster({ nodes: 1 }, () => void process.on('SIGTERM', listener));
  await expect(cluster.stop('n1')).rejects.toThrow(text);
  expect(process.exitCode).toBeUndefined();
});

it('the code 143 fails a run only without SIGTERM', async () => {
  const exit = (): never => process.exit(143);
  using cluster = await startCluster({ nodes: 2 }, () => void process.on('SIGTERM', exit));
  await cluster.stop('n1');
  await expect(cluster.call('n2', exit)).rejects.toThrow('it called process.exit(143)');
});

it('stopOnSignals stops and cleans up one server, and leaves no listener behind', async () => {
  const before = process.listenerCount('uncaughtException');
  const cleaned: string[] = [];
  using cluster = await startCluster({ nodes: 3 }, (node) => {
    stopOnSignals(node, { cleanUp: () => cleaned.push(`${node.name} ${node.state}`) });
  });
  await cluster.stop('n1');
  await cluster.stop('n3');
  expect(cleaned).toEqual(['n1 shutdown', 'n3 shutdown']);
  expect(cluster.now).toBeLessThan(10_000);
  expect(cluster.node('n2').state).toBe('alive');
  expect(statusOfN1(cluster)).toBe('left');
  expect(process.listenerCount('uncaughtException')).toBe(before);
});

it('stopOnSignals fails the run if the node of its server fails', async () => {
  using logged = vi.spyOn(console, 'error').mockReturnValue();
  using cluster = await startCluster({ nodes: 2 }, (node) => void stopOnSignals(node));
  // A node gives up a thread that keeps dying.
  for (let crashes = 0; crashes <= supervisionDefaults.restartsMax; crashes += 1) {
    cluster.crash('n1', { thread: true });
    await cluster.run(3_000);
  }
  await expect(cluster.run(10_000)).rejects.toThrow(/of n1 threw: .*exitCode was 1/);
  expect(logged).toHaveBeenCalledOnce();
  expect([cluster.isRunning('n2'), process.exitCode]).toEqual([true, undefined]);
});

it.each<[string, () => unknown]>([
  ['exits', () => setTimeout(() => process.exit(0), 1_000)],
  ['only ends its work', () => null],
])('with leaveOnExit, the node of a listener that %s leaves', async (_, listener) => {
  const seen: string[] = [];
  using cluster = await startCluster({ nodes: 2 }, (node) => {
    leaveOnExit(node);
    process.on('SIGTERM', listener);
    if (node.name === 'n1') node.member$.subscribe(({ kind }) => seen.push(kind));
  });
  seen.length = 0;
  await cluster.stop('n1');
  expect(statusOfN1(cluster)).toBe('left');
  expect(seen).toEqual([]);
  cluster.restart('n1');
  await cluster.settle();
  expect(statusOfN1(cluster)).toBe('alive');
});

it('a server can restart while its node still leaves, and does not leave after the undo', async () => {
  using cluster = await startCluster({ nodes: 2 }, (node) => leaveOnExit(node));
  const exitSoon = () => void setTimeout(() => process.exit(0), 1);
  await cluster.call('n1', exitSoon);
  await cluster.run(1);
  cluster.restart('n1');
  await cluster.settle();
  await cluster.call('n1', (undo) => undo());
  await cluster.call('n1', exitSoon);
  await cluster.settle();
  expect(statusOfN1(cluster)).toBe('failed');
});

it.each(['SIGUSR2', 'SIGQUIT', 'SIGWINCH'] as const)(
  '%s belongs to the server too',
  async (signal) => {
    const before = process.listenerCount(signal);
    const heard: string[] = [];
    using cluster = await startCluster({ nodes: 2 }, ({ name }) => {
      process.on(signal, () => heard.push(name));
    });
    expect(process.listenerCount(signal)).toBe(before);
    await cluster.call('n2', () => process.kill(process.pid, signal));
    await cluster.run(1);
    expect(heard).toEqual(['n2']);
  },
);

it("a signal that a server raises and does not hear never reaches the test's process", async () => {
  using cluster = await startCluster({ nodes: 1 }, () => undefined);
  const raise = (signal: string) => cluster.call('n1', () => process.kill(process.pid, signal));
  expect(await raise('SIGWINCH')).toBe(true);
  await expect(raise('SIGUSR2')).rejects.toThrow('process.kill with its own pid and SIGUSR2');
});

it('`using` undoes stopOnSignals and leaveOnExit', async () => {
  using cluster = await startCluster({ nodes: 2 }, (node) => {
    using _signals = stopOnSignals(node);
    using _exit = leaveOnExit(node);
    return process.listenerCount('SIGTERM');
  });
  expect(cluster.apps.get('n1')).toBeGreaterThan(0);
  expect(await cluster.call('n1', () => process.listenerCount('SIGTERM'))).toBe(0);
  await cluster.call('n1', () => void setTimeout(() => process.exit(0), 1));
  await cluster.settle();
  expect(statusOfN1(cluster)).toBe('failed');
});
