/** A shared node under the checker: four processes that each offer and read, and one other member that reads. */

import { randomBytes } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { createNode, profiles } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

import { errorMessage } from '../../../src/utils/error-message.ts';
import { OrderedChild } from '../../support/processes/ordered-child.ts';
import { freePort } from '../../support/machine/ports.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { Refusal, View } from '../history.ts';
import { pauseChild } from '../subject.ts';
import type { Repair, Fixture, Subject, Witness } from '../subject.ts';

const script = fileURLToPath(new URL('sharing-process.mjs', import.meta.url));
const owners = ['a', 'b', 'c', 'd'];
const ip = '127.0.0.1';

/** With long suspicions, a takeover that a busy machine delays does not make the node fail. */
const profile = { ...profiles.lan, suspicionMult: 60 };

const newKey = (): string => randomBytes(16).toString('base64');

class SharingProcess {
  readonly child = new OrderedChild({ args: [script] });
  /** Whether it has the node's state. */
  hasStarted = false;
  /** The checker ends it, so that nothing it says counts any more. */
  isEnding = false;

  /** A call that the end of the process cuts off never settles, because its outcome is unknown. */
  ask(command: 'start' | 'call' | 'stop', argument?: object): Promise<unknown> {
    return this.child.order(command, argument).catch((error: unknown) => {
      if (!this.child.hasEnded) throw error;
      return new Promise(() => undefined);
    });
  }
}

class SharedFixture implements Fixture {
  readonly #witness: Witness;
  readonly #other: FolkmootNode;
  readonly #folder: string;
  readonly #bind: string;
  /** By name, the oldest first: that is the order in which they take over. */
  readonly #processes = new Map<string, SharingProcess>();
  /** They have loaded the library, so that they can start in the middle of a takeover. */
  readonly #spares = [new SharingProcess(), new SharingProcess()];
  readonly #stopping = new Set<SharingProcess>();
  /** The key that the cluster uses. */
  #key: string;
  /** The key in the configuration of the processes, which nobody updates while any of them runs. */
  #configuredKey: string;

  private constructor(
    witness: Witness,
    other: FolkmootNode,
    place: Record<'folder' | 'bind' | 'key', string>,
  ) {
    this.#witness = witness;
    this.#other = other;
    this.#folder = place.folder;
    this.#bind = place.bind;
    this.#key = place.key;
    this.#configuredKey = place.key;
  }

