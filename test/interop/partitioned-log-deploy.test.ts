/** examples/partitioned-log.mjs, unchanged, as real processes that a deploy restarts in turn under load. */
// @module-tag long
// @module-tag heavy

import { join } from 'node:path';

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { request } from 'undici';
import { expect, it } from 'vitest';

import { CheckedLoad, installLog, logSource } from '../support/example-logs/partitioned-log.ts';
import { freePort } from '../support/machine/ports.ts';
import { removeFolder } from '../support/machine/temporary-folder.ts';
import { Child } from '../support/processes/child.ts';
import { waitFor } from '../support/results/wait-for.ts';

const ip = '127.0.0.1';

/** A server as its deploy sees it: a process that gets signals, and a probe. */
class Server implements AsyncDisposable {
  readonly #folder: string;
  readonly #env: Readonly<Record<string, string>>;
  #child: Child;

  static async start(NAME: string, folder: string, SEEDS: string): Promise<Server> {
    const [BIND, PORT] = [`${ip}:${await freePort(ip)}`, `${await freePort(ip)}`];
    return new Server(folder, { NAME, SEEDS, BIND, PORT, DATA: join(folder, NAME) });
  }

  constructor(folder: string, env: Readonly<Record<string, string>>) {
    this.#folder = folder;
    this.#env = env;
    this.#child = this.#spawn();
  }

  async ready(): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      const url = `http://${ip}:${this.#env['PORT']}/ready`;
      const { statusCode, body } = await request(url, { reset: true });
      expect(statusCode, `${await body.text()}${this.#child.text()}`).toBe(200);
      return true;
    };
    await waitFor(isReady, { describe: `${this.#env['NAME']} is ready`, deadlineMs: 120_000 });
  }

  /** Returns the process that has ended. */
  async restart(): Promise<Child> {
    const old = this.#child;
    old.signal('SIGTERM');
    await old.ended;
    this.#child = this.#spawn();
    return old;
  }

  get output(): string {
    return this.#child.text();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.kill();
  }

  #spawn(): Child {
    const args = [join(this.#folder, 'log.mjs')];
    return new Child({ command: process.execPath, args, env: this.#env });
  }
}

it('four servers restart in turn, gated by /ready: no request fails, and no stop runs out of time', async () => {
  await using node = await createNode({ name: 'user', bind: `${ip}:0`, label: 'log' });
  const registry = await createRegistry(node);
  await using resources = new AsyncDisposableStack();
  const folder = resources.adopt(installLog(logSource), removeFolder);
  const servers: Server[] = [];
  for (const name of ['a', 'b', 'c', 'd'])
    servers.push(resources.use(await Server.start(name, folder, formatAddress(node.address))));
  await Promise.all(servers.map((server) => server.ready()));

  await using load = new CheckedLoad(registry, 4);
  await load.more(200);
  for (const server of servers) {
    const stopped = await server.restart();
    expect(stopped.ending, stopped.text()).toBe('exit code 0');
    expect(stopped.text()).not.toMatch(/time for stopping is over|stopping with/);
    await server.ready();
  }
  await load.more(200);

  const { confirmed, found } = await load.end();
  expect(found).toEqual(confirmed);
  for (const { output } of servers) expect(output).not.toContain('wait for their data');
}, 480_000);
