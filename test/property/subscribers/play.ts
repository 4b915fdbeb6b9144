/** Plays a scenario in the simulator, and then compares each consumer's list with its source's. */

import { expect } from 'vitest';

import type { FolkmootNode } from '../../../src/index.ts';
import { createObserver } from '../../../src/observer/index.ts';
import type { ClusterObserver, ObservedRegistry } from '../../../src/observer/index.ts';
import { connectRpc, serveRpc } from '../../../src/ports/rpc/index.ts';
import type { RpcServer } from '../../../src/ports/rpc/index.ts';
import { NodeBackend } from '../../../src/ports/rpc/node-backend.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';
import {
  agentConsumers,
  described,
  followConsumers,
  instancesOf,
  listOf,
  memberConsumers,
  presentIn,
  registryConsumers,
  service,
} from './consumers.ts';
import type { Consumer, List } from './consumers.ts';
import { storedMachines } from './stored-machine.ts';
import type { StoredMachine } from './stored-machine.ts';
import { subjects, witnesses } from './scenarios.ts';
import type { Change, Ending, Restart, Step, Scenario, Subject, Witness } from './scenarios.ts';

interface App {
  readonly registry: Registry;
  readonly consumers: Consumer[];
  /** The tag of the instance. It differs in each process. */
  readonly life: string;
}

export async function playScenario({ seed, isProxied, steps }: Scenario): Promise<void> {
  const telling = await Telling.start(seed, isProxied);
  for (const step of steps) await telling.take(step);
  await telling.compare();
}

/** What each server does at its next start. */
class Plans {
  readonly roles = new Map<string, string>();
  readonly restarts = new Map<string, Restart>();
  #changes = 0;

  newRole(name: string): string {
    const role = `role-${(this.#changes += 1)}`;
    this.roles.set(name, role);
    return role;
  }
}

function subscribe(node: FolkmootNode, registry: Registry): Consumer[] {
  const { event$ } = new NodeBackend(node, { presentFirst: true });
  return [
    ...memberConsumers(node),
    ...followConsumers(node),
    ...agentConsumers("an agent's handler", node, event$),
    ...registryConsumers(registry, node.name),
  ];
}

async function serve(node: FolkmootNode, life: string, plans: Plans): Promise<App> {
  const restart = plans.restarts.get(node.name);
  if (restart?.registry === 'after-ready') await node.ready();
  const registry = await createRegistry(node);
  await registry.register(service, { port: 80, tags: [life] });
  const consumers = subscribe(node, registry);
  if (restart?.tags === 'other-after-the-join') {
    await node.ready();
    await node.setTags({ role: plans.newRole(node.name) });
  }
  return { registry, consumers, life };
}

/** Connects a client to the node's own RPC port, as an agent opens it. */
async function streamOverRpc(node: FolkmootNode): Promise<Consumer[]> {
  await serveRpc(node, { listen: '127.0.0.1:7374', presentFirst: true });
  const client = await connectRpc({ address: '127.0.0.1:7374' });
  return agentConsumers('an RPC stream', node, client.stream('*'));
}

interface Reader {
  readonly name: string;
  readonly source: Pick<FolkmootNode, 'members'>;
  readonly registry: ObservedRegistry;
  readonly consumers: readonly Consumer[];
}

/** Expects that a node or an observer lists what really runs, and that its consumers agree with it. */
function expectRight(
  { name, source, registry, consumers }: Reader,
  members: List,
  instances: List,
): void {
  expect(listOf(presentIn(source), described), `the members of ${name}`).toEqual(members);
  // A frozen registry keeps the instances of failed members on purpose.
  const fresh = registry.resolve(service).filter(({ isStale }) => !isStale);
  expect(instancesOf(fresh), `the instances of ${name}`).toEqual(instances);
  for (const consumer of consumers)
    expect(consumer.kept(), `${consumer.name} on ${name}`).toEqual(consumer.listed());
}

class Telling {
  readonly #cluster: TestCluster<App>;
  readonly #plans: Plans;
  readonly #machines: StoredMachine[] = [];
  #observer: ClusterObserver | undefined;
  readonly #observing: Consumer[] = [];
  #source: { readonly name: Witness; readonly port: RpcServer } | undefined;
  #moves = 0;

  private constructor(cluster: TestCluster<App>, plans: Plans) {
    this.#cluster = cluster;
    this.#plans = plans;
  }

