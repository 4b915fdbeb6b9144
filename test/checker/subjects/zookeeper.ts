/** ZooKeeper under the checker. It has no tokens: what expires there is a session, after each long fault. */

import { zooKeeperFixture } from '../../support/servers/server-fixtures.ts';
import type { StoreFixture } from '../../support/servers/server-fixtures.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { hasZooKeeper, ZooKeeperServer } from '../../support/servers/zookeeper-server.ts';
import type { Repair, Subject } from '../subject.ts';
import { serverFaults, serverShape, ServerFixture } from './on-server.ts';
import type { Operated } from './on-server.ts';
import { passwords, permissions, ZooKeeperShell } from './zookeeper-shell.ts';

const curator = '/folkmoot/curator';
const roots = ['/folkmoot/services', curator];

class OperatedZooKeeper implements Operated {
  readonly #server: ZooKeeperServer;
  #deletions = 0;
  #renewals = 0;

  constructor(server: ZooKeeperServer) {
    this.#server = server;
  }

  get child() {
    return this.#server.child;
  }

  get dataFolder(): string {
    return this.#server.dataFolder;
  }

  store(): Promise<StoreFixture> {
    return zooKeeperFixture(this.#server);
  }

  access(ports: readonly number[]): object {
    return {
      servers: ports.map((port) => `127.0.0.1:${port}`),
      password: () => passwords[this.#renewals % 2],
      previousPassword: passwords[(this.#renewals - 1) % 2],
    };
  }

  renewCredentials(): void {
    this.#renewals += 1;
  }

  async fill(): Promise<Repair> {
    await this.#inShell((shell) => shell.setQuota('/folkmoot'));
    return () => this.#inShell((shell) => shell.deleteQuota('/folkmoot'));
  }

  start(options: { readonly keepData: boolean }): Promise<void> {
    return this.#server.start(options);
  }

  /** Deletes one of the two nodes of an instance, in turn. */
  async deleteEntry(owner: string, id: string): Promise<void> {
    await this.#inShell(async (shell) => {
      const paths = await below(shell, await below(shell, roots));
      const own = paths.filter((path) => path.endsWith(`/${owner},${id}`));
      const path = own[this.#deletions++ % 2] ?? own[0];
      if (path !== undefined) await shell.delete(path);
    });
  }

  async portsForOthers(): Promise<readonly number[]> {
    const paths = await this.#inShell(async (shell) => below(shell, await shell.list(curator)));
    return paths.map((path) => Number(path.split('at-')[1]));
  }

  /** Lets the registries' user neither create nor delete instances. */
  async narrowPermissions(): Promise<Repair> {
    await this.#permit(permissions.read | permissions.admin);
    return () => this.#permit(permissions.all);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server[Symbol.asyncDispose]();
  }

  async #permit(own: number): Promise<void> {
    await this.#inShell(async (shell) => {
      for (const service of await below(shell, roots)) await shell.permit(service, own);
    });
  }

  /** A server that has just started listens before it opens sessions. */
  async #inShell<T>(use: (shell: ZooKeeperShell) => Promise<T>): Promise<T> {
    await using shell = await waitFor(() => ZooKeeperShell.open(this.#server.port), {
      deadlineMs: 60_000,
    });
    return await use(shell);
  }
}

async function below(shell: ZooKeeperShell, paths: readonly string[]): Promise<readonly string[]> {
  const children: string[] = [];
  for (const path of paths) children.push(...(await shell.list(path)));
  return children;
}

export const zookeeper: Subject<ServerFixture<OperatedZooKeeper>> = {
  ...serverShape,
  missing: hasZooKeeper ? undefined : 'ZooKeeper is not installed',
  faults: {
    ...serverFaults,
    'rate-limit': { lasts: true, strike: (fixture) => fixture.throttle() },
    fill: { lasts: true, strike: ({ server }) => server.fill() },
    'change-users': { lasts: true, strike: ({ server }) => server.narrowPermissions() },
  },
  open: async (witness) =>
    ServerFixture.open(new OperatedZooKeeper(await ZooKeeperServer.start()), witness),
};
