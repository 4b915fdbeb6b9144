/** What `stopOnSignals` does when its node has lost its name, or a hand-over has failed. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';

/** Runs a program in which `await loseName()` makes `node` fail. */
async function run(program: string): Promise<{ code: number | null; lines: readonly string[] }> {
  const prelude = `
    import { createServer } from 'node:http';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { createNode, formatAddress, stopOnSignals } from 'folkmoot';
    import { createRegistry, dualRegistry } from 'folkmoot/registry';
    const start = (name) =>
      createNode({ name, bind: '127.0.0.1:0', runtime: 'inline', profile: 'local', logger: false });
    const node = await start('web');
    const cleanUp = () => console.log('cleaned');
    async function loseName() {
      const others = [await start('web'), await start('a'), await start('b')];
      for (const other of others.slice(1)) await other.join([formatAddress(others[0].address)]);
      await others[2].join([formatAddress(node.address)]).catch(() => undefined);
      console.log((await node.closed).kind);
      void Promise.all(others.map((other) => other.shutdown()));
    }`;
  const args = ['--input-type=module', '--eval', prelude + program];
  await using child = new Child({ command: process.execPath, args });
  await child.ended;
  return { code: child.process.exitCode, lines: child.text().trim().split('\n') };
}

describe.concurrent('a process whose node has failed', { timeout: 120_000 }, () => {
  it.each(['node', 'registry'])(
    'drains its server, cleans up and exits with 1, if stopOnSignals has the %s',
    async (target) => {
      const { code, lines } = await run(`
        const registry = await createRegistry(node);
        await registry.serve('web', createServer().listen(0, '127.0.0.1'), { handOver: () => console.log('handed over') });
        stopOnSignals(${target}, { cleanUp });
        await loseName();`);
      expect([code, ...lines.slice(-2)]).toEqual([1, 'handed over', 'cleaned']);
      expect(lines.join()).toContain('ERR_NAME_CONFLICT');
    },
  );

  it('cleans up and exits with 1 although nothing else keeps it running', async () => {
    const { code, lines } = await run('stopOnSignals(node, { cleanUp }); await loseName();');
    expect([code, lines.at(-1)]).toEqual([1, 'cleaned']);
  });

  it('stops its other nodes too', async () => {
    const { code, lines } = await run(`
      const second = await start('second');
      stopOnSignals(node);
      stopOnSignals(second, { cleanUp: () => console.log(second.state) });
      await loseName();`);
    expect([code, lines.at(-1)]).toEqual([1, 'shutdown']);
  });

  it.each([
    ['replaces the node', 'stopOnSignals(node, { cleanUp })', "stopOnSignals(await start('new'))"],
    ['removes the handlers afterwards', 'stopOnSignals(node, { cleanUp })', 'undo()'],
    ['has removed the handlers', 'stopOnSignals(node, { cleanUp }); undo()', ''],
    ['has exit: false', 'stopOnSignals(node, { cleanUp, exit: false })', ''],
    [
      'has a second backend',
      `stopOnSignals(dualRegistry({
        read: await createRegistry(node), shadow: await createRegistry(await start('other')),
      }), { cleanUp })`,
      '',
    ],
  ])('keeps running if it %s', async (_, before, after) => {
    // Timers fire in the order of their deadlines, so the last line runs after that of `stopOnSignals`.
    const result = await run(`
      const undo = ${before};
      await loseName();
      ${after};
      await sleep(5_100);
      process.exit();`);
    expect(result).toEqual({ code: 0, lines: ['failed'] });
  });
});

it('a process exits with 1 after a signal if its handOver throws', async () => {
  const { code, lines } = await run(`
    const handOver = () => Promise.reject(new Error('the peer refuses'));
    await (await createRegistry(node)).serve('log', createServer().listen(0, '127.0.0.1'), { handOver });
    stopOnSignals(node);
    process.kill(process.pid, 'SIGTERM');`);
  expect(code).toBe(1);
  expect(lines.join()).toContain('The handOver of log has failed');
  expect(lines.join()).toContain('[cause]: Error: the peer refuses');
});