  static async open(witness: Witness): Promise<SharedFixture> {
    const key = newKey();
    const options = {
      name: 'other',
      bind: `${ip}:${await freePort(ip)}`,
      encryptKey: key,
      profile,
    };
    const other = witness.keep(await createNode({ ...options, runtime: 'inline', logger: false }));
    witness.read('the other member', await createRegistry(other));
    const folder = makeFolder();
    const fixture = witness.keep(
      new SharedFixture(witness, other, { folder, key, bind: `${ip}:${await freePort(ip)}` }),
    );
    witness.watch(() =>
      Object.fromEntries([...fixture.#processes].map(([name, { child }]) => [name, child])),
    );
    await mkdir(fixture.#socketFolder);
    for (const name of owners) fixture.#start(name);
    await fixture.#allStarted();
    return fixture;
  }

  /** All must be one node that has the cluster's key and no other. */
  async inspect(): Promise<Record<string, View>> {
    await this.#allStarted();
    const { keys, nodes } = await this.#other.keys.list();
    if (nodes !== 2 || keys.size !== 1 || keys.get(this.#key) !== 2)
      throw new Error(`${nodes} members have ${keys.size} keys, not both the same one`);
    return {};
  }

  /** Kills these processes at once, but one that has the node's state, and starts new ones at once. */
  kill(names: readonly string[]): void {
    const started = [...this.#processes].filter(([, one]) => one.hasStarted).map(([name]) => name);
    const spared = started.every((name) => names.includes(name)) ? started.at(-1) : undefined;
    this.#replace(names.filter((name) => name !== spared));
  }

  killOldest(count: number): void {
    this.kill([...this.#processes.keys()].slice(0, count));
  }

  /** The machine restarts, with a configuration that is up to date. */
  async killAll(): Promise<void> {
    const all = [...this.#processes.values(), ...this.#stopping];
    for (const name of owners) this.#end(name);
    await Promise.all(all.map(({ child }) => child.kill()));
    this.#configuredKey = this.#key;
    await mkdir(this.#socketFolder, { recursive: true });
    for (const name of owners) this.#start(name);
    await this.#allStarted();
  }

  /** As a rolling restart does it: the oldest stops in good order while a new one starts. */
  async stopOldest(): Promise<void> {
    await this.#allStarted();
    const [name = ''] = this.#processes.keys();
    const old = this.#end(name);
    this.#start(name);
    if (old === undefined) return;
    this.#stopping.add(old);
    void old
      .ask('stop')
      .catch((error: unknown) =>
        this.#witness.violated(`${name} cannot stop: ${errorMessage(error)}`),
      )
      .then(() => old.child.kill())
      .then(() => this.#stopping.delete(old));
  }

  pause(name: string): Repair {
    this.#witness.excuse(name, 'its process was blocked, maybe during a takeover');
    return pauseChild(this.#processes.get(name)?.child);
  }

  async removeSocket(what: string): Promise<void> {
    const path = what === 'folder' ? this.#socketFolder : this.#socket;
    await rm(path, { recursive: true, force: true, maxRetries: 5 }).catch((error) => {
      // On a busy machine, the processes restore their sockets before the emptied folder can be removed.
      if (error.code !== 'ENOTEMPTY') throw error;
    });
  }

  async rotateKey(): Promise<void> {
    const [old, key] = [this.#key, newKey()];
    const { keys } = this.#other;
    for (const step of [
      () => keys.install(key),
      () => keys.use(key, { configured: true }),
      () => keys.remove(old, { configured: true }),
    ]) {
      // During a takeover nobody answers.
      await waitFor(async () => (await step()).nodes === 2, {
        describe: `both members take ${String(step)}`,
        deadlineMs: 60_000,
      });
    }
    this.#key = key;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const all = [...this.#processes.values(), ...this.#spares, ...this.#stopping];
    for (const one of all) one.isEnding = true;
    await Promise.all(all.map(({ child }) => child.kill()));
    await removeFolder(this.#folder);
  }

  get #socketFolder(): string {
    return join(this.#folder, 'run');
  }

  get #socket(): string {
    return join(this.#socketFolder, 'node');
  }

  async #allStarted(): Promise<void> {
    const all = [...this.#processes.values()];
    await waitFor(() => all.every((one) => one.hasStarted), {
      describe: 'all processes start',
      deadlineMs: 90_000,
    });
  }

  #replace(names: readonly string[]): void {
    for (const name of names) this.#end(name)?.child.signal('SIGKILL');
    for (const name of names) this.#start(name);
  }

  #end(name: string): SharingProcess | undefined {
    const one = this.#processes.get(name);
    this.#processes.delete(name);
    this.#witness.died(name);
    if (one !== undefined) one.isEnding = true;
    return one;
  }

  #start(name: string): void {
    const witness = this.#witness;
    this.#spares.push(new SharingProcess());
    const one = this.#spares.shift() as SharingProcess; // One was just added.
    this.#processes.set(name, one);
    const fail = (text: string): void => {
      if (!one.isEnding) witness.violated(`${name} ${text}`);
    };
    one.child.process.on('message', ({ view }: { readonly view?: View }) => {
      if (view !== undefined && !one.isEnding) witness.shown(name, view);
    });
    void one.child.ended.then(() => fail(`has ended by itself (${one.child.ending})`));
    const { ip: host, port } = this.#other.address;
    const node = { name: 'shared', bind: this.#bind, sharedSocket: this.#socket, profile };
    const options = { ...node, encryptKey: this.#configuredKey, seeds: [`${host}:${port}`] };
    const started = one.ask('start', options).then(
      () => (one.hasStarted = true),
      (error: unknown) => fail(`cannot start: ${errorMessage(error)}`),
    );
    witness.born(name, async (call) => {
      await started;
      return one.hasStarted
        ? ((await one.ask('call', call)) as Refusal | undefined)
        : { reason: 'it has not started', revision: undefined };
    });
  }
}

export const shared: Subject<SharedFixture> = {
  missing: undefined,
  owners,
  instancesEach: 2,
  // A new primary waits this long for the other processes.
  ttlMs: 3_000,
  faults: {
    kill: { targets: owners, strike: (fixture, name) => fixture.kill([name]) },
    'kill-oldest': {
      targets: ['1', '2', '3'],
      strike: (fixture, count) => fixture.killOldest(Number(count)),
    },
    'kill-all': { strike: (fixture) => fixture.killAll() },
    'stop-oldest': { strike: (fixture) => fixture.stopOldest() },
    pause: { lasts: true, targets: owners, strike: (fixture, name) => fixture.pause(name) },
    'remove-socket': {
      targets: ['file', 'folder'],
      strike: (fixture, what) => fixture.removeSocket(what),
    },
    'rotate-key': { strike: (fixture) => fixture.rotateKey() },
  },
  open: (witness) => SharedFixture.open(witness),
};