  static async start(seed: number, isProxied: boolean): Promise<Telling> {
    const plans = new Plans();
    const cluster = await startCluster(
      {
        nodes: [...witnesses, ...subjects],
        seed,
        network: { isProxied },
        node: (name) => ({
          // Each start reads the tags again.
          get tags() {
            return { role: plans.roles.get(name) ?? 'first' };
          },
          ...(subjects.includes(name as Subject) && { seeds: [...witnesses] }),
        }),
      },
      (node, { restarts }) => serve(node, `life-${restarts}`, plans),
    );
    const telling = new Telling(cluster, plans);
    await telling.#watch();
    return telling;
  }

  async take({ change, thenMs, subscribeAfterMs, isStored, nextSource }: Step): Promise<void> {
    const cluster = this.#cluster;
    await cluster.call('watcher', () => {
      for (const machine of this.#machines) {
        if (isStored) machine.store();
      }
    });
    if (nextSource !== undefined) await this.#closeSource();
    await this.#change(change);
    if (subscribeAfterMs !== undefined) {
      await cluster.run(subscribeAfterMs);
      await cluster.call('watcher', ({ consumers, registry }, node) =>
        consumers.push(...subscribe(node, registry)),
      );
    }
    await cluster.run(thenMs);
    if (nextSource !== undefined) await this.#openSource(nextSource);
    await cluster.call('watcher', () => {
      for (const machine of this.#machines) machine.restore();
    });
  }

  async compare(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.settle();
    const running = [...cluster.apps].map(([name, app]) => ({ name, ...app }));
    const members = listOf(running, ({ name }) => described(cluster.node(name).local));
    const instances = listOf(
      running,
      ({ name, life }) => `${cluster.node(name).local.ip}:80 ${life}`,
    );
    const observer = this.#observer as ClusterObserver;
    const readers = [
      ...running.map((app) => ({ ...app, source: cluster.node(app.name) })),
      {
        name: 'the observer',
        source: observer,
        registry: observer.registry,
        consumers: this.#observing,
      },
    ];
    for (const reader of readers) expectRight(reader, members, instances);
  }

  /** Adds the consumers that only the watcher's process has. */
  async #watch(): Promise<void> {
    const cluster = this.#cluster;
    await this.#openSource('watcher');
    const address = witnesses.map((name) => cluster.node(name).local.ip);
    await cluster.call('watcher', async ({ consumers }, node) => {
      const observer = await createObserver({ address, logger: false });
      this.#observer = observer;
      const own = storedMachines(node, subjects);
      const observed = storedMachines(observer, subjects);
      this.#machines.push(...own, ...observed);
      consumers.push(...own, ...(await streamOverRpc(node)));
      this.#observing.push(
        ...observed,
        ...memberConsumers(observer),
        ...registryConsumers(observer.registry, ''),
      );
    });
  }

  async #openSource(name: Witness): Promise<void> {
    const port = await this.#cluster.call(name, (_, node) =>
      serveRpc(node, { listen: `${node.local.ip}:7373`, allowUnauthenticated: true }),
    );
    this.#source = { name, port };
  }

  async #closeSource(): Promise<void> {
    const source = this.#source;
    if (source !== undefined) await this.#cluster.call(source.name, () => source.port.close());
  }

  async #change(change: Change): Promise<void> {
    const cluster = this.#cluster;
    switch (change.kind) {
      case 'restart':
        return this.#restart(change);
      case 'end':
        return this.#end(change.server, change.ending);
      case 'set-tags':
        if (!cluster.apps.has(change.server)) return;
        return cluster.call(change.server, (_, node) =>
          node.setTags({ role: this.#plans.newRole(node.name) }),
        );
      case 'force-leave':
        return cluster.call('spare', async (_, node) => {
          await node.forceLeave(change.server, { prune: change.prune });
        });
      case 'lose-thread':
        cluster.crash('watcher', { thread: true });
        await cluster.until(() => cluster.node('watcher').state === 'restarting');
        return cluster.until(() => cluster.node('watcher').state === 'alive');
      default:
        return change satisfies never;
    }
  }

  async #restart(restart: Restart): Promise<void> {
    const { server } = restart;
    await this.#end(server, restart.ending);
    await this.#cluster.run(restart.downMs);
    this.#plans.restarts.set(server, restart);
    if (restart.tags === 'other') this.#plans.newRole(server);
    const ip = restart.address === 'other' ? `10.9.0.${(this.#moves += 1)}` : undefined;
    this.#cluster.restart(server, { ip });
    await this.#cluster.run(0);
  }

  async #end(server: Subject, ending: Ending): Promise<void> {
    if (!this.#cluster.isRunning(server)) return;
    if (ending === 'stop') await this.#cluster.stop(server);
    else this.#cluster.crash(server, { host: ending === 'power-loss' });
  }
}
