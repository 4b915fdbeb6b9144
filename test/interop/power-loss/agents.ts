/** Three agents rotate their key, and change their tags and services. All lose power at once, again and again. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';

import { connectRpc } from '../../../src/ports/rpc/index.ts';
import type { RpcClient } from '../../../src/ports/rpc/index.ts';
import { Dice } from '../../support/runner/dice.ts';
import type { Resources } from '../../support/processes/resources.ts';
import { launchFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { cutPower, makeDisks } from './disk.ts';
import type { Disk } from './disk.ts';
import { cutUnderLoad, patience, withResources } from './fixture.ts';
import type { Play, Step } from './fixture.ts';

const changeLog = 'data/registrations.changes';
const always = () => true;
const newKey = () => randomBytes(32).toString('base64');

/** Something that clients change: its confirmed value, and those that they have asked for since. */
class Setting<Value> {
  confirmed: Value;
  confirmations = 0;
  #asked: Value[] = [];

  constructor(value: Value) {
    this.confirmed = value;
  }

  /** Resolves to whether the change was confirmed. */
  async change(value: Value, request: () => Promise<unknown>, isOn: () => boolean) {
    this.#asked.push(value);
    await request();
    if (!isOn()) return false;
    this.settle(value);
    this.confirmations += 1;
    return true;
  }

  assertKept(found: Value, what: string): void {
    const isAsked = this.#asked.some((value) => isDeepStrictEqual(value, found));
    const text = `${what} is ${JSON.stringify(found)}, but ${JSON.stringify(this.confirmed)} was confirmed`;
    assert.ok(isAsked || isDeepStrictEqual(found, this.confirmed), text);
  }

  settle(value: Value): void {
    this.confirmed = value;
    this.#asked = [];
  }
}

/** Installs a new key, uses it and removes the old one. A step that was not confirmed is repeated. */
class Rotation {
  readonly keyring = new Setting([newKey()]);
  #steps: ['installKey' | 'useKey' | 'removeKey', string, string[]][] = [];

  async step(agent: FolkmootAgent, isOn: () => boolean): Promise<boolean> {
    const [old, key] = [this.keyring.confirmed[0] as string, newKey()];
    if (this.#steps.length === 0) {
      this.#steps.push(['installKey', key, [old, key]], ['useKey', key, [key, old]]);
      this.#steps.push(['removeKey', old, [key]]);
    }
    const [method, argument, after] = this.#steps[0]!;
    const request = async () => {
      const { errors, responses } = await agent.rpc((client) => client[method](argument));
      assert.deepEqual({ errors, responses }, { errors: 0, responses: 3 });
    };
    const isConfirmed = await this.keyring.change(after, request, isOn);
    if (isConfirmed) this.#steps.shift();
    return isConfirmed;
  }
}

type Service = { port: number; isInMaintenance: boolean } | undefined;

class Machine {
  readonly agent: FolkmootAgent;
  readonly disk: Disk;
  readonly tag = new Setting(0);
  readonly services = Array.from({ length: 16 }, () => new Setting<Service>(undefined));
  readonly #httpAddress: string;
  #port = 1_000;

  constructor(agent: FolkmootAgent, disk: Disk, httpAddress: string) {
    this.agent = agent;
    this.disk = disk;
    this.#httpAddress = httpAddress;
  }

  retag(isOn: () => boolean) {
    const count = this.tag.confirmed + 1;
    const request = () => this.agent.rpc((client) => client.updateTags({ count: `${count}` }));
    return this.tag.change(count, request, isOn);
  }

