/** When a node keeps its process alive, and when the process may exit. */
// @module-tag long

import { existsSync } from 'node:fs';

import { describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { runtimes } from '../../support/nodes/embedded.ts';

describe.each(runtimes)('a program with the %s runtime', (runtime) => {
  it('ends by itself once its node is disposed of', async () => {
    const output = await run(`
      const node = await createNode(options);
      console.log(node.state);
      await node[Symbol.asyncDispose]();
      console.log('disposed');
    `);
    expect(output).toEqual(['alive', 'disposed', 'exit 0']);
  });

  it('ends by itself with a node that is unreferenced, but not before its command is done', async () => {
    const output = await run(`
      const node = await createNode(options);
      node.unref();
      await node.setTags({ a: '1' });
      console.log(node.local.tags.get('a'));
    `);
    expect(output).toEqual(['1', 'exit 0']);
  });

  it('lives as long as its node is referenced', async () => {
    await using child = program(`
      const node = await createNode(options);
      process.on('SIGUSR2', () => node.unref());
      console.log('up');
    `);
    await waitFor(() => child.lines.includes('up'), { describe: 'the program is up' });
    expect(child.hasEnded).toBe(false);
    child.signal('SIGUSR2');
    await waitFor(() => child.hasEnded, { describe: 'the program has ended' });
    expect(child.process.exitCode).toBe(0);
  });

  // Go: TestSerf_ReapHandler_Shutdown, TestMemberList_CreateShutdown
  it('ends by itself once its node is shut down', async () => {
    const output = await run(`
      const node = await createNode(options);
      await node.shutdown();
      console.log(JSON.stringify(await node.closed));
    `);
    expect(output).toEqual(['{"kind":"shutdown","hasLeft":false}', 'exit 0']);
  });

  it.skipIf(!existsSync('/dev/full'))(
    'keeps running when a full disk refuses its warnings',
    async () => {
      const output = await run(
        `
      // More than any kernel grants, of which there is a warning.
      const node = await createNode({ ...options, receiveBufferBytes: 2 ** 30 });
      await node.setTags({ a: '1' });
      console.log(node.state);
      await node.shutdown();
    `,
        ['sh', '-c', 'exec "$@" 2>/dev/full', 'sh'],
      );
      expect(output).toEqual(['alive', 'exit 0']);
    },
  );

  function program(body: string, prefix: readonly string[] = []): Child {
    const options = JSON.stringify({ name: 'a', bind: '127.0.0.1:0', profile: 'local', runtime });
    const text = `import { createNode } from 'folkmoot';\nconst options = ${options};\n${body}`;
    return new Child({
      prefix,
      command: process.execPath,
      args: ['--input-type=module', '--eval', text],
    });
  }

  async function run(body: string, prefix?: readonly string[]): Promise<readonly string[]> {
    await using child = program(body, prefix);
    await waitFor(() => child.hasEnded, { describe: 'the program has ended' });
    return [...child.lines, `exit ${child.process.exitCode}`];
  }
});
