/**
 * Offers services by the RPC port of an agent. The agent outlives this process, so each service has a TTL check that
 * is renewed from here, and is deregistered when that expires.
 */

import { FolkmootError } from '../../model/error.ts';
import type { CheckStatus } from '../../model/service.ts';
import type { ServiceChange, ServiceInput } from '../../registry/api.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { ExtensionName } from '../../ports/rpc/server/extensions.ts';
import type { OfferedCopy, CopyTarget } from './offers.ts';

/** The name of that check. */
const lifeCheck = 'mirror';

/** How many renewals fit into a TTL. */
const renewalsPerTtl = 3;

/** The fields of a copy that came with 0.3.0. */
const wideFields: ReadonlySet<string> = new Set([
  'taggedAddresses',
  'warningWeight',
  'enableTagOverride',
] satisfies (keyof ServiceInput)[]);

export class AgentOffers implements CopyTarget {
  readonly #client: RpcClient;
  readonly #ttlMs: number;
  /** What the agent is to have, by id. */
  readonly #inputs = new Map<string, ServiceInput>();
  readonly #timer: NodeJS.Timeout;
  #renewing: Promise<void> | undefined;
  /** Resolves when the replacements that have begun are over. */
  #replaced: Promise<unknown> = Promise.resolve();
  /** Whether the agent is older than 0.3.0, and knows no {@link wideFields}. */
  #isNarrow = false;

  /** `client` has to reconnect by itself. It is closed with the offers. */
  constructor(client: RpcClient, ttlMs: number) {
    this.#client = client;
    this.#ttlMs = ttlMs;
    this.#timer = setInterval(() => {
      // Never rejects.
      this.#renewing ??= this.#renewAll().finally(() => {
        this.#renewing = undefined;
      });
    }, ttlMs / renewalsPerTtl);
  }

  async register(input: ServiceInput, orphan?: string): Promise<OfferedCopy> {
    const id = input.id ?? input.service;
    if (orphan === undefined) await this.#put(id, input);
    else {
      // One after another, so that one free place on the agent is enough for a takeover.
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

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#renewing;
    try {
      await Promise.all([...this.#inputs.keys()].map((id) => this.#deregister(id)));
    } catch {
      // What is not deregistered expires.
    }
    await this.#client.close();
  }

  async #replace(orphan: string, id: string, input: ServiceInput): Promise<void> {
    try {
      await this.#put(id, input);
    } catch (error) {
      if (!isRefused(error) || !error.message.includes('The limit ')) throw error;
      // There is no room for both, not even for a moment.
      await this.#deregister(orphan);
      return this.#put(id, input);
    }
    // If this fails, it expires.
    return this.#deregister(orphan).catch(() => undefined);
  }

  async #update(id: string, change: ServiceChange): Promise<void> {
    const input = { ...this.#inputs.get(id), ...change } as ServiceInput; // Registered before.
    await this.#change(id, input);
    this.#inputs.set(id, input);
  }

  async #change(id: string, input: ServiceInput): Promise<void> {
    const { service: _service, id: _id, ...fields } = this.#withLife(input);
    await this.#send('folkmoot-update', { ...fields, id });
  }

  /** Registers a service. The agent may have it already, if the answer to an earlier request was lost. */
  async #put(id: string, input: ServiceInput): Promise<void> {
    try {
      await this.#send('folkmoot-register', this.#withLife(input));
    } catch (refusal) {
      if (!isRefused(refusal)) throw refusal;
      try {
        await this.#change(id, input);
      } catch {
        throw refusal;
      }
    }
  }

  /** Sends a service, without the fields that the agent does not know. */
  async #send(command: ExtensionName, service: object): Promise<void> {
    if (!this.#isNarrow) {
      try {
        await this.#client.ask(command, service);
        return;
      } catch (error) {
        if (!isRefused(error) || !error.message.includes('There is no option ')) throw error;
        this.#isNarrow = true;
      }
    }
    const known = Object.entries(service).filter(([name]) => !wideFields.has(name));
    await this.#client.ask(command, Object.fromEntries(known));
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
      // The agent has no such service any more.
    }
  }

  async #renewAll(): Promise<void> {
    for (const [id, input] of this.#inputs) {
      try {
        await this.#client.ask('folkmoot-report', { id, check: lifeCheck, status: 'passing' });
      } catch (error) {
        // Without a connection, the next renewal tries again.
        if (!isRefused(error)) return;
        await this.#registerAgain(id, input);
      }
    }
  }

  /** The agent has started again, or could not be reached for so long that the service expired. */
  async #registerAgain(id: string, input: ServiceInput): Promise<void> {
    if (!this.#inputs.has(id)) return;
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

/** Whether the agent has refused the request. */
function isRefused(error: unknown): error is FolkmootError {
  return FolkmootError.is(error) && error.code === 'ERR_RPC';
}
