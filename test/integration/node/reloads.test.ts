/** A development server creates and stops many nodes in one process. The stopped ones must not add up. */
// @module-tag long

import { expect, it } from 'vitest';

import { HostProject } from '../support/host-project.ts';

function run(program: string): string {
  const prelude = `
    import { createServer } from 'node:http';
    import { setImmediate as nextTurn } from 'node:timers/promises';
    import { createNode, leaveOnExit, stopOnSignals } from 'folkmoot';
    import { registerMetrics } from 'folkmoot/metrics';
    import { createRegistry } from 'folkmoot/registry';
    import { register } from '@prometheus-io/client';
    const create = () => createNode({ bind: '127.0.0.1:0', logger: false });
    const nodes = [];
    async function load(use) {
      const node = await create();
      nodes.push(new WeakRef(node));
      await use(node);
      await node.stop();
    }
    async function collect() {
      for (let round = 0; round < 3; round += 1) await nextTurn().then(() => gc());
    }
    function terminate() {
      setInterval(() => undefined, 1000);
      process.kill(process.pid, 'SIGTERM');
    }`;
  using project = new HostProject({ 'app.mjs': prelude + program }, [
    'folkmoot',
    '@prometheus-io/client',
  ]);
  return project.node(['--expose-gc', 'app.mjs']).trim();
}

it.each([
  'stopOnSignals(node)',
  'stopOnSignals(await createRegistry(node))',
  'leaveOnExit(node)',
  'registerMetrics(node, register)',
])('a reload with %s frees the earlier node, and adds no listener', (call) => {
  const output = run(`
    const listeners = () => process.eventNames().flatMap((name) => process.listeners(name)).length;
    await load(async (node) => ${call});
    const before = listeners();
    await load(async (node) => ${call});
    await collect();
    console.log(nodes[0].deref() ? 'kept' : 'freed', listeners() - before);`);
  expect(output).toBe('freed 0');
});

it('stopOnSignals forgets the call for a freed node when the next call comes', () => {
  const output = run(`
    await load(stopOnSignals);
    await collect();
    stopOnSignals({ stop: async () => undefined })();
    console.log(process.listenerCount('SIGTERM'));`);
  expect(output).toBe('0');
});

it('SIGTERM still runs the cleanUp of a freed node, and exits with 0', () => {
  const output = run(`
    const cleanUp = () => console.log('cleaned');
    await load((node) => stopOnSignals(node, { cleanUp }));
    await collect();
    stopOnSignals({ stop: async () => console.log(nodes[0].deref() ? 'kept' : 'freed') });
    await collect();
    terminate();`);
  expect(output).toBe('freed\ncleaned');
});

it('twelve stops share one listener for uncaught errors, until the last has ended', () => {
  const output = run(`
    const count = () => console.log(process.listenerCount('uncaughtException'));
    for (let at = 0; at < 11; at += 1) stopOnSignals({ stop: async () => undefined }, { exit: false });
    const stop = async () => {
      count();
      await collect().then(count);
      void collect().then(count).then(() => process.exit());
    };
    stopOnSignals({ stop }, { exit: false });
    terminate();`);
  expect(output).toBe('1\n1\n0');
});

it('stopOnSignals listens again after a signal, if the program has removed all listeners', () => {
  const output = run(`
    for (const round of [1, 2, 3]) {
      await new Promise((cleanUp) => {
        stopOnSignals({ stop: async () => console.log(round) }, { exit: false, cleanUp });
        terminate();
      });
      process.removeAllListeners('SIGTERM').removeAllListeners('SIGINT');
    }
    process.exit();`);
  expect(output).toBe('1\n2\n3');
});

it('a call of stopOnSignals after a signal does not take its echo for a second signal', () => {
  const output = run(`
    stopOnSignals({ stop: async () => console.log('stopped') }, { exit: false });
    // The echo comes at the same instant, however slow the machine is.
    performance.now = () => 0;
    process.emit('SIGTERM', 'SIGTERM');
    stopOnSignals({ stop: async () => undefined }, { exit: false });
    process.emit('SIGTERM', 'SIGTERM');`);
  expect(output).toBe('stopped');
});

it('SIGTERM still closes the server of a node that was shut down', () => {
  const output = run(`
    const server = createServer().listen(0, '127.0.0.1').on('close', () => console.log('closed'));
    await create().then(async (node) => {
      stopOnSignals(node);
      await (await createRegistry(node)).serve('web', server);
      await node.shutdown();
    });
    await collect();
    terminate();`);
  expect(output).toBe('closed');
});

it('registerMetrics does not replace the metrics of a running node', () => {
  const output = run(`
    registerMetrics(await create(), register);
    await load((node) => registerMetrics(node, register)).catch(({ message }) => console.log(message));
    process.exit();`);
  expect(output).toContain('already been registered');
});
