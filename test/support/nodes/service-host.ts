/** Nodes with registries in processes of their own, one each, so that they can be killed and blocked. */

import { fileURLToPath } from 'node:url';

import type { CheckOutput, CheckStatus } from '../../../src/model/services/service.ts';
import type {
  DrainOptions,
  Freeze,
  RegistryStats,
  ResolveOptions,
  ServiceChange,
  ServiceInput,
  ServiceInstance,
  WatchOptions,
} from '../../../src/registry/api.ts';
import type { RegistryOptions } from '../../../src/registry/options/registry-options.ts';
import { OrderedChild } from '../processes/ordered-child.ts';
import { freePort } from '../machine/ports.ts';
import { waitFor } from '../results/wait-for.ts';

/** An instance as a change-set named it. */
export interface NamedInstance {
  readonly node: string;
  readonly id: string;
  readonly status: CheckStatus;
  readonly nodeStatus: string;
}

/** A change-set that a process heard. */
export interface HeardChange {
  /** Milliseconds since the Unix epoch; all processes are on one machine. */
  readonly at: number;
  readonly added: readonly NamedInstance[];
  readonly removed: readonly NamedInstance[];
  readonly changed: readonly NamedInstance[];
  readonly instances: readonly NamedInstance[];
}

export interface ChurnResult {
  readonly registered: number;
  readonly deregistered: number;
  readonly errors: readonly string[];
  readonly ms: number;
}

const program = fileURLToPath(new URL('service-host-process.mjs', import.meta.url));
const killer = fileURLToPath(new URL('../faults/worker-killer.cjs', import.meta.url));

export interface RegistryHostOptions extends RegistryOptions {
  /** Where to gossip. Default: a free port. One that comes back has its address again. */
  readonly bind?: string;
}

/** Starts a process with one node and its registry. */
export async function startRegistryHost(
  name: string,
  { bind, ...options }: RegistryHostOptions = {},
): Promise<RegistryHost> {
  const host = new RegistryHost(name);
  try {
    await host.create(bind ?? `127.0.0.1:${await freePort('127.0.0.1')}`, options);
    return host;
  } catch (error) {
    await host.kill();
    throw error;
  }
}

/** Starts so many, `n-1` and so on, the others joined to the first. */
export async function startRegistryCluster(count: number): Promise<readonly RegistryHost[]> {
  const names = Array.from({ length: count }, (_, index) => `n-${index + 1}`);
  const hosts = await Promise.all(names.map((name) => startRegistryHost(name)));
  const [first, ...others] = hosts;
  if (first !== undefined) await Promise.all(others.map((host) => joinWhenItAnswers(host, first)));
  await waitFor(
    async () => {
      const all = await Promise.all(hosts.map((host) => host.statuses()));
      return all.every((seen) => names.every((name) => seen[name] === 'alive'));
    },
    { describe: `all ${count} see each other` },
  );
  return hosts;
}

/** On a busy machine a join may be answered too late. */
async function joinWhenItAnswers(host: RegistryHost, other: RegistryHost): Promise<void> {
  const join = async (): Promise<boolean> => {
    await host.join(other);
    return true;
  };
  await waitFor(join, { describe: `${host.name} joins ${other.name}`, deadlineMs: 60_000 });
}

export class RegistryHost implements AsyncDisposable {
  readonly name: string;
  readonly #child = new OrderedChild({ args: ['--require', killer, program] });
  #address = '';

  constructor(name: string) {
    this.name = name;
  }

  get address(): string {
    return this.#address;
  }

  async create(bind: string, options: RegistryOptions): Promise<void> {
    await this.#child.ready;
    this.#address = await this.#child.order('create', { name: this.name, bind }, options);
  }

  async join(...others: readonly RegistryHost[]): Promise<void> {
    const addresses = others.map(({ address }) => address);
    await this.#child.order('join', addresses);
  }

  async leave(): Promise<void> {
    await this.#child.order('leave');
  }

  statuses(): Promise<Readonly<Record<string, string>>> {
    return this.#child.order('statuses');
  }

  /** How often its thread died and was started again. */
  restarts(): Promise<number> {
    return this.#child.order('restarts');
  }

  async register(input: ServiceInput): Promise<void> {
    await this.#child.order('register', input);
  }

  /** Reports these results, one after the other, to a TTL check. */
  async report(id: string, check: string, statuses: readonly CheckStatus[]): Promise<void> {
    await this.#child.order('report', id, check, statuses);
  }

  async update(id: string, change: ServiceChange): Promise<void> {
    await this.#child.order('update', id, change);
  }

  async deregister(id: string): Promise<void> {
    await this.#child.order('deregister', id);
  }

  async drain(options: DrainOptions): Promise<void> {
    await this.#child.order('drain', options);
  }

  resolve(service: string, options: ResolveOptions = {}): Promise<readonly ServiceInstance[]> {
    return this.#child.order('resolve', service, options);
  }

  outputs(instance: Pick<ServiceInstance, 'node' | 'id'>): Promise<readonly CheckOutput[]> {
    return this.#child.order('outputs', instance);
  }

  stats(): Promise<RegistryStats> {
    return this.#child.order('stats');
  }

  async watch(service: string, options: WatchOptions = {}): Promise<void> {
    await this.#child.order('watch', service, options);
  }

  freeze(): Promise<Freeze> {
    return this.#child.order('freeze');
  }

  /** What `watch` told since. */
  watched(service: string): Promise<readonly HeardChange[]> {
    return this.#child.order('watched', service);
  }

  /** Everything that is known, a line for each instance, sorted. */
  catalogue(): Promise<readonly string[]> {
    return this.#child.order('catalogue');
  }

  /** What it offers itself, in the same lines. */
  own(): Promise<readonly string[]> {
    return this.#child.order('own');
  }

  churn(perSecond: number, ms: number): Promise<ChurnResult> {
    return this.#child.order('churn', perSecond, ms);
  }

  /** Blocks the main thread in one go. Resolves when it runs again. */
  async block(ms: number): Promise<void> {
    await this.#child.order('block', ms);
  }

  /** Makes every worker thread of the process end itself, from inside. */
  async killWorkers(how: 'exit' | 'throw'): Promise<void> {
    await this.#child.order('killWorkers', how);
  }

  /** Lets the whole process stand still until what is returned is called. */
  pause(): () => void {
    this.#child.signal('SIGSTOP');
    return () => this.#child.signal('SIGCONT');
  }

  /** Ends the process at once. */
  async kill(): Promise<void> {
    await this.#child.kill();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}
