/**
 * Plays a deploy in the simulator: it replaces the servers in turn, and goes on when `readinessOf` says ready. It also
 * runs on the last release, so it imports only types, and uses only the calls of that release.
 */

import type { FolkmootNode, stopOnSignals } from '../../../src/index.ts';
import type {
  createRegistry,
  FolkmootRegistry,
  Partitions,
  readinessOf,
} from '../../../src/registry/index.ts';
import type { startCluster, TestCluster } from '../../../src/testing/index.ts';
import type { Deploy } from './deploys.ts';

/** The functions of the build under test. */
export interface Library {
  readonly startCluster: typeof startCluster;
  readonly createRegistry: typeof createRegistry;
  readonly readinessOf: typeof readinessOf;
  readonly stopOnSignals: typeof stopOnSignals;
}

export interface DeployOutcome {
  /** A read fails if its partition has no quorum at two looks in a row. */
  failedReads: number;
  /** The looks at which the status said `no-holder` twice in a row. */
  outagesReported: number;
  /** The partitions that servers owned, but did not hold, when they became ready. */
  lackingWhenReady: number;
  /** The calls of `acquire` that had to fetch a whole partition. */
  copiesMoved: number;
  longestStopMs: number;
  deployMs: number;
  /** Whether a server never stopped, or never became ready. */
  hangs: boolean;
  readonly warnings: string[];
}

interface Disk {
  readonly files: Set<number>;
  note?: string;
}

interface Server {
  readonly registry: FolkmootRegistry;
  readonly partitions: Partitions;
}

const lookEveryMs = 250;
const foundingMs = 5_000;
/** Longer than a server waits before it warns that partitions wait. */
const afterDeployMs = 20_000;
const hangsAfterMs = 120_000;

export async function playDeploy(
  library: Library,
  deploy: Deploy,
  seed: number,
): Promise<DeployOutcome> {
  return new RollingDeploy(library, deploy).play(seed);
}

