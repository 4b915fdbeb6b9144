/**
 * Registers services directly in Consul's catalog, without a Consul agent. The services belong to a Folkmoot node,
 * which is a member of Consul's gossip pool. The services count as healthy while that node is alive. This backend uses
 * {@link ConsulBackend} to read services.
 */

import type { Backend, Entry, RequestListener, Sink, Wanted } from '../backend.ts';
import { objectOf } from '../entries/entry-json.ts';
import { jsonOf } from '../transport/http-responses.ts';
import { isWrittenCheck, straysOf, wrongEntries } from './consul-audit.ts';
import type { Found, ServiceCheck } from './consul-audit.ts';
import type { ConsulBackend } from './consul-backend.ts';
import { assertRoutable } from './consul-client.ts';
import type { ConsulClient } from './consul-client.ts';
import { aliveCheckId, plainServiceId } from './consul-ids.ts';
import { toConsul } from './consul-layout.ts';
import type { ConsulRegistration } from './consul-layout.ts';

/** The member of Consul's gossip pool that owns the registered services. */
export interface CatalogOwner {
  readonly name: string;
  readonly ip: string;
  /**
   * The start time of this process. The backend removes services that earlier processes registered for this member.
   * If several processes share this member, the value is 0, and the backend keeps such services.
   */
  readonly ownedSince: number;
  /**
   * Whether the member is still in the gossip pool. Once it has left, callers must stop writing to Consul's catalog,
   * because a write would add the member to the catalog again.
   */
  isAlive(this: void): boolean;
}

/**
 * Maximum time that a write waits for this node to appear in Consul's catalog. If the node does not appear in time, the
 * write fails and is retried later.
 */
const arrivalMs = 3_000;

export class CatalogBackend implements Backend {
  readonly product = 'Consul';
  readonly renewMs: number;
  readonly isNameShared: boolean;
  readonly #client: ConsulClient;
  readonly #reader: ConsulBackend;
  readonly #owner: CatalogOwner;
  /**
   * Resolves when `audit` has finished deregistering unwanted services. `put` waits for this promise. Otherwise a late
   * deregistration could remove a new service that has the same id.
   */
  #sweep: Promise<unknown> = Promise.resolve();

  constructor(client: ConsulClient, reader: ConsulBackend, owner: CatalogOwner) {
    this.#client = client;
    this.#reader = reader;
    this.#owner = owner;
    this.renewMs = reader.renewMs;
    this.isNameShared = owner.ownedSince === 0;
  }

  ownAddress(): Promise<string> {
    return Promise.resolve(this.#owner.ip);
  }

  listen(listener: RequestListener): void {
    this.#client.listen(listener);
  }

  follow(sink: Sink, signal: AbortSignal): Promise<void> {
    return this.#reader.follow(sink, signal);
  }

  async put(entry: Entry, signal: AbortSignal): Promise<void> {
    const { name } = this.#owner;
    assertRoutable(entry.record.service);
    await this.#sweep;
    const known = await this.#checksOfNode(signal);
    const { id, body, results } = this.#registrationOf(entry);
    const checks = body.Checks.map(({ CheckID, Name, Status, Notes }) => {
      const check = { Node: name, ServiceID: id, CheckID, Name, Status, Notes };
      return { ...check, ...results.get(CheckID) };
    });
    const { Checks: _definitions, Name: Service, ...service } = body;
    await this.#write('register', { Service: { ...service, Service }, Checks: checks }, signal);
    const wanted = new Set(checks.map(({ CheckID }) => CheckID));
    const old = known.filter(
      (check) => check.ServiceID === id && isWrittenCheck(id, check) && !wanted.has(check.CheckID),
    );
    await Promise.all(old.map(({ CheckID }) => this.#write('deregister', { CheckID }, signal)));
  }

  async remove(entry: Entry, signal: AbortSignal): Promise<void> {
    await this.#write('deregister', { ServiceID: plainServiceId(entry) }, signal);
  }

  /** Only tests whether Consul answers. Services in the catalog have no lease, so there is nothing to renew. */
  async renew(_entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]> {
    await this.#reader.requireLeader(signal);
    return [];
  }

  /**
   * Compares Consul's catalog with `wanted`. The catalog can lose services, for example if Consul briefly believes that
   * the node has left. Normally a Consul agent restores lost services. This backend has no agent, so it must look for
   * lost services itself.
   */
  async audit(wanted: Wanted, signal: AbortSignal): Promise<readonly Entry[]> {
    const { name, isAlive } = this.#owner;
    const node = await this.#client.read({ path: ['catalog', 'node', name] }, signal);
    const checks = await this.#client.read({ path: ['health', 'node', name] }, signal);
    if (!isAlive()) return [];
    const found = {
      services: Object.values(objectOf(objectOf(node)['Services'])),
      checks,
    } as Found;
    // Also remove the services of earlier processes, because services in the catalog never expire. Every audit repeats
    // this step, because restoring a Consul snapshot can bring removed services back.
    const sweep = straysOf(found, wanted, this.#owner.ownedSince).map((ServiceID) =>
      this.#write('deregister', { ServiceID }, signal),
    );
    this.#sweep = Promise.allSettled(sweep);
    await Promise.all(sweep);
    return wrongEntries(found, wanted, (entry) => this.#registrationOf(entry));
  }

  /**
   * Builds an entry's registration for the catalog. The usual TTL check is left out, because Consul's `serfHealth`
   * check already shows whether the node is alive. The service id is not escaped, because it never appears in a URL.
   */
  #registrationOf(entry: Entry): ConsulRegistration {
    const { id, body, results } = toConsul(entry, this.renewMs, plainServiceId(entry));
    const Checks = body.Checks.filter(({ CheckID }) => CheckID !== aliveCheckId(id));
    return { id, body: { ...body, Checks }, results };
  }

  /**
   * Waits briefly for this node to appear in Consul's catalog, then returns the checks of the node and its services.
   * Registering a service before the node appears would make Consul create a node entry that is never removed.
   */
  async #checksOfNode(signal: AbortSignal): Promise<readonly ServiceCheck[]> {
    const { name, isAlive } = this.#owner;
    const path = ['health', 'node', name];
    const endsAt = performance.now() + arrivalMs;
    let { text, index } = await this.#client.ask({ path }, signal);
    for (;;) {
      const checks = jsonOf(text) as readonly ServiceCheck[];
      if (!isAlive()) throw new Error(`the node ${name} has left`);
      if (checks.some(({ CheckID }) => CheckID === 'serfHealth')) return checks;
      if (performance.now() >= endsAt) {
        throw new Error(`the node ${name} is not in the catalog: join it to a Consul agent`);
      }
      const query = { index: `${index}`, wait: '1s' };
      ({ text, index } = await this.#client.ask({ path, query, waitMs: 1_000 }, signal));
    }
  }

  close(): Promise<void> {
    return this.#reader.close();
  }

  async #write(what: 'register' | 'deregister', body: object, signal: AbortSignal): Promise<void> {
    const { name: Node, ip: Address } = this.#owner;
    const node = what === 'register' ? { Node, Address, SkipNodeUpdate: true } : { Node };
    const request = { method: 'PUT', path: ['catalog', what], body: { ...node, ...body } } as const;
    if (what === 'register') await this.#client.ask(request, signal);
    else await this.#client.askIfKnown(request, signal);
  }
}
