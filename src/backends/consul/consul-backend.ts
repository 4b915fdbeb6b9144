/**
 * Consul as the server of a registry. Services are registered at an agent, each with a check that the process
 * renews (TTL), and one for each of its own checks.
 */

import { setTimeout as pauseFor } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';

import type { Backend, Entry, Sink, Wanted } from '../backend.ts';
import { objectOf } from '../entry-json.ts';
import { isLoopback } from '../../model/address.ts';
import { agentAddress } from './agent-address.ts';
import { straysOf, wrongEntries } from './consul-audit.ts';
import type { Found } from './consul-audit.ts';
import { demandRoutable } from './consul-client.ts';
import type { ConsulClient } from './consul-client.ts';
import { aliveCheckId, serviceId } from './consul-ids.ts';
import { isSameButForResults, toConsul } from './consul-layout.ts';
import type { ConsulRegistration } from './consul-layout.ts';
import { ServiceWatches } from './service-watches.ts';

export interface ConsulBackendOptions {
  readonly ttlMs: number;
  readonly datacenter: string | undefined;
  /** Which services to follow; `undefined`: all. */
  readonly services: readonly string[] | undefined;
  readonly connectionsMax: number;
}

export class ConsulBackend implements Backend {
  readonly product = 'Consul';
  readonly renewMs: number;
  readonly #client: ConsulClient;
  readonly #options: ConsulBackendOptions;
  /** What the agent has of this registry, by id. */
  readonly #registered = new Map<string, ConsulRegistration>();
  /** Whether the agent can have anything of this registry. */
  #hasWritten = false;
  /** Consul cannot deregister on a condition, so a registration waits until strays are gone. */
  #sweep: Promise<unknown> = Promise.resolve();

  constructor(client: ConsulClient, options: ConsulBackendOptions) {
    this.#client = client;
    this.#options = options;
    this.renewMs = Math.floor(options.ttlMs / 3);
  }

  /** An agent on this machine knows the address that the cluster uses; to another one, this machine has its own. */
  async ownAddress(signal: AbortSignal): Promise<string> {
    const local = this.#client.localAddress ?? '';
    return isLoopback(local) ? agentAddress(this.#client, signal) : local;
  }

  follow(sink: Sink, signal: AbortSignal): Promise<void> {
    const { datacenter, connectionsMax, services } = this.#options;
    return new Promise((_resolve, reject) => {
      const watches = new ServiceWatches({
        client: this.#client,
        sink,
        signal,
        datacenter,
        services,
        connectionsMax,
        now: () => performance.now(),
        pause: (ms, aborted) => pauseFor(ms, undefined, { signal: aborted }),
        failed: reject,
      });
      watches.start();
    });
  }

  async put(entry: Entry, signal: AbortSignal): Promise<void> {
    demandRoutable(entry.record.service);
    this.#hasWritten = true;
    await this.#sweep;
    const registration = toConsul(entry, this.#options.ttlMs);
    const { id, body } = registration;
    const before = this.#registered.get(id);
    const isSame = before !== undefined && isSameButForResults(before, registration);
    if (!isSame || !(await this.#report(registration, before, signal))) {
      // Until it is done, nobody knows what the agent has.
      this.#registered.delete(id);
      const query = { 'replace-existing-checks': 'true' };
      const path = ['agent', 'service', 'register'];
      await this.#client.ask({ method: 'PUT', path, query, body }, signal);
      // Agents give a check that they have known the status which it had then.
      await this.#report(registration, undefined, signal);
    }
    this.#registered.set(id, registration);
  }

  remove(entry: Entry, signal: AbortSignal): Promise<void> {
    return this.#deregister(serviceId(entry), signal);
  }

  async #deregister(id: string, signal: AbortSignal): Promise<void> {
    this.#registered.delete(id);
    const path = ['agent', 'service', 'deregister', id];
    await this.#client.askIfKnown({ method: 'PUT', path }, signal);
  }

  async renew(entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]> {
    const leader = await this.#client.read({ path: ['status', 'leader'] }, signal);
    if (leader === '') throw new Error('the cluster has no leader');
    const gone = await Promise.all(
      entries.map(async (entry) => {
        const id = serviceId(entry);
        const path = ['agent', 'check', 'pass', aliveCheckId(id)];
        if (await this.#client.askIfKnown({ method: 'PUT', path }, signal)) return [];
        this.#registered.delete(id);
        return [entry];
      }),
    );
    return gone.flat();
  }

  /** Compares with the agent, whose own anti-entropy keeps the catalog as it is. */
  async audit(wanted: Wanted, signal: AbortSignal): Promise<readonly Entry[]> {
    if (!this.#hasWritten) return [];
    // The filters only shorten the answers; other names would have to be escaped.
    const part = /[\w-]+$/.exec(wanted.node)?.[0];
    const read = async (list: string, field: string): Promise<unknown> => {
      const query = { filter: part && `"${part}/" in ${field}` };
      return Object.values(
        objectOf(await this.#client.read({ path: ['agent', list], query }, signal)),
      );
    };
    const services = await read('services', 'ID');
    const found = { services, checks: await read('checks', 'ServiceID') } as Found;
    // The services of earlier processes expire by their TTL.
    const sweep = straysOf(found, wanted, wanted.epoch).map((id) => this.#deregister(id, signal));
    this.#sweep = Promise.allSettled(sweep);
    await Promise.all(sweep);
    const wrong = wrongEntries(found, wanted, (entry) => toConsul(entry, this.#options.ttlMs));
    for (const entry of wrong) this.#registered.delete(serviceId(entry));
    return wrong;
  }

  close(): Promise<void> {
    this.#client.close();
    return Promise.resolve();
  }

  /** Reports the results that are new. Returns whether the agent knows the checks. */
  async #report(
    { results }: ConsulRegistration,
    before: ConsulRegistration | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    const changed = [...results].filter(
      ([id, result]) => !isDeepStrictEqual(before?.results.get(id), result),
    );
    const answers = await Promise.all(
      changed.map(([id, body]) =>
        this.#client.send({ method: 'PUT', path: ['agent', 'check', 'update', id], body }, signal),
      ),
    );
    return answers.every(({ status }) => status < 300);
  }
}
