/** Consul under the checker: a server with a disk, and a token with no more rights than the manual asks for. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { consulPeer, ConsulServer, consulToken } from '../../support/consul-server.ts';
import { consulWorld } from '../../support/server-worlds.ts';
import type { ServerWorld } from '../../support/server-worlds.ts';
import { waitFor } from '../../support/wait-for.ts';
import type { Repair, Subject } from '../subject.ts';
import { serverFaults, serverShape, ServerStage } from './on-server.ts';
import type { Operated } from './on-server.ts';

const token = {
  AccessorID: 'acce5505-0000-4000-8000-000000000000',
  SecretID: '5ec4e700-0000-4000-8000-000000000000',
  Policies: [{ Name: 'services' }],
};

const rules = (services: 'read' | 'write'): string =>
  `service_prefix "" { policy = "${services}" } node_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }`;

const settings = 'disable_update_check = true performance { raft_multiplier = 1 }';

class OperatedConsul implements Operated {
  readonly dataFolder: string;
  readonly #consul: ConsulServer;

  private constructor(consul: ConsulServer, dataFolder: string) {
    this.#consul = consul;
    this.dataFolder = dataFolder;
  }

  static async open(): Promise<OperatedConsul> {
    const folder = await mkdtemp(join(tmpdir(), 'folkmoot-consul-'));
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

  world(): Promise<ServerWorld> {
    return consulWorld(this.#consul, token.SecretID);
  }

  async start({ keepData }: { readonly keepData: boolean }): Promise<void> {
    if (!keepData) await rm(this.dataFolder, { recursive: true, force: true });
    await this.#consul.start();
    if (!keepData) await this.#addUser();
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

  /** Consul deletes a token that expires. A program has no other, so the operator makes the same one again. */
  async expireToken(): Promise<Repair> {
    const url = `${this.#consul.url}/v1/acl/token/${token.AccessorID}`;
    const request = { method: 'DELETE', headers: { 'X-Consul-Token': consulToken } };
    await this.#administer(async () => (await fetch(url, request)).status);
    return () => this.#administer(() => this.#consul.put('acl/token', token));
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
    await rm(this.dataFolder, { recursive: true, force: true });
  }

  async #addUser(): Promise<void> {
    await this.#administer(() =>
      this.#consul.put('acl/policy', { Name: 'services', Rules: rules('write') }),
    );
    await this.#administer(() => this.#consul.put('acl/token', token));
  }

  async #administer(request: () => Promise<number>): Promise<void> {
    await waitFor(async () => (await request()) === 200, {
      describe: `Consul takes ${String(request)}`,
    });
  }
}

export const consul: Subject<ServerStage<OperatedConsul>> = {
  ...serverShape,
  // An agent whose write to the catalog was refused tries again only at its next anti-entropy, within two minutes.
  settleMsMax: 135_000,
  missing:
    consulPeer?.status === 'ready' ? undefined : (consulPeer?.reason ?? 'Consul is not set up'),
  faults: {
    ...serverFaults,
    'expire-token': { lasts: true, strike: ({ server }) => server.expireToken() },
    'change-users': {
      lasts: true,
      strike: (stage) => stage.refuseOwners(() => stage.server.narrowPolicy()),
    },
  },
  open: async (witness) => ServerStage.open(await OperatedConsul.open(), witness),
};
