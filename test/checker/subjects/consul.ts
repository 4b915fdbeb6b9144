/** Consul under the checker: a server with a disk, and a token with no more rights than the manual asks for. */

import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

import { consulPeer, ConsulServer, consulToken } from '../../support/servers/consul-server.ts';
import { consulFixture } from '../../support/servers/server-fixtures.ts';
import type { StoreFixture } from '../../support/servers/server-fixtures.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { Repair, Subject } from '../subject.ts';
import { serverFaults, serverShape, ServerFixture } from './on-server.ts';
import type { Operated } from './on-server.ts';

const newToken = () => ({
  AccessorID: randomUUID(),
  SecretID: randomUUID(),
  Policies: [{ Name: 'services' }],
});

const rules = (services: 'read' | 'write'): string =>
  `service_prefix "" { policy = "${services}" } node_prefix "" { policy = "read" }`;

const settings = 'disable_update_check = true performance { raft_multiplier = 1 }';

class OperatedConsul implements Operated {
  readonly dataFolder: string;
  readonly #consul: ConsulServer;
  #token = newToken();
  #opened = 0;

  private constructor(consul: ConsulServer, dataFolder: string) {
    this.#consul = consul;
    this.dataFolder = dataFolder;
  }

  static async open(): Promise<OperatedConsul> {
    const folder = makeFolder();
    const flags = [
      '-dev=false',
      '-server',
      '-bootstrap',
      `-data-dir=${folder}`,
      `-hcl=${settings}`,
    ];
    const consul = new OperatedConsul(await ConsulServer.start({ flags }), folder);
    await consul.#addUser();
    return consul;
  }

  get child() {
    return this.#consul.child;
  }

  store(): Promise<StoreFixture> {
    return consulFixture(this.#consul);
  }

  access(ports: readonly number[]): object {
    // In turn, registries watch each service by itself, and all in one query.
    const connectionsMax = this.#opened++ % 2 === 0 ? 1 : 8;
    return {
      connectionsMax,
      url: ports.map((port) => `http://127.0.0.1:${port}`),
      token: () => this.#token.SecretID,
    };
  }

  /** The old token stays valid for one TTL, as the manual asks. */
  async renewCredentials(): Promise<void> {
    const [old, token] = [this.#token, newToken()];
    await this.#administer(() => this.#consul.put('acl/token', token));
    this.#token = token;
    await pause(serverShape.ttlMs);
    await this.#deleteToken(old.AccessorID);
  }

  async start({ keepData }: { readonly keepData: boolean }): Promise<void> {
    if (!keepData) await removeFolder(this.dataFolder);
    await this.#consul.start();
    // A backup may be older than the token. Consul refuses a token that it has.
    await (keepData ? this.#consul.put('acl/token', this.#token) : this.#addUser());
  }

  async deleteEntry(owner: string, id: string): Promise<void> {
    await this.#consul.put(`agent/service/deregister/${encodeURIComponent(`${owner}/${id}`)}`);
  }

  async portsForOthers(): Promise<readonly number[]> {
    const names = Object.keys((await this.#consul.get('catalog/services')) as object);
    const lists = await Promise.all(
      names
        .filter((name) => name !== 'consul')
        .map((name) => this.#consul.get(`health/service/${name}?passing`)),
    );
    return (lists.flat() as { Service: { Port: number } }[]).map(({ Service }) => Service.Port);
  }

  /** Consul deletes a token that expires. The operator makes the same one again. */
  async expireToken(): Promise<Repair> {
    await this.#deleteToken(this.#token.AccessorID);
    return () => this.#administer(() => this.#consul.put('acl/token', this.#token));
  }

  async #deleteToken(id: string): Promise<void> {
    const request = { method: 'DELETE', headers: { 'X-Consul-Token': consulToken } };
    await this.#administer(
      async () => (await fetch(`${this.#consul.url}/v1/acl/token/${id}`, request)).status,
    );
  }

  /** Lets the token read, but no longer write. */
  async narrowPolicy(): Promise<Repair> {
    const set = (Rules: string) =>
      this.#administer(async () => {
        const { ID } = (await this.#consul.get('acl/policy/name/services')) as { ID: string };
        return this.#consul.put(`acl/policy/${ID}`, { Name: 'services', Rules });
      });
    await set(rules('read'));
    return () => set(rules('write'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#consul[Symbol.asyncDispose]();
    await removeFolder(this.dataFolder);
  }

  async #addUser(): Promise<void> {
    await this.#administer(() =>
      this.#consul.put('acl/policy', { Name: 'services', Rules: rules('write') }),
    );
    await this.#administer(() => this.#consul.put('acl/token', this.#token));
  }

  async #administer(request: () => Promise<number>): Promise<void> {
    await waitFor(async () => (await request()) === 200, {
      describe: `Consul takes ${String(request)}`,
    });
  }
}

export const consul: Subject<ServerFixture<OperatedConsul>> = {
  ...serverShape,
  // An agent whose write to the catalog was refused tries again only at its next anti-entropy, within two minutes.
  settleMsMax: 135_000,
  missing:
    consulPeer?.status === 'ready' ? undefined : (consulPeer?.reason ?? 'Consul is not set up'),
  faults: {
    ...serverFaults,
    'rate-limit': { lasts: true, strike: (fixture) => fixture.limitRate({ isTls: false }) },
    'expire-token': { lasts: true, strike: ({ server }) => server.expireToken() },
    'change-users': {
      lasts: true,
      strike: (fixture) => fixture.refuseOwners(() => fixture.server.narrowPolicy()),
    },
  },
  open: async (witness) => ServerFixture.open(await OperatedConsul.open(), witness),
};
