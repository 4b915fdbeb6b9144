/**
 * Registers services through an agent's RPC port. The agent might keep running after this process dies. So each service
 * gets a TTL check that this process renews. The agent deregisters the service when that check expires.
 */

import type { Subscription } from 'rxjs';

import { FolkmootError } from '../../model/error.ts';
import type { CheckStatus } from '../../model/services/service.ts';
import type { ServiceChange, ServiceInput } from '../../registry/api.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { agentLosses } from './agent-heartbeat.ts';
import type { OfferedCopy, CopyWriter } from './copy-writer.ts';

/** The name of the TTL check that this process renews for each copied service. */
const lifeCheck = 'mirror';

const renewalsPerTtl = 3;

export class AgentWriter implements CopyWriter {
  readonly #client: RpcClient;
  readonly #ttlMs: number;
  /** The services that the agent should have, by id. */
  readonly #inputs = new Map<string, ServiceInput>();
  readonly #timer: NodeJS.Timeout;
  readonly #heartbeat: Subscription;
  #renewing: Promise<void> | undefined;
  /** The queue of calls to `#replace`. Each call replaces a service copy that a dead mirror process left behind. */
  #replaced: Promise<unknown> = Promise.resolve();
  #isHandingOver = false;

  /** `client` must reconnect automatically. Disposing of this object closes `client`. */
  constructor(client: RpcClient, ttlMs: number) {
    this.#client = client;
    this.#ttlMs = ttlMs;
    // The subscription ends a silent connection, so that the client reconnects.
    this.#heartbeat = agentLosses(client).subscribe();
    this.#timer = setInterval(() => {
      // `#renewAll` never rejects, so the promise needs no error handler.
      this.#renewing ??= this.#renewAll().finally(() => {
        this.#renewing = undefined;
      });
    }, ttlMs / renewalsPerTtl);
  }

  async register(input: ServiceInput, orphan?: string): Promise<OfferedCopy> {
    const id = input.id ?? input.service;
    if (orphan === undefined) await this.#put(id, input);
    else {
      // Replace one old copy at a time, because each replacement briefly needs room for an extra service in the agent.
      const replaced = this.#replaced.then(() => this.#replace(orphan, id, input));
      this.#replaced = replaced.catch(() => undefined);
      await replaced;
    }
    this.#inputs.set(id, input);
    return {
      update: (change) => this.#update(id, change),
      report: (check, status) => this.#report(id, check, status),
      deregister: () => this.#deregister(id),
    };
  }

  beginHandOver(): void {
    this.#isHandingOver = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#renewing;
    try {
      await Promise.all([...this.#inputs.keys()].map((id) => this.#deregister(id)));
    } catch {
      // Ignore the error, because any remaining services expire by their TTL.
    }
    this.#heartbeat.unsubscribe();
    await this.#client.close();
  }

  async #replace(orphan: string, id: string, input: ServiceInput): Promise<void> {
    try {
      await this.#put(id, input);
    } catch (error) {
      if (!isRefused(error) || !error.message.includes('The limit ')) throw error;
      // The agent has no room for an extra service. Deregister the old copy (`orphan`), then register the new copy.
      await this.#deregister(orphan);
      return this.#put(id, input);
    }
    // A failed deregistration is harmless, because the old copy expires by its TTL anyway.
    return this.#deregister(orphan).catch(() => undefined);
  }

  async #update(id: string, change: ServiceChange): Promise<void> {
    const input = { ...this.#inputs.get(id), ...change } as ServiceInput; // `#inputs` supplies the required fields.
    await this.#change(id, input);
    this.#inputs.set(id, input);
  }

  async #change(id: string, input: ServiceInput): Promise<void> {
    const { service: _service, id: _id, ...fields } = this.#withLife(input);
    await this.#client.ask('folkmoot-update', { ...fields, id });
  }

  /** Registers a service, or updates the service if the agent already has it (for example after a lost reply). */
  async #put(id: string, input: ServiceInput): Promise<void> {
    try {
      await this.#client.ask('folkmoot-register', this.#withLife(input));
    } catch (refusal) {
      if (!isRefused(refusal)) throw refusal;
      try {
        await this.#change(id, input);
      } catch {
        throw refusal;
      }
    }
  }

  async #report(id: string, check: string, status: CheckStatus): Promise<void> {
    await this.#client.ask('folkmoot-report', { id, check, status });
    const input = this.#inputs.get(id);
    if (input === undefined) return;
    const checks = (input.checks ?? []).map((one) =>
      one.name === check ? { ...one, initialStatus: status } : one,
    );
    this.#inputs.set(id, { ...input, checks });
  }

  async #deregister(id: string): Promise<void> {
    this.#inputs.delete(id);
    try {
      await this.#client.ask('folkmoot-deregister', { id });
    } catch (error) {
      if (!isRefused(error)) throw error;
      // Ignore a refusal. It means that the agent no longer has the service, so nothing is left to deregister.
    }
  }

  async #renewAll(): Promise<void> {
    for (const id of this.#inputs.keys()) {
      try {
        await this.#client.ask('folkmoot-report', { id, check: lifeCheck, status: 'passing' });
      } catch (error) {
        // Any error other than a refusal means a lost connection. Stop, and try again at the next renewal.
        if (!isRefused(error)) return;
        await this.#registerAgain(id);
      }
    }
  }

  /** Registers a service again. The agent loses a service when the agent restarts or the service's TTL expires. */
  async #registerAgain(id: string): Promise<void> {
    const input = this.#inputs.get(id);
    if (input === undefined || this.#isHandingOver) return;
    try {
      await this.#put(id, input);
    } catch {
      // The next renewal tries again.
    }
  }

  #withLife(input: ServiceInput): ServiceInput {
    const life = {
      name: lifeCheck,
      ttlMs: this.#ttlMs,
      initialStatus: 'passing',
      deregisterCriticalAfterMs: 1,
    } as const;
    return { ...input, checks: [...(input.checks ?? []), life] };
  }
}

function isRefused(error: unknown): error is FolkmootError {
  return FolkmootError.is(error) && error.code === 'ERR_RPC';
}
