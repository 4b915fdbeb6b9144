/** A caller is busy while a server stops and exits. Afterwards its pool still holds connections to that server. */
// @module-tag long

import { readFile } from 'node:fs/promises';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

import { profiles } from 'folkmoot';
import { RegistryAgent } from 'folkmoot/http';
import { createRegistry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { hasExited } from '../../support/machine/processes.ts';
import { at, embed } from '../../support/nodes/embedded.ts';
import { protocols } from './protocols.ts';

const program = fileURLToPath(new URL('worker-program.mjs', import.meta.url));

/** Blocks the event loop until the process has exited. It stays a zombie, because the loop cannot reap it. */
function blockUntilExit({ process: { pid } }: Child): void {
  const endsAt = performance.now() + 60_000;
  while (!hasExited(pid)) {
    if (performance.now() > endsAt) throw new Error('The server does not exit.');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  }
}

it.each(protocols)(
  'a stop loses no POST of a busy caller ($name)',
  async ({ origin, tls, client }) => {
    await using caller = await embed('caller', { profile: { ...profiles.lan, suspicionMult: 30 } });
    const registry = await createRegistry(caller);
    const start = (name: string): Child => {
      const options = { name, bind: '127.0.0.1:0', seeds: [at(caller)], logger: false };
      return new Child({
        command: process.execPath,
        args: [program, JSON.stringify({ options, tls })],
      });
    };
    await using stopping = start('stopping');
    await using staying = start('staying');
    await registry.waitFor('web', { min: 2 });
    const [dispatcher, agent] = [registryDispatcher(registry, client), new RegistryAgent(registry)];
    const byUndici = async (): Promise<string> =>
      (await dispatcher.request({ origin, path: '/', method: 'POST', body: 'x' })).body.text();
    const byAgent = (): Promise<string> =>
      new Promise((resolve, reject) => {
        const post = request(origin, { method: 'POST', agent }, (answer) => resolve(text(answer)));
        post.on('error', reject).end('x');
      });
    const answeringPids = async (): Promise<Set<number>> => {
      // The agent does not speak HTTP/2.
      const posts = Array.from({ length: 16 }, (_, index) =>
        tls || index % 2 ? byUndici() : byAgent(),
      );
      return new Set((await Promise.all(posts)).map(Number));
    };
    expect(await answeringPids()).toEqual(new Set([stopping.process.pid, staying.process.pid]));

    // The caller blocks in an I/O callback, and sends its requests before the loop polls again.
    await readFile(program);
    stopping.signal('SIGTERM');
    blockUntilExit(stopping);
    expect(await answeringPids()).toEqual(new Set([staying.process.pid]));
    agent.destroy();
    await dispatcher.close();
  },
);
