/** Nodes with registries in processes of their own, one each, so that they can be killed and blocked. */

import { fileURLToPath } from 'node:url';

import type { CheckOutput, CheckStatus } from '../../src/model/service.ts';
import type {
  DrainOptions,
  Freeze,
  RegistryStats,
  ResolveOptions,
  ServiceChange,
  ServiceInput,
  ServiceInstance,
  WatchOptions,
} from '../../src/registry/api.ts';
import type { RegistryOptions } from '../../src/registry/options/registry-options.ts';
import { Child } from './child.ts';
import { freePort } from './ports.ts';
import { waitFor } from './wait-for.ts';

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

type Answer =
  | { readonly id: number; readonly ok: true; readonly value: unknown }
  | { readonly id: number; readonly ok: false; readonly error: string };

const program = fileURLToPath(new URL('service-host-process.mjs', import.meta.url));
const killer = fileURLToPath(new URL('worker-killer.cjs', import.meta.url));

/** Orders that may wait for their answer at once. */
const ordersMax = 1_000;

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
  readonly #child: Child;
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  readonly #ready: Promise<unknown>;
  #address = '';
  #serial = 0;

  constructor(name: string) {
    this.name = name;
    const args = ['--require', killer, program];
    this.#child = new Child({ command: process.execPath, args, ipc: true });
    this.#ready = this.#answerTo(0);
    this.#child.process.on('message', (answer: Answer) => {
      this.#waiting.get(answer.id)?.(answer);
      this.#waiting.delete(answer.id);
    });
    void this.#child.ended.then(() => {
      const error = `${name}: the process ended\n${this.#child.text()}`;
      for (const [id, answer] of this.#waiting) answer({ id, ok: false, error });
      this.#waiting.clear();
    });
  }

  get address(): string {
    return this.#address;
  }

  async create(bind: string, options: RegistryOptions): Promise<void> {
    await this.#ready;
    this.#address = (await this.#order('create', { name: this.name, bind }, options)) as string;
  }

  async join(...others: readonly RegistryHost[]): Promise<void> {
    const addresses = others.map(({ address }) => address);
    await this.#order('join', addresses);
  }

  async leave(): Promise<void> {
    await this.#order('leave');
  }

  async statuses(): Promise<Readonly<Record<string, string>>> {
    return (await this.#order('statuses')) as Record<string, string>;
  }

  /** How often its thread died and was started again. */
  async restarts(): Promise<number> {
    return (await this.#order('restarts')) as number;
  }

  async register(input: ServiceInput): Promise<void> {
    await this.#order('register', input);
  }

  /** Reports these results, one after the other, to a TTL check. */
  async report(id: string, check: string, statuses: readonly CheckStatus[]): Promise<void> {
    await this.#order('report', id, check, statuses);
  }

  async update(id: string, change: ServiceChange): Promise<void> {
    await this.#order('update', id, change);
  }

  async deregister(id: string): Promise<void> {
    await this.#order('deregister', id);
  }

  async drain(options: DrainOptions): Promise<void> {
    await this.#order('drain', options);
  }

  async resolve(
    service: string,
    options: ResolveOptions = {},
  ): Promise<readonly ServiceInstance[]> {
    return (await this.#order('resolve', service, options)) as ServiceInstance[];
  }

  async outputs(instance: Pick<ServiceInstance, 'node' | 'id'>): Promise<readonly CheckOutput[]> {
    return (await this.#order('outputs', instance)) as CheckOutput[];
  }

  async stats(): Promise<RegistryStats> {
    return (await this.#order('stats')) as RegistryStats;
  }

  async watch(service: string, options: WatchOptions = {}): Promise<void> {
    await this.#order('watch', service, options);
  }

  async freeze(): Promise<Freeze> {
    return (await this.#order('freeze')) as Freeze;
  }

  /** What `watch` told since. */
  async watched(service: string): Promise<readonly HeardChange[]> {
    return (await this.#order('watched', service)) as HeardChange[];
  }

  /** Everything that is known, a line for each instance, sorted. */
  async catalogue(): Promise<readonly string[]> {
    return (await this.#order('catalogue')) as string[];
  }

  /** What it offers itself, in the same lines. */
  async own(): Promise<readonly string[]> {
    return (await this.#order('own')) as string[];
  }

  async churn(perSecond: number, ms: number): Promise<ChurnResult> {
    return (await this.#order('churn', perSecond, ms)) as ChurnResult;
  }

  /** Blocks the main thread in one go. Resolves when it runs again. */
  async block(ms: number): Promise<void> {
    await this.#order('block', ms);
  }

  /** Makes every worker thread of the process end itself, from inside. */
  async killWorkers(how: 'exit' | 'throw'): Promise<void> {
    await this.#order('killWorkers', how);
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

  #order(order: string, ...args: readonly unknown[]): Promise<unknown> {
    if (this.#waiting.size >= ordersMax) throw new Error('too many orders at once');
    this.#serial += 1;
    const id = this.#serial;
    const answered = this.#answerTo(id);
    this.#child.process.send({ id, order, args }, (error) => {
      if (error === null) return;
      this.#waiting.get(id)?.({ id, ok: false, error: `${this.name}: ${error.message}` });
      this.#waiting.delete(id);
    });
    return answered;
  }

  #answerTo(id: number): Promise<unknown> {
    const answered = new Promise<unknown>((resolve, reject) => {
      this.#waiting.set(id, (answer) => {
        if (answer.ok) resolve(answer.value);
        else reject(new Error(`${this.name}: ${answer.error}`));
      });
    });
    // A test that ends early leaves answers that nobody hears any more; who waits hears them still.
    answered.catch(() => undefined);
    return answered;
  }
}