  register(id: number, isOn: () => boolean) {
    const service = this.services[id]!;
    const port = (this.#port = 1_000 + ((this.#port + 1) % 60_000));
    // Only a file of several blocks gets a log of changes. A tear can fall inside such a character.
    const body = { ID: `${id}`, Name: 'web', Port: port, Meta: { text: 'ü'.repeat(200) } };
    const value = { port, isInMaintenance: service.confirmed?.isInMaintenance ?? false };
    return service.change(value, () => this.#ask('PUT', 'service/register', body), isOn);
  }

  changeService(dice: Dice, isOn: () => boolean) {
    const id = Math.floor(dice.between(0, this.services.length));
    const service = this.services[id]!;
    const kind = dice.one(['register', 'register', 'maintain', 'deregister']);
    if (service.confirmed === undefined || kind === 'register') return this.register(id, isOn);
    if (kind === 'deregister') {
      return service.change(undefined, () => this.#ask('PUT', `service/deregister/${id}`), isOn);
    }
    const isInMaintenance = !service.confirmed.isInMaintenance;
    const request = () => this.#ask('PUT', `service/maintenance/${id}?enable=${isInMaintenance}`);
    return service.change({ ...service.confirmed, isInMaintenance }, request, isOn);
  }

  /** Registers services until one is appended to an existing log. The first line of a log takes another way. */
  async appendChange(): Promise<void> {
    for (let count = 0; count < 100; count += 1) {
      const before = this.disk.read(changeLog);
      await this.register(count % this.services.length, always);
      if (before !== '' && this.disk.read(changeLog).length > before.length) return;
    }
    assert.fail(`nothing was appended to ${changeLog}`);
  }

  async assertKept(): Promise<void> {
    const { name } = this.agent;
    assert.doesNotMatch(this.agent.text, /damaged/);
    const count = Number((await this.agent.view())[name]?.tags['count'] ?? 0);
    this.tag.assertKept(count, `the tag of ${name}`);
    this.tag.settle(count);
    const services = await waitFor(() => this.#ask('GET', 'services'), patience);
    const checks = await this.#ask('GET', 'checks');
    for (const [id, service] of this.services.entries()) {
      const isInMaintenance = `_service_maintenance:${id}` in checks;
      const found = services[id] && { port: services[id].Port, isInMaintenance };
      service.assertKept(found, `the service ${id} of ${name}`);
      service.settle(found);
    }
  }

  async #ask(method: string, path: string, body?: object) {
    const request = { method, body: body === undefined ? null : JSON.stringify(body) };
    const response = await fetch(`http://${this.#httpAddress}/v1/agent/${path}`, request);
    const text = await response.text();
    assert.ok(response.ok, text);
    return JSON.parse(text || '{}') as Record<string, { Port: number } | undefined>;
  }
}

/** Rejects if a cut loses a confirmed change, or the cluster does not recover. Resolves to the number of changes. */
export const playAgents = (play: Play) => withResources((resources) => playWith(resources, play));

async function playWith(resources: Resources, { fileSystem, cuts, seed }: Play): Promise<number> {
  const dice = new Dice(seed);
  const rotation = new Rotation();
  const disks = await makeDisks(resources, 3, fileSystem);
  const machines = await startMachines(resources, disks, rotation.keyring.confirmed);
  const agents = machines.map(({ agent }) => agent);
  const settings = [
    rotation.keyring,
    ...machines.flatMap(({ tag, services }) => [tag, ...services]),
  ];
  const confirmations = () => settings.reduce((sum, setting) => sum + setting.confirmations, 0);
  const cut = () =>
    cutPower(
      disks,
      agents.map(({ child }) => child),
    );

  // Any sync commits the journal of the whole file system. So a missing one shows only in the last change on a disk.
  async function cutAfterLoneChanges(): Promise<void> {
    const [tagged, registered] = dice.some(machines, 2);
    await waitFor(() => rotation.step(dice.one(agents), always), patience);
    await tagged!.retag(always);
    await registered!.appendChange();
    await cut();
  }

  function cutAmidChanges(): Promise<void> {
    const steps = machines.flatMap((machine): Step[] => [
      (isOn) => machine.retag(isOn),
      (isOn) => machine.changeService(dice, isOn),
    ]);
    steps.push((isOn) => rotation.step(dice.one(agents), isOn));
    const wanted = confirmations() + dice.between(60, 200);
    return cutUnderLoad(steps, () => waitFor(() => confirmations() > wanted, patience), cut);
  }

  await whole(agents);
  for (let count = 0; count < cuts; count += 1) {
    await (count % 2 === 0 ? cutAfterLoneChanges() : cutAmidChanges());
    for (const { agent, disk } of machines) {
      rotation.keyring.assertKept(JSON.parse(disk.read('keyring')), `the keyring of ${agent.name}`);
      disk.tear(changeLog, dice.one(['', '{"gen']), dice.one([0, 5_000]));
      agent.start();
    }
    await whole(agents);
    for (const machine of machines) await machine.assertKept();
    await withResources((clients) => assertMessagesArrive(clients, agents));
  }
  return confirmations();
}

async function startMachines(
  resources: Resources,
  disks: readonly Disk[],
  keys: readonly string[],
) {
  const ports: number[] = [];
  for (const _ of disks) ports.push(await freePort('127.0.0.1'));
  const machines = [];
  for (const [at, disk] of disks.entries()) {
    await disk.writeSynced('keyring', JSON.stringify(keys));
    const config = {
      retry_join: ports.map((port) => `127.0.0.1:${port}`),
      retry_interval: '1s',
      http_addr: `127.0.0.1:${await freePort('127.0.0.1')}`,
      keyring_file: disk.inside('keyring'),
      tags_file: disk.inside('tags'),
      snapshot_path: disk.inside('snapshot'),
      data_dir: disk.inside('data'),
    };
    const options = { name: `agent-${at}`, port: ports[at]!, prefix: disk.prefix, config };
    const agent = resources.add(await launchFolkmootAgent({ ...options, logLevel: 'file' }));
    machines.push(new Machine(agent, disk, config.http_addr));
  }
  return machines;
}

async function whole(agents: readonly FolkmootAgent[]): Promise<void> {
  for (const agent of agents) await agent.says('Log data will now stream');
  await waitFor(async () => {
    const views = await Promise.all(agents.map((agent) => agent.view()));
    const statuses = views.flatMap((view) => Object.values(view).map(({ status }) => status));
    return statuses.filter((status) => status === 'alive').length === agents.length ** 2;
  }, patience);
}

/** The Lamport clocks were not synced, so a member may miss the first messages. Later ones must arrive. */
async function assertMessagesArrive(
  resources: Resources,
  agents: readonly FolkmootAgent[],
): Promise<void> {
  const heard = new Set<string>();
  const ignore = { error: () => undefined };
  const clients: RpcClient[] = [];
  for (const agent of agents) {
    const client = resources.add(await connectRpc({ address: agent.rpcAddress }));
    const next = (event: object) =>
      'name' in event && heard.add(`${agent.name} ${String(event.name)}`);
    client.stream('user,query').subscribe({ next, ...ignore });
    clients.push(client);
  }
  const round = randomBytes(4).toString('hex');
  const names = clients.flatMap((_, at) => [`event-${round}-${at}`, `query-${round}-${at}`]);
  await waitFor(
    async () => {
      for (const [at, client] of clients.entries()) {
        await client.emit(`event-${round}-${at}`, '', { coalesce: false });
        client.query(`query-${round}-${at}`).subscribe(ignore);
      }
      return agents.every((agent) => names.every((name) => heard.has(`${agent.name} ${name}`)));
    },
    { ...patience, everyMs: 500, describe: 'all hear an event and a query of each' },
  );
}
