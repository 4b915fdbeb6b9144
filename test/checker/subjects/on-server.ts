/** What Consul, etcd and ZooKeeper have in common: two owners and a reader on one server, and most faults. */

import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

import type { Registry } from 'folkmoot/registry';

import type { Child } from '../../support/processes/child.ts';
import { everySecond, startHttpGate } from '../../support/network/http-gate.ts';
import { startMuteServer } from '../../support/network/mute-server.ts';
import type { StoreFixture } from '../../support/servers/server-fixtures.ts';
import type { TcpGate } from '../../support/network/tcp-gate.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { View } from '../history.ts';
import { ownerOf, viewOf } from '../program.mjs';
import { instancesOf, pauseChild } from '../subject.ts';
import type { Fault, Repair, Fixture, Witness } from '../subject.ts';

/** A server as its operator handles it. */
export interface Operated extends AsyncDisposable {
  readonly child: Child | undefined;
  readonly dataFolder: string;
  /** A new way to it, which can be cut by itself. */
  store(): Promise<StoreFixture>;
  /** The options with which a registry reaches it at these ports, and always has the current credentials. */
  access(ports: readonly number[]): object;
  /** Replaces the registries' token or password. */
  renewCredentials(): Promise<void> | void;
  /** Starts it again, with what is in its folder, or with nothing but its users. */
  start(options: { readonly keepData: boolean }): Promise<void>;
  /** Deletes an instance by hand: the one of this owner with this id. */
  deleteEntry(owner: string, id: string): Promise<void>;
  /** The ports of the instances that programs without Folkmoot find. */
  portsForOthers(): Promise<readonly number[]>;
}

/** The shortest TTL at which a client, whose patience is 2 s at least, notices a silent server before it runs out. */
const ttlMs = 4_000;
const owners = ['a', 'b'];
const reader = 'reader';

export const serverShape = { owners, instancesEach: 3, ttlMs };

export class ServerFixture<Server extends Operated> implements Fixture {
  readonly server: Server;
  readonly #witness: Witness;
  /** Each registry with its way to the server. */
  readonly #clients = new Map<string, { registry: Registry; store: StoreFixture }>();
  /** Holds the backup. */
  readonly #folder: string;
  readonly #newcomers: StoreFixture;
  #hasBackup = false;

  private constructor(server: Server, witness: Witness, folder: string, newcomers: StoreFixture) {
    this.server = server;
    this.#witness = witness;
    this.#folder = folder;
    this.#newcomers = newcomers;
  }

