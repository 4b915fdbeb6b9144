/** `stopOnSignals` runs `cleanUp` whatever else happens, and ends the process within its timeout. */

import { describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { startMuteServer } from '../../support/network/mute-server.ts';

/** Runs a program that calls `signal()` when it wants to be stopped. */
async function run(program: string): Promise<{ code: number | null; output: string }> {
  const prelude = `
    import { createNode, stopOnSignals } from 'folkmoot';
    import { createRegistry } from 'folkmoot/registry';
    const options = { name: 'a', bind: '127.0.0.1:0', runtime: 'inline', logger: false };
    const cleanUp = () => new Promise(setImmediate).then(() => console.log('cleaned'));
    const never = () => new Promise(() => undefined);
    const signal = () => process.kill(process.pid, 'SIGTERM');
    setInterval(() => undefined, 1000);`;
  const args = ['--input-type=module', '--eval', prelude + program];
  await using child = new Child({ command: process.execPath, args });
  await child.ended;
  return { code: child.process.exitCode, output: child.text().trim() };
}

describe.concurrent('a process that gets SIGTERM', () => {
  it.each(['node.ready()', "(await createRegistry(node)).waitFor('db')"])(
    'cleans up and exits with 0 while it still awaits %s',
    async (wait) => {
      await using seed = await startMuteServer();
      const result = await run(`
        const node = await createNode({ ...options, seeds: ['127.0.0.1:${seed.port}'], minMembers: 2 });
        stopOnSignals(node, { cleanUp });
        signal();
        await ${wait};
        console.log('goes on');`);
      expect(result).toEqual({ code: 0, output: 'cleaned' });
    },
  );

  it.each([
    ['fails', "async () => { throw new Error('no way'); }", 'no way'],
    ['does not end', 'never', 'The stop did not finish in time'],
    [
      'meets an uncaught error',
      "() => new Promise((done) => setImmediate(() => { done(); throw new Error('a bug'); }))",
      'a bug',
    ],
  ])('cleans up and exits with 1 if the stop %s', async (_, stop, said) => {
    const { code, output } = await run(`
      stopOnSignals({ stop: ${stop} }, { cleanUp: () => console.log('cleaned'), timeoutMs: 300 });
      signal();`);
    expect(output).toContain(said);
    expect([code, output.split('\n').includes('cleaned')]).toEqual([1, true]);
  });

  it('keeps a part of the timeout for cleanUp, and exits with 1 if that is not enough', async () => {
    const { code, output } = await run(`
      const stop = async ({ timeoutMs }) => console.log('the stop has', timeoutMs);
      stopOnSignals({ stop }, { cleanUp: never, timeoutMs: 500 });
      signal();`);
    expect(output).toContain('the stop has 400');
    expect(output).toContain('cleanUp did not finish in time');
    expect(code).toBe(1);
  });
});
