/**
 * Mirrors copy a large cluster to a real server, while its instances change. In each round, the active mirror is killed,
 * and its successor is stopped. At last, the server loses its data. A reader of the server counts each copy that goes
 * missing or stops passing, and measures how long instances stay offered that fail during and after a takeover.
 */

import { loadavg } from 'node:os';
import { fileURLToPath } from 'node:url';

import { pause } from '../bench/harness/pause.ts';
import { cpuMs } from '../bench/harness/usage.ts';
import { connectConsul } from '../src/backends/consul/connect-consul.ts';
import { connectEtcd } from '../src/backends/etcd/connect-etcd.ts';
import { connectZooKeeper } from '../src/backends/zookeeper/connect-zookeeper.ts';
import type { Registration, Registry, ServiceInstance } from '../src/registry/api.ts';
import { isCopy } from '../src/registry/comparison.ts';
import type { ServiceRegistry } from '../src/registry/service-registry.ts';
import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { startFolkmootAgent } from '../test/support/agents/folkmoot-agent.ts';
import { makeFolder, removeFolder } from '../test/support/machine/temporary-folder.ts';
import { Child } from '../test/support/processes/child.ts';
import { Resources } from '../test/support/processes/resources.ts';
import { waitFor } from '../test/support/results/wait-for.ts';
import { ConsulServer } from '../test/support/servers/consul-server.ts';
import { EtcdServer } from '../test/support/servers/etcd-server.ts';
import { ZooKeeperServer } from '../test/support/servers/zookeeper-server.ts';
import { certificates } from '../test/support/tls/certificates.ts';
import { stressScenario, tableLines } from './support/scenario.ts';

const script = fileURLToPath(new URL('../dist/agent/main.js', import.meta.url));
const instancesPerNode = 1_000;
const services = 100;
const changeMs = 100;
/** How many instances fail at once. They are spread over the order in which a successor writes. */
const failures = 10;
const deadlineMs = 180_000;

export default stressScenario({
  about: 'mirrors copy a large cluster to etcd, zookeeper or consul, and take over from each other',
  options: { to: 'etcd', instances: 10_000, ttl: 15, seconds: 30, rounds: 1 },
  async run({ to, instances, ttl, seconds, rounds }) {
    const startServer = servers[to];
    if (startServer === undefined) throw new Error(`--to: give ${Object.keys(servers).join(', ')}`);
    const resources = new Resources();
    const mirrors: Child[] = [];
    try {
      const server = await startServer(resources);
      const agent = resources.add(
        await startFolkmootAgent({ flags: ['-registry'], logLevel: 'file' }),
      );
      const registrations = await startFleet(resources, agent.address, instances);
      await waitFor(async () => (await agent.rpc(countInstances)) === instances, { deadlineMs });
      const copies = new Copies(resources.add(await server.connect()));
      resources.add(changeSteadily(registrations));
      const startMirror = (): Child => {
        const flags = ['-from=gossip', `-to=${server.url}`, `-rpc-addr=${agent.rpcAddress}`];
        const args = [script, 'mirror', ...flags, `-ttl=${ttl}s`];
        const mirror = resources.add(new Child({ command: process.execPath, args }));
        mirrors.push(mirror);
        return mirror;
      };
      const startStandby = async (): Promise<Child> => {
        const mirror = startMirror();
        await waitFor(() => mirror.text().includes('stands by'), { deadlineMs });
        return mirror;
      };
      const allOf = (mirror: Child) =>
        waitFor(() => copies.countOf(mirror) === instances - copies.failed.size, { deadlineMs });
      const othersGone = () => waitFor(() => copies.size === instances, { deadlineMs });
      const { rows, measure } = phaseTable(copies, () => [agent.pid, server.pid()]);

      const first = startMirror();
      await measure('to the last copy', first, () => allOf(first));
      await measure('steady', first, () => pause(seconds * 1_000));
      let active = first;
      for (let round = 0; round < 2 * rounds; round += 1) {
        const [old, next]: [Child, Child] = [active, await startStandby()];
        const isKill = round % 2 === 0;
        // A kill should meet the renewals at any moment.
        await pause(Math.random() * (ttl / 3) * 1_000);
        old.signal(isKill ? 'SIGKILL' : 'SIGINT');
        const phase = `takeover after a ${isKill ? 'kill' : 'stop'}`;
        await measure(phase, next, () => offeredMs(registrations, copies, () => allOf(next)));
        await measure('instances fail after it', next, () => offeredMs(registrations, copies));
        await old.ended;
        // Consul keeps the expired copies of a dead mirror as critical ones, which do not count.
        await othersGone();
        active = next;
      }
      const { gaps } = copies;
      await server.wipe();
      await measure('after the server has lost all data', active, async () => {
        // The first reader keeps its list through an outage, and may never see the loss.
        const restored = new Copies(resources.add(await server.connect()));
        await waitFor(() => restored.countOf(active) === instances, { deadlineMs });
      });
      active.signal('SIGINT');
      await waitFor(() => active.hasEnded && copies.size === 0, { deadlineMs });

      return { ok: gaps === 0, ran: instances, lines: tableLines(headOf(to), rows) };
    } finally {
      for (const { lines } of mirrors) {
        const warnings = lines.filter((line) => !line.startsWith('Mirror '));
        for (const line of warnings.slice(0, 10)) console.log(line);
      }
      await resources[Symbol.asyncDispose]();
    }
  },
});

