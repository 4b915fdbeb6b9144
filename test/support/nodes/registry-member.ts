/** A Folkmoot node among Go agents, in a process of its own, whose registry opens when it is told to. */

import { fileURLToPath } from 'node:url';

import type { Member } from '../../../src/model/members/member.ts';
import type { CheckOutput, CheckStatus } from '../../../src/model/services/service.ts';
import type {
  RegistryStats,
  ServiceChange,
  ServiceInput,
  ServiceInstance,
} from '../../../src/registry/api.ts';
import { OrderedChild } from '../processes/ordered-child.ts';
import { freePort } from '../machine/ports.ts';
import type { Observer, View } from '../agents/view.ts';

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
  readonly #child = new OrderedChild({ args: [program] });

  constructor({ name, port, tags }: Required<Omit<RegistryMemberOptions, 'encrypt'>>) {
    this.name = name;
    this.port = port;
    this.tags = tags;
    this.address = `127.0.0.1:${port}`;
  }

  async start(encryptKey: string | undefined): Promise<void> {
    await this.#child.ready;
    const { name, tags, address: bind } = this;
    await this.#child.order('start', { profile: 'lan', name, tags, bind, encryptKey });
  }

  /** Opens the registry: the member has the capability tag from then on. */
  async open(): Promise<void> {
    await this.#child.order('open', {});
    const self = (await this.members()).find(({ name }) => name === this.name);
    this.tags = Object.fromEntries(self?.tags ?? []);
  }

  async join(...addresses: readonly string[]): Promise<void> {
    await this.#child.order('join', addresses);
  }

  members(): Promise<readonly Member[]> {
    return this.#child.order('members');
  }

  async view(): Promise<View> {
    const entries = (await this.members()).map(({ name, ip, port, status, tags }) => {
      return [name, { address: `${ip}:${port}`, status, tags: Object.fromEntries(tags) }] as const;
    });
    return Object.fromEntries(entries);
  }

  async register(service: ServiceInput): Promise<void> {
    await this.#child.order('register', service);
  }

  async update(id: string, change: ServiceChange): Promise<void> {
    await this.#child.order('update', id, change);
  }

  async report(id: string, check: string, status: CheckStatus): Promise<void> {
    await this.#child.order('report', id, check, status, `now ${status}`);
  }

  async deregister(id: string): Promise<void> {
    await this.#child.order('deregister', id);
  }

  /** All instances that this node knows, in any state, ordered by node and id. */
  catalogue(): Promise<readonly KnownInstance[]> {
    return this.#child.order('catalogue');
  }

  /** What this node offers itself. */
  own(): Promise<readonly KnownInstance[]> {
    return this.#child.order('own');
  }

  resolve(service: string): Promise<readonly KnownInstance[]> {
    return this.#child.order('resolve', service);
  }

  outputs(place: Pick<ServiceInstance, 'node' | 'id'>): Promise<readonly CheckOutput[]> {
    return this.#child.order('outputs', place);
  }

  failures(): Promise<readonly ToldFailure[]> {
    return this.#child.order('failures');
  }

  stats(): Promise<RegistryStats> {
    return this.#child.order('stats');
  }

  /** Ends the process at once, as `kill -9` does. */
  async kill(): Promise<void> {
    await this.#child.kill();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}
