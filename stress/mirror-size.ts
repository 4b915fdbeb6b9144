/**
 * Mirrors copy a large cluster to a real server, while its instances change. The active mirror is killed, and its
 * successor is stopped. At last, the server loses its data. A reader of the server counts each copy that goes missing or stops passing.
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
import { Crew } from '../test/support/processes/crew.ts';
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
const deadlineMs = 180_000;

export default stressScenario({
  about: 'mirrors copy a large cluster to etcd, zookeeper or consul, and take over from each other',
  options: { to: 'etcd', instances: 10_000, ttl: 15, seconds: 30 },
  async run({ to, instances, ttl, seconds }) {
    const startServer = servers[to];
    if (startServer === undefined) throw new Error(`--to: give ${Object.keys(servers).join(', ')}`);
    const crew = new Crew();
    const mirrors: Child[] = [];
    try {
      const server = await startServer(crew);
      const agent = crew.add(await startFolkmootAgent({ flags: ['-registry'], logLevel: 'file' }));
      const registrations = await startFleet(crew, agent.address, instances);
      await waitFor(async () => (await agent.rpc(countInstances)) === instances, { deadlineMs });
      const copies = new Copies(crew.add(await server.connect()));
      crew.add(changeSteadily(registrations));
      const startMirror = (): Child => {
        const flags = ['-from=gossip', `-to=${server.url}`, `-rpc-addr=${agent.rpcAddress}`];
        const args = [script, 'mirror', ...flags, `-ttl=${ttl}s`];
        const mirror = crew.add(new Child({ command: process.execPath, args }));
        mirrors.push(mirror);
        return mirror;
      };
      const startStandby = async (): Promise<Child> => {
        const mirror = startMirror();
        await waitFor(() => mirror.text().includes('stands by'), { deadlineMs });
        return mirror;
      };
      const allOf = (mirror: Child) =>
        waitFor(() => copies.countOf(mirror) === instances, { deadlineMs });
      const othersGone = () => waitFor(() => copies.size === instances, { deadlineMs });
      const rows: (readonly (string | number)[])[] = [];
      const measure = async (phase: string, mirror: Child, play: () => Promise<unknown>) => {
        const pids = [mirror.process.pid, agent.pid, server.pid()].map(Number);
        const [startedAt, before] = [performance.now(), pids.map((pid) => cpuMs(pid))];
        copies.lagMs = 0;
        await play();
        const tookMs = performance.now() - startedAt;
        const used = pids.map((pid, index) => cpuMs(pid) - (before[index] ?? 0));
        const times = [tookMs, ...used, copies.lagMs].map((ms) => (ms / 1_000).toFixed(1));
        rows.push([phase, ...times, copies.gaps, (loadavg()[0] ?? 0).toFixed(1)]);
        console.log(rows.at(-1)?.join(' | '));
      };

      const first = startMirror();
      await measure('to the last copy', first, () => allOf(first));
      await measure('steady', first, () => pause(seconds * 1_000));
      const second = await startStandby();
      await measure('takeover after a kill', second, () => first.kill().then(() => allOf(second)));
      // Consul keeps the copies of a dead mirror as critical ones, which do not count.
      await othersGone();
      const third = await startStandby();
      second.signal('SIGINT');
      await measure('takeover after a stop', third, () => allOf(third));
      await second.ended;
      await othersGone();
      const { gaps } = copies;
      await server.wipe();
      await waitFor(() => copies.countOf(third) < instances, { deadlineMs });
      await measure('after the server has lost all data', third, () => allOf(third));
      third.signal('SIGINT');
      await waitFor(() => third.hasEnded && copies.size === 0, { deadlineMs });

      const cpu = ['mirror', 'agent', to].map((name) => `CPU s of ${name}`);
      const head = ['phase', 'seconds', ...cpu, 'longest lag, s', 'gaps so far', 'load'];
      return { ok: gaps === 0, ran: instances, lines: tableLines(head, rows) };
    } finally {
      for (const { lines } of mirrors) {
        const warnings = lines.filter((line) => !line.startsWith('Mirror '));
        for (const line of warnings.slice(0, 10)) console.log(line);
      }
      await crew[Symbol.asyncDispose]();
    }
  },
});

interface Server {
  readonly url: string;
  pid(): number | undefined;
  /** Kills it, and starts it empty. */
  wipe(): Promise<void>;
  connect(): Promise<Registry>;
}

const servers: Readonly<Record<string, (crew: Crew) => Promise<Server>>> = {
  etcd: async (crew) => {
    const etcd = crew.add(await EtcdServer.start());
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
  zookeeper: async (crew) => {
    const zooKeeper = crew.add(await ZooKeeperServer.start({ isLarge: true }));
    const { port } = zooKeeper;
    return {
      url: `zookeeper://127.0.0.1:${port}`,
      pid: () => zooKeeper.child?.process.pid,
      wipe: () => zooKeeper.kill().then(() => zooKeeper.start()),
      connect: () => connectZooKeeper({ servers: `127.0.0.1:${port}` }),
    };
  },
  consul: async (crew) => {
    // With a data folder, the agent writes a file for each renewal, as it does in production.
    const folder = makeFolder();
    crew.add({ [Symbol.asyncDispose]: () => removeFolder(folder) });
    const flags = [`-data-dir=${folder}`];
    const consul = crew.add(await ConsulServer.start({ open: true, flags }));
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
  crew: Crew,
  seed: string,
  instances: number,
): Promise<readonly Registration[]> {
  const registrations: Registration[] = [];
  const checks = [{ name: 'ready', ttlMs: 3_600_000, initialStatus: 'passing' }] as const;
  while (registrations.length < instances) {
    const first = registrations.length;
    const name = `machine-${first / instancesPerNode}`;
    const node = await createNode({ name, bind: '127.0.0.1:0', logger: false });
    crew.add({ [Symbol.asyncDispose]: () => node.shutdown() });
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
  readonly #byPort = new Map<number, number>();
  readonly #byMirror = new Map<string, number>();
  readonly #changedAt = new Map<number, number>();

  constructor(reader: Registry) {
    (reader as ServiceRegistry).changed$.subscribe((changed) => {
      const changes = [...changed.values()].flat();
      for (const { now } of changes) this.#count(now, 1);
      for (const { before } of changes) this.#count(before, -1);
    });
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
    if (this.#byPort.get(port) === 0) this.gaps += 1;
    const at = Number(meta['at'] ?? 0);
    if (at <= (this.#changedAt.get(port) ?? 0)) return;
    this.#changedAt.set(port, at);
    this.lagMs = Math.max(this.lagMs, Date.now() - at);
  }
}
