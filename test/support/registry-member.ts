/** A Folkmoot node among Go agents, in a process of its own, whose registry opens when it is told to. */

import { fileURLToPath } from 'node:url';

import type { Member } from '../../src/model/member.ts';
import type { CheckOutput, CheckStatus } from '../../src/model/service.ts';
import type {
  RegistryStats,
  ServiceChange,
  ServiceInput,
  ServiceInstance,
} from '../../src/registry/api.ts';
import { Child } from './child.ts';
import { freePort } from './ports.ts';
import type { Observer, View } from './view.ts';

/** An instance as every node should see it, whoever looks. */
export type KnownInstance = Pick<
  ServiceInstance,
  | 'node'
  | 'service'
  | 'id'
  | 'port'
  | 'tags'
  | 'meta'
  | 'weight'
  | 'zone'
  | 'mode'
  | 'status'
  | 'checks'
  | 'epoch'
  | 'version'
>;

/** A member failed, and this could be resolved of it in the turn in which that was told. */
export interface ToldFailure {
  readonly name: string;
  readonly resolved: readonly string[];
}

export interface RegistryMemberOptions {
  readonly name: string;
  readonly tags?: Readonly<Record<string, string>>;
  /** Default: a free one. Who comes back gives its old one. */
  readonly port?: number;
  /** Base64 key. */
  readonly encrypt?: string;
}

/** Orders that may wait for their answer at once. */
const ordersMax = 1_000;

const program = fileURLToPath(new URL('registry-member-process.mjs', import.meta.url));

/** Starts a process with one node in it, with the lan profile; its registry is still closed. */
export async function startRegistryMember(options: RegistryMemberOptions): Promise<RegistryMember> {
  const { name, tags = {}, encrypt, port = await freePort('127.0.0.1') } = options;
  const member = new RegistryMember({ name, port, tags });
  try {
    await member.start(encrypt);
    return member;
  } catch (error) {
    await member.kill();
    throw error;
  }
}

export class RegistryMember implements Observer, AsyncDisposable {
  readonly name: string;
  readonly port: number;
  readonly address: string;
  tags: Readonly<Record<string, string>>;
  readonly #child: Child;
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  readonly #ready: Promise<unknown>;
  #serial = 0;

  constructor({ name, port, tags }: Required<Omit<RegistryMemberOptions, 'encrypt'>>) {
    this.name = name;
    this.port = port;
    this.tags = tags;
    this.address = `127.0.0.1:${port}`;
    this.#child = new Child({ command: process.execPath, args: [program], ipc: true });
    this.#ready = this.#answerTo(0);
    this.#child.process.on('message', (answer: Answer) => this.#take(answer));
    void this.#child.ended.then(() => {
      const error = `the process ended\n${this.#child.text()}`;
      for (const id of this.#waiting.keys()) this.#take({ id, ok: false, error });
    });
  }

  async start(encryptKey: string | undefined): Promise<void> {
    await this.#ready;
    const { name, tags, address: bind } = this;
    await this.#order('start', { profile: 'lan', name, tags, bind, encryptKey });
  }

  /** Opens the registry: the member has the capability tag from then on. */
  async open(): Promise<void> {
    await this.#order('open', {});
    const self = (await this.members()).find(({ name }) => name === this.name);
    this.tags = Object.fromEntries(self?.tags ?? []);
  }

  async join(...addresses: readonly string[]): Promise<void> {
    await this.#order('join', addresses);
  }

  async members(): Promise<readonly Member[]> {
    return (await this.#order('members')) as readonly Member[];
  }

  async view(): Promise<View> {
    const entries = (await this.members()).map(({ name, ip, port, status, tags }) => {
      return [name, { address: `${ip}:${port}`, status, tags: Object.fromEntries(tags) }] as const;
    });
    return Object.fromEntries(entries);
  }

  async register(service: ServiceInput): Promise<void> {
    await this.#order('register', service);
  }

  async update(id: string, change: ServiceChange): Promise<void> {
    await this.#order('update', id, change);
  }

  async report(id: string, check: string, status: CheckStatus): Promise<void> {
    await this.#order('report', id, check, status, `now ${status}`);
  }

  async deregister(id: string): Promise<void> {
    await this.#order('deregister', id);
  }

  /** All instances that this node knows, in any state, ordered by node and id. */
  async catalogue(): Promise<readonly KnownInstance[]> {
    return (await this.#order('catalogue')) as readonly KnownInstance[];
  }

  /** What this node offers itself. */
  async own(): Promise<readonly KnownInstance[]> {
    return (await this.#order('own')) as readonly KnownInstance[];
  }

  async resolve(service: string): Promise<readonly KnownInstance[]> {
    return (await this.#order('resolve', service)) as readonly KnownInstance[];
  }

  async outputs(place: Pick<ServiceInstance, 'node' | 'id'>): Promise<readonly CheckOutput[]> {
    return (await this.#order('outputs', place)) as readonly CheckOutput[];
  }

  async failures(): Promise<readonly ToldFailure[]> {
    return (await this.#order('failures')) as readonly ToldFailure[];
  }

  async stats(): Promise<RegistryStats> {
    return (await this.#order('stats')) as RegistryStats;
  }

  /** Ends the process at once, as `kill -9` does. */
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
      if (error !== null) this.#take({ id, ok: false, error: error.message });
    });
    return answered;
  }

  #take(answer: Answer): void {
    this.#waiting.get(answer.id)?.(answer);
    this.#waiting.delete(answer.id);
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

type Answer =
  | { readonly id: number; readonly ok: true; readonly value: unknown }
  | { readonly id: number; readonly ok: false; readonly error: string };
