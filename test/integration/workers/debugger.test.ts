/** A node starts under a debugger that attaches only to the main thread, as `node inspect` does. */

import { once } from 'node:events';
import { join } from 'node:path';
import { build } from 'rolldown';
import { afterAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { Child } from '../../support/processes/child.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { HostProject, repository } from '../support/host-project.ts';

const project = new HostProject({
  'app.mjs': `
    import { createNode } from 'folkmoot';
    createNode({ bind: '127.0.0.1:0', logger: false }).then(() => console.log('running!'));`,
  'breakpoint.mjs': `
    import { createNode } from 'folkmoot';
    const [{ setTimeout }, now] = [globalThis, performance.now.bind(performance)];
    // The time limit of the start passes before the main thread can read a message of the engine.
    globalThis.setTimeout = (run, ms, ...args) => {
      if (ms !== 30_000) return setTimeout(run, ms, ...args);
      return setTimeout(() => {
        performance.now = () => now() + 60_000;
        // The real engine has not had that minute, so it gets it now.
        globalThis.setTimeout = (later) => setTimeout(later, 60_000);
        run();
        globalThis.setTimeout = setTimeout;
        console.log('continued');
      });
    };
    console.log((await createNode({ bind: '127.0.0.1:0', logger: false })).state);
    process.exit();`,
});

afterAll(() => project[Symbol.dispose]());

/** Starts Node.js, attaches a debugger, lets the program continue, and waits until its node runs. */
async function expectToRun(args: readonly string[], NODE_OPTIONS = ''): Promise<void> {
  await using child = new Child({ command: process.execPath, args, env: { NODE_OPTIONS } });
  const [url] = await waitFor(() => /ws:\S+/.exec(child.text()));
  const socket = new WebSocket(url).on('error', () => undefined);
  let id = 0;
  const send = (method: string): void => socket.send(JSON.stringify({ id: (id += 1), method }));
  socket.on('message', (message: Buffer) => {
    if (message.includes('"Debugger.paused"')) send('Debugger.resume');
    // Node.js ignores this command if it comes before the wait has begun, and then waits for ever.
    if (message.includes('.waitingForDebugger"')) send('Runtime.runIfWaitingForDebugger');
  });
  await once(socket, 'open');
  send('Debugger.enable');
  send('NodeRuntime.enable');
  await expect.poll(() => child.text(), { timeout: 25_000 }).toContain('running!');
}

describe.each(['--inspect-brk', '--inspect-wait'])('with %s', (name) => {
  const flag = `${name}=127.0.0.1:0`;

  it('a program starts its node', () => expectToRun([flag, project.path('app.mjs')]));

  it('in NODE_OPTIONS, a program starts its node', { tags: 'long' }, () =>
    expectToRun([project.path('app.mjs')], flag),
  );

  it('the agent starts', { tags: 'long' }, () => {
    const main = join(repository, 'dist/agent/main.js');
    return expectToRun([flag, main, 'agent', '-bind=127.0.0.1:0', '-rpc-addr=127.0.0.1:0']);
  });

  it('a bundled program starts its node', { tags: 'long' }, async () => {
    const output = {
      dir: project.path('bundle'),
      entryFileNames: 'app.mjs',
      chunkFileNames: '[name].mjs',
    };
    await build({ input: project.path('app.mjs'), platform: 'node', output, logLevel: 'silent' });
    await expectToRun([flag, project.path('bundle/app.mjs')]);
  });
});

it('a node starts although the main thread stands at a breakpoint for a minute meanwhile', () => {
  expect(project.node(['breakpoint.mjs'])).toBe('continued\nalive\n');
});