/** Measures phases, one row each. `othersOf` gives the process ids of the agent and the server. */
function phaseTable(copies: Copies, othersOf: () => readonly (number | undefined)[]) {
  const rows: (readonly (string | number)[])[] = [];
  const measure = async (phase: string, mirror: Child, play: () => Promise<unknown>) => {
    const pids = [mirror.process.pid, ...othersOf()].map(Number);
    const [startedAt, before] = [performance.now(), pids.map((pid) => cpuMs(pid))];
    copies.lagMs = 0;
    const offered = await play();
    const tookMs = performance.now() - startedAt;
    const used = pids.map((pid, index) => cpuMs(pid) - (before[index] ?? 0));
    const times = [tookMs, ...used, copies.lagMs].map((ms) => (ms / 1_000).toFixed(1));
    const shown = typeof offered === 'number' ? (offered / 1_000).toFixed(1) : '';
    rows.push([phase, ...times, shown, copies.gaps, (loadavg()[0] ?? 0).toFixed(1)]);
    console.log(rows.at(-1)?.join(' | '));
  };
  return { rows, measure };
}

function headOf(server: string): readonly string[] {
  const cpu = ['mirror', 'agent', server].map((name) => `CPU s of ${name}`);
  const delays = ['longest lag, s', 'failed but offered, s'];
  return ['phase', 'seconds', ...cpu, ...delays, 'gaps so far', 'load'];
}

interface Server {
  readonly url: string;
  pid(): number | undefined;
  /** Kills it, and starts it empty. */
  wipe(): Promise<void>;
  connect(): Promise<Registry>;
}

const servers: Readonly<Record<string, (resources: Resources) => Promise<Server>>> = {
  etcd: async (resources) => {
    const etcd = resources.add(await EtcdServer.start());
    const wipe = () => etcd.kill().then(() => etcd.start({ hasUsers: false }));
    await wipe();
    const host = `127.0.0.1:${etcd.port}`;
    const ca = fileURLToPath(new URL('../test/support/tls/ca.pem', import.meta.url));
    const tls = { ca: certificates.ca };
    return {
      url: `etcd://${host}?ca=${ca}`,
      pid: () => etcd.child?.process.pid,
      wipe,
      connect: () => connectEtcd({ url: `https://${host}`, tls }),
    };
  },
  zookeeper: async (resources) => {
    const zooKeeper = resources.add(await ZooKeeperServer.start({ isLarge: true }));
    const { port } = zooKeeper;
    return {
      url: `zookeeper://127.0.0.1:${port}`,
      pid: () => zooKeeper.child?.process.pid,
      wipe: () => zooKeeper.kill().then(() => zooKeeper.start()),
      connect: () => connectZooKeeper({ servers: `127.0.0.1:${port}` }),
    };
  },
  consul: async (resources) => {
    // With a data folder, the agent writes a file for each renewal, as it does in production.
    const folder = makeFolder();
    resources.add({ [Symbol.asyncDispose]: () => removeFolder(folder) });
    const flags = [`-data-dir=${folder}`];
    const consul = resources.add(await ConsulServer.start({ open: true, flags }));
    const { port, url } = consul;
    return {
      url: `consul://127.0.0.1:${port}`,
      pid: () => consul.child?.process.pid,
      wipe: async () => {
        await consul.kill();
        await removeFolder(folder);
        await consul.start();
      },
      connect: () => connectConsul({ url, connectionsMax: 4 }),
    };
  },
};

