/**
 * Registers copies on a server, through as many registries as they need. Each registry has its own lease or session,
 * and holds no more services than a node may. One session for all copies would endanger ZooKeeper: it logs the paths of
 * an ending session in one transaction, and cannot read that log again if the transaction exceeds `jute.maxbuffer`.
 */

import { FolkmootError } from '../../model/error.ts';
import { highestNodeLimits } from '../../model/messages/highest-limits.ts';
import { timerDelay } from '../../utils/timer.ts';
import type { ServiceInput } from '../../registry/api.ts';
import type { ServerRegistry } from '../server-registry.ts';
import type { CopyWriter, OfferedCopy } from './copy-writer.ts';

/** The pause after a failed connection. Without it, each further copy would wait for a timeout of its own. */
const reconnectMs = 10_000;

/** What each further registry adds to the TTL, as a share of it. A successor has that long to replace its copies. */
const furtherTtlShare = 1 / 2;

export interface ServerWriterOptions {
  readonly name: string;
  /** The TTL of the first registry. */
  readonly ttlMs: number;
  /** The interval between renewals, if there are few enough copies. */
  readonly renewMs: number;
  /** The least that each copy adds to that interval. A third of the TTL stays the longest. */
  readonly renewMsEach: number;
  readonly copiesMax: number;
  readonly writesMax?: number | undefined;
  /** Opens a registry that removes the services of a dead process automatically. */
  connect(
    this: void,
    options: { readonly name: string; readonly ttlMs: number },
  ): Promise<ServerRegistry>;
  now(this: void): number;
}

interface Shard {
  readonly registry: Promise<ServerRegistry>;
  /** The number of its copies, including those that are being registered. */
  size: number;
  failedAt?: number;
}

export class ServerWriter implements CopyWriter {
  readonly #options: ServerWriterOptions;
  readonly #shards: Shard[] = [];
  /** It is made once, because each round of copying can try thousands of copies that do not fit. */
  readonly #full: FolkmootError;
  #isHandingOver = false;

  private constructor(options: ServerWriterOptions) {
    const max = options.copiesMax;
    const message = `One mirror keeps at most ${max} copies on this kind of server. Divide the services among several mirrors with -service.`;
    const details = { limit: 'copiesMax', value: max + 1, max };
    this.#options = options;
    this.#full = new FolkmootError('ERR_SERVICE_LIMIT', message, details);
  }

  /** @throws the error of the first connection. */
  static async open(options: ServerWriterOptions): Promise<ServerWriter> {
    const writer = new ServerWriter(options);
    await writer.#connect(0).registry;
    return writer;
  }

  get writesMax(): number | undefined {
    return this.#options.writesMax;
  }

  beginHandOver(): void {
    this.#isHandingOver = true;
  }

  async register(input: ServiceInput): Promise<OfferedCopy> {
    if (this.#copies >= this.#options.copiesMax) throw this.#full;
    const shard = this.#shardWithRoom();
    shard.size += 1;
    try {
      const registration = await (await shard.registry).register(input);
      return {
        update: (change) => registration.update(change),
        report: (check, status) => registration.report(check, status),
        deregister: async () => {
          await registration.deregister();
          shard.size -= 1;
        },
      };
    } catch (error) {
      shard.size -= 1;
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const opened = await Promise.allSettled(this.#shards.map(({ registry }) => registry));
    const registries = opened.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
    await Promise.all(registries.map((registry) => registry.close()));
  }

  get #copies(): number {
    return this.#shards.reduce((sum, { size }) => sum + size, 0);
  }

  #ttlMsOf(index: number): number {
    return timerDelay(Math.round(this.#options.ttlMs * (1 + index * furtherTtlShare)));
  }

  #shardWithRoom(): Shard {
    const index = this.#shards.findIndex(({ size }) => size < highestNodeLimits.servicesPerNodeMax);
    const shard = this.#shards[index];
    if (shard === undefined) return this.#connect(this.#shards.length);
    const isDue = this.#options.now() - (shard.failedAt ?? Infinity) >= reconnectMs;
    return isDue ? this.#connect(index) : shard;
  }

  #connect(index: number): Shard {
    const { name, connect, now, renewMs, renewMsEach } = this.#options;
    const node = index === 0 ? name : `${name}-${index + 1}`;
    const open = async (): Promise<ServerRegistry> => {
      const registry = await connect({ name: node, ttlMs: this.#ttlMsOf(index) });
      registry.setRenewalPolicy({
        renewMs: () => Math.max(renewMs, this.#copies * renewMsEach),
        restores: () => !this.#isHandingOver,
      });
      return registry;
    };
    const shard: Shard = {
      registry: open(),
      size: 0,
    };
    shard.registry.catch(() => {
      shard.failedAt = now();
    });
    this.#shards[index] = shard;
    return shard;
  }
}