  static async open<S extends Operated>(server: S, witness: Witness): Promise<ServerFixture<S>> {
    witness.keep(server);
    witness.watch(() => ({ server: server.child }));
    const folder = witness.keep(temporaryFolder()).path;
    const fixture = new ServerFixture(server, witness, folder, witness.keep(await server.store()));
    witness.keep({ [Symbol.asyncDispose]: () => fixture.#closeAll() });
    await Promise.all([...owners, reader].map((name) => fixture.#start(name)));
    return fixture;
  }

  async inspect(): Promise<Record<string, View>> {
    const access = this.server.access([this.#newcomers.gate.port]);
    await using newcomer = await this.#newcomers.open('newcomer', { ttlMs, ...access });
    const view = viewOf(newcomer);
    const others = (await this.server.portsForOthers()).map((port) => ({ port, isStale: false }));
    return {
      'a new reader': view,
      'a client of the server itself': { isFrozen: false, instances: others },
    };
  }

  /** Starts a registry whose TTL is so long that one attempt at the silent server would outlast the start. */
  async startBehindSilentServer(): Promise<void> {
    await using mute = await startMuteServer();
    const access = this.server.access([mute.port, this.#newcomers.gate.port]);
    await this.#newcomers.open('newcomer', { ttlMs: 60_000, ...access }).then(
      (registry) => registry.close(),
      (error: unknown) => this.#witness.violated(`a registry did not start: ${String(error)}`),
    );
  }

  /** Leads each registry through a proxy that answers every second request with 429. */
  async limitRate(options: { readonly isTls: boolean }): Promise<Repair> {
    const { target } = this.#newcomers.gate;
    const limiters = await Promise.all(
      this.#gates.map(async (gate) => {
        const limiter = await startHttpGate(target, options);
        limiter.refuse = everySecond();
        gate.target = limiter.port;
        await gate.shut();
        await gate.open();
        return limiter;
      }),
    );
    return async () => {
      for (const gate of this.#gates) gate.target = target;
      for (const limiter of limiters) await limiter[Symbol.asyncDispose]();
    };
  }

  /** ZooKeeper limits the rate by letting requests wait. */
  throttle(): Repair {
    const delay = (ms: number): void => {
      for (const gate of this.#gates) gate.delayMs = ms;
    };
    delay(100);
    return () => delay(0);
  }

  async cut(names: readonly string[]): Promise<Repair> {
    const gates = names.flatMap((name) => this.#clients.get(name)?.store.server ?? []);
    await Promise.all(gates.map((gate) => gate.cut()));
    return async () => void (await Promise.all(gates.map((gate) => gate.mend())));
  }

  /** Nothing repairs this: the registry itself has to notice, and to connect again. */
  silence(name: string, idleMs: number): void {
    if (name !== reader) this.#witness.excuse(name, 'its owner was cut off from the server');
    this.proxy(name, 0);
    this.#gateOf(name)?.silence(idleMs);
  }

  /** A proxy closes the idle connections of this registry, also after the repair. Only `silence` ends that. */
  proxy(name: string, idleMs: number): void {
    this.#gateOf(name)?.closeIdleAfter(idleMs);
  }

  /** Takes the owners' right to write away, so that they cannot renew what they offer. */
  refuseOwners(refuse: () => Promise<Repair>): Promise<Repair> {
    this.#witness.excuse('', 'its owner was refused by the server');
    return refuse();
  }

  async cutOwner(name: string): Promise<Repair> {
    this.#witness.excuse(name, 'its owner was cut off from the server');
    return this.cut([name]);
  }

  /** The server cannot tell a process that dies from a registry whose way to it is gone for good. */
  async killOwner(name: string): Promise<Repair> {
    this.#witness.died(name);
    await this.#end(name);
    return () => this.#start(name);
  }

  async kill(then: 'keep' | 'wipe' | 'restore'): Promise<Repair> {
    const { server } = this;
    await server.child?.kill();
    if (then === 'restore' && this.#hasBackup) await copy(this.#backup, server.dataFolder);
    return () => server.start({ keepData: then !== 'wipe' });
  }

  /** Copies the server's files of one moment, as a snapshot of its disk would. */
  async backUp(): Promise<void> {
    const resume = pauseChild(this.server.child);
    try {
      await copy(this.server.dataFolder, this.#backup);
      this.#hasBackup = true;
    } finally {
      await resume();
    }
  }

  async deleteEntry(instance: string): Promise<void> {
    this.#witness.excuse(instance, 'it was deleted by hand');
    await this.server.deleteEntry(instance.charAt(0), `at-${this.#witness.portOf(instance)}`);
  }

  get #gates(): readonly TcpGate[] {
    return [...this.#clients.values()].map(({ store }) => store.gate);
  }

  #gateOf(name: string): TcpGate | undefined {
    return this.#clients.get(name)?.store.gate;
  }

  get #backup(): string {
    return join(this.#folder, 'data');
  }

  async #start(name: string): Promise<void> {
    const store = await this.server.store();
    // A server that has just started may not take connections or know its users yet.
    const registry = await waitFor(
      () => store.open(name, { ttlMs, ...this.server.access([store.gate.port]) }),
      { deadlineMs: 60_000 },
    );
    this.#clients.set(name, { registry, store });
    if (name !== reader) this.#witness.born(name, ownerOf(registry));
    this.#witness.read(name, registry);
  }

  async #end(name: string): Promise<void> {
    const client = this.#clients.get(name);
    this.#clients.delete(name);
    await client?.store.server.cut();
    await client?.registry.close();
  }

  async #closeAll(): Promise<void> {
    await Promise.all([...this.#clients.keys()].map((name) => this.#end(name)));
  }
}

export const serverFaults = {
  kill: { lasts: true, strike: (fixture) => fixture.kill('keep') },
  pause: { lasts: true, strike: (fixture) => pauseChild(fixture.server.child) },
  cut: { lasts: true, strike: (fixture) => fixture.cut([...owners, reader]) },
  wipe: { lasts: true, strike: (fixture) => fixture.kill('wipe') },
  'back-up': { isPreparation: true, strike: (fixture) => fixture.backUp() },
  restore: { lasts: true, after: 'back-up', strike: (fixture) => fixture.kill('restore') },
  'delete-entry': {
    targets: instancesOf(serverShape),
    strike: (fixture, instance) => fixture.deleteEntry(instance),
  },
  silence: { targets: [...owners, reader], strike: (fixture, name) => fixture.silence(name, 0) },
  // Renewals use their connection three times in a TTL, so only watches are idle for longer.
  'silence-watches': {
    strike: async (fixture) => {
      await pause(ttlMs / 2);
      fixture.silence(reader, ttlMs / 2.5);
    },
  },
  'short-proxy': {
    targets: [...owners, reader],
    strike: (fixture, name) => fixture.proxy(name, ttlMs / 2),
  },
  'silent-server': { strike: (fixture) => fixture.startBehindSilentServer() },
  'renew-credentials': { strike: ({ server }) => server.renewCredentials() },
  'cut-reader': { lasts: true, strike: (fixture) => fixture.cut([reader]) },
  'cut-owner': { lasts: true, targets: owners, strike: (fixture, name) => fixture.cutOwner(name) },
  'kill-owner': {
    lasts: true,
    targets: owners,
    strike: (fixture, name) => fixture.killOwner(name),
  },
} satisfies Record<string, Fault<ServerFixture<Operated>>>;

/** By `cp`, which leaves out the 64 MB that etcd and ZooKeeper allocate ahead for their logs. */
async function copy(from: string, to: string): Promise<void> {
  await rm(to, { recursive: true, force: true });
  await promisify(execFile)('cp', ['-a', '--sparse=always', from, to]);
}