async function startFleet(
  resources: Resources,
  seed: string,
  instances: number,
): Promise<readonly Registration[]> {
  const registrations: Registration[] = [];
  const checks = [{ name: 'ready', ttlMs: 3_600_000, initialStatus: 'passing' }] as const;
  while (registrations.length < instances) {
    const first = registrations.length;
    const name = `machine-${first / instancesPerNode}`;
    const node = await createNode({ name, bind: '127.0.0.1:0', logger: false });
    resources.add({ [Symbol.asyncDispose]: () => node.shutdown() });
    const registry = await createRegistry(node);
    const length = Math.min(instancesPerNode, instances - first);
    const registered = Array.from({ length }, (_, index) => {
      const service = `service-${index % services}`;
      const port = first + index + 1;
      return registry.register({ service, id: `${service}-${port}`, port, tags: ['v1'], checks });
    });
    registrations.push(...(await Promise.all(registered)));
    await node.join([seed]);
  }
  return registrations;
}

async function countInstances(client: {
  ask(command: 'folkmoot-services', body: null): Promise<unknown>;
}): Promise<number> {
  const listed = (await client.ask('folkmoot-services', null)) as readonly { instances: number }[];
  return listed.reduce((sum, { instances }) => sum + instances, 0);
}

/** Lets instances fail, runs `meanwhile`, and heals them. Returns how long the last one stayed offered. */
async function offeredMs(
  registrations: readonly Registration[],
  copies: Copies,
  meanwhile?: () => Promise<unknown>,
): Promise<number> {
  const step = Math.ceil(registrations.length / failures);
  const failing = registrations.filter((_, index) => (index + 1) % step === 0);
  const report = (status: 'passing' | 'critical') =>
    Promise.all(failing.map((one) => one.report('ready', status)));
  const failedAt = performance.now();
  for (const { instance } of failing) copies.failed.add(instance?.port ?? 0);
  await report('critical');
  await waitFor(() => copies.failedOffered === 0, { deadlineMs });
  const tookMs = performance.now() - failedAt;
  await meanwhile?.();
  await report('passing');
  await waitFor(() => copies.failedOffered === failing.length, { deadlineMs });
  copies.failed.clear();
  return tookMs;
}

/** Each change carries its time, from which the reader learns the lag. */
function changeSteadily(registrations: readonly Registration[]): AsyncDisposable {
  let count = 0;
  const timer = setInterval(() => {
    count += 1;
    const registration = registrations[(count * 997) % registrations.length];
    void registration?.update({ meta: { at: `${Date.now()}` } });
  }, changeMs);
  return { [Symbol.asyncDispose]: async () => clearInterval(timer) };
}

/** The passing copies on the server. It sees each change, so no gap is too short for it. */
class Copies {
  size = 0;
  /** How often an instance has lost its last passing copy. */
  gaps = 0;
  /** The longest time that a change took to reach the reader. */
  lagMs = 0;
  /** The ports of the instances that have failed on purpose. */
  readonly failed = new Set<number>();
  readonly #byPort = new Map<number, number>();
  readonly #byMirror = new Map<string, number>();
  readonly #changedAt = new Map<number, number>();

  constructor(reader: Registry) {
    const registry = reader as ServiceRegistry;
    // After a wipe, the mirror can have written copies before this reader has connected.
    for (const service of registry.services.keys())
      for (const copy of registry.listed(service)) this.#count(copy, 1);
    registry.changed$.subscribe((changed) => {
      const changes = [...changed.values()].flat();
      for (const { now } of changes) this.#count(now, 1);
      for (const { before } of changes) this.#count(before, -1);
    });
  }

  get failedOffered(): number {
    return [...this.failed].filter((port) => this.#byPort.get(port) !== 0).length;
  }

  countOf({ lines }: Child): number {
    const name = lines.find((line) => line.startsWith('Mirror '))?.split(' ')[1];
    return this.#byMirror.get(`mirror-${name}`) ?? 0;
  }

  #count(copy: ServiceInstance | undefined, step: 1 | -1): void {
    if (copy === undefined || !isCopy(copy)) return;
    if (copy.status !== 'passing' || copy.nodeStatus === 'failed') return;
    const { id, port, meta } = copy;
    const [mirror = ''] = id.split('/');
    this.size += step;
    if (!copy.isStale) this.#byMirror.set(mirror, (this.#byMirror.get(mirror) ?? 0) + step);
    this.#byPort.set(port, (this.#byPort.get(port) ?? 0) + step);
    if (this.#byPort.get(port) === 0 && !this.failed.has(port)) this.gaps += 1;
    const at = Number(meta['at'] ?? 0);
    if (at <= (this.#changedAt.get(port) ?? 0)) return;
    this.#changedAt.set(port, at);
    this.lagMs = Math.max(this.lagMs, Date.now() - at);
  }
}