class RollingDeploy {
  readonly #library: Library;
  readonly #deploy: Deploy;
  readonly #all: readonly number[];
  readonly #disks = new Map<string, Disk>();
  readonly #outcome: DeployOutcome = {
    failedReads: 0,
    outagesReported: 0,
    lackingWhenReady: 0,
    copiesMoved: 0,
    longestStopMs: 0,
    deployMs: 0,
    hangs: false,
    warnings: [],
  };
  #cluster!: TestCluster<Server>;
  #isDeploying = false;
  /** The server through which a user reads. It is never the one that is being replaced. */
  #reader = '';
  #lastLook = { refused: new Set<number>(), hasOutage: false };

  constructor(library: Library, deploy: Deploy) {
    this.#library = library;
    this.#deploy = deploy;
    this.#all = [...Array(deploy.count).keys()];
  }

  async play(seed: number): Promise<DeployOutcome> {
    const { servers, networkMs } = this.#deploy;
    const names = Array.from({ length: servers }, (_, at) => `log-${at}`);
    const network = { delay: { kind: 'uniform', minMs: networkMs / 5, maxMs: networkMs } } as const;
    const warn = (_: object, text: string): void => void this.#outcome.warnings.push(text);
    const logger = { debug() {}, info() {}, warn, error: warn };
    const options = { nodes: [...names], seed, network, node: { logger } };
    using cluster = await this.#library.startCluster(options, (node) => this.#startServer(node));
    this.#cluster = cluster;
    await cluster.run(foundingMs);

    this.#isDeploying = true;
    const beganAt = cluster.now;
    for (const [at, name] of names.entries()) {
      this.#reader = names[(at + 1) % servers]!;
      names[at] = await this.#replace(name);
      if (this.#outcome.hangs) break;
    }
    this.#outcome.deployMs = cluster.now - beganAt;
    await this.#readFor(afterDeployMs);
    return this.#outcome;
  }

  async #startServer(node: FolkmootNode): Promise<Server> {
    const { count, copies, copyMs, openMs, syncMs, saveNoteMs } = this.#deploy;
    const disk = this.#disks.getOrInsert(node.name, { files: new Set() });
    const registry = await this.#library.createRegistry(node);
    this.#library.stopOnSignals(registry);
    const partitions = registry.partitions('log', { count, copies });
    await partitions.own({
      stored: [...disk.files],
      note: disk.note,
      saveNote: async (text) => {
        await work(saveNoteMs);
        disk.note = text;
      },
      acquire: async (partition, { signal }) => {
        if (this.#isDeploying) {
          const isStored = disk.files.has(partition);
          await work(isStored ? openMs : copyMs, signal);
          if (!isStored) this.#outcome.copiesMoved += 1;
        }
        disk.files.add(partition);
      },
      sync: () => work(syncMs),
      release: (partition) => void disk.files.delete(partition),
    });
    await registry.register({ service: 'log', port: 80 });
    return { registry, partitions };
  }

  /** Returns the name of the server that has taken the place. */
  async #replace(name: string): Promise<string> {
    const { method, downMs } = this.#deploy;
    if (method === 'new name') {
      const successor = this.#cluster.add(`${name}-new`);
      await this.#awaitReadiness(successor);
      await this.#stop(name);
      return successor;
    }
    await this.#stop(name);
    if (this.#outcome.hangs) return name;
    await this.#readFor(downMs);
    this.#cluster.restart(name);
    await this.#awaitReadiness(name);
    return name;
  }

  async #stop(name: string): Promise<void> {
    const [cluster, { method }] = [this.#cluster, this.#deploy];
    if (method === 'planRestart')
      await cluster.call(name, ({ partitions }) => partitions.planRestart());
    const beganAt = cluster.now;
    if (method === 'kill') cluster.crash(name);
    else await cluster.play({ steps: [{ kind: 'stop', node: name }] });
    await this.#readUntil(() => !cluster.isRunning(name));
    this.#outcome.longestStopMs = Math.max(this.#outcome.longestStopMs, cluster.now - beganAt);
  }

  async #awaitReadiness(name: string): Promise<void> {
    await this.#readUntil(() => {
      const server = this.#cluster.apps.get(name);
      if (server === undefined || !this.#library.readinessOf(server.registry).isReady) return false;
      const { partitions } = server;
      const owned = this.#all.filter((partition) =>
        partitions.ownersOfPartition(partition).some(({ node }) => node === name),
      );
      this.#outcome.lackingWhenReady += owned.filter((own) => !partitions.holds(own)).length;
      return true;
    });
    await this.#readFor(this.#deploy.pauseMs);
  }

  #readFor(ms: number): Promise<void> {
    const endAt = this.#cluster.now + ms;
    return this.#readUntil(() => this.#cluster.now >= endAt);
  }

  async #readUntil(isDone: () => boolean): Promise<void> {
    const giveUpAt = this.#cluster.now + hangsAfterMs;
    while (!isDone()) {
      if (this.#cluster.now >= giveUpAt) {
        this.#outcome.hangs = true;
        return;
      }
      await this.#cluster.run(lookEveryMs);
      this.#look();
    }
  }

  /** During a move, a quorum can briefly be out of reach. So only what lasts until the next look counts. */
  #look(): void {
    const running = this.#cluster.apps;
    const { partitions } = running.get(this.#reader)!;
    const refused = new Set(this.#all.filter((at) => !hasQuorum(at, partitions, running)));
    const hasOutage = partitions.status()?.counts['no-holder'] !== 0;
    this.#outcome.failedReads += refused.intersection(this.#lastLook.refused).size;
    if (hasOutage && this.#lastLook.hasOutage) this.#outcome.outagesReported += 1;
    this.#lastLook = { refused, hasOutage };
  }
}

/** Counts the answers to a read as the manual does. */
function hasQuorum(
  partition: number,
  reader: Partitions,
  running: ReadonlyMap<string, Server>,
): boolean {
  const asked = reader.holdersOfPartition(partition).map(({ node }) => node);
  const quorums = asked.flatMap((name) => {
    const holder = running.get(name)?.partitions;
    return holder?.holds(partition) ? holder.quorumOf(partition, asked) : [];
  });
  return quorums.length >= Math.max(2, ...quorums);
}

/** Takes virtual time, in the process of a simulated server. */
function work(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    setTimeout(resolve, ms);
    signal?.addEventListener('abort', () => reject(signal.reason));
  });
}
