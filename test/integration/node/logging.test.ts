/** A blocked, closed or throwing logger never harms the program that embeds the node. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';

import { describe, expect, it, onTestFinished } from 'vitest';

/** In the program, `warn()` makes the node log one warning. */
function start(body: string, logger = 'undefined') {
  const program = `
    import { createNode } from 'folkmoot';
    const thread = new Promise((resolve) => process.once('worker', resolve));
    const node = await createNode({ bind: '127.0.0.1:0', logger: ${logger} });
    let count = 0;
    const { log } = node[Symbol.for('folkmoot.internals ' + import.meta.resolve('folkmoot').split('/dist/')[0])];
    const warn = () => log.warn({}, 'line' + ++count);
    ${body}
    console.log(node.state);
    await node.shutdown();`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program]);
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

describe('the default logger', () => {
  it('does not wait for a full pipe, and delivers its line later', async () => {
    const child = start(`
      console.error('x'.repeat(4_000_000));
      for (let line = 0; line < 300; line++) warn();`);
    expect(String(await once(child.stdout, 'data'))).toBe('alive\n');
    expect(await text(child.stderr)).toMatch(/x\n\{"level":40,.*line1\b/);
  });

  it('survives a closed pipe', async () => {
    const child = start(
      'for (const _ of [1, 2, 3]) await new Promise((turned) => setImmediate(turned, warn()));',
    );
    child.stderr.destroy();
    expect(await Promise.all([text(child.stdout), once(child, 'exit')])).toEqual([
      'alive\n',
      [0, null],
    ]);
  });

  it('gets its last lines out before an exit', async () => {
    const child = start('warn(); warn(); process.exit(1);');
    expect(await text(child.stderr)).toMatch(/line1.*\n.*line2/);
  });
});

it('a logger that throws does not stop the restart of the engine, and loses no warning', async () => {
  const child = start(
    `const restarting = new Promise((resolve) => node.state$.subscribe((state) => state === 'restarting' && resolve()));
    await (await thread).terminate();
    await restarting;
    warn();
    await node.setTags({});`,
    "Object.fromEntries(['debug', 'info', 'warn', 'error'].map((level) => [level, () => { throw new Error('closed'); }]))",
  );
  const [out, log] = await Promise.all([text(child.stdout), text(child.stderr)]);
  expect(out).toBe('alive\n');
  expect(log).toContain('line1');
});
