/**
 * Registers services in Consul's catalog under a member of its pool, as its agents do: no agent has them, and
 * they live as long as the member, by its gossip. Reads are those of {@link ConsulBackend}.
 */

import type { Backend, Entry, Sink, Wanted } from '../backend.ts';
import { objectOf } from '../entry-json.ts';
import { jsonOf } from '../http-servers.ts';
import { straysOf, wrongEntries } from './consul-audit.ts';
import type { Found, ServiceCheck } from './consul-audit.ts';
import type { ConsulBackend } from './consul-backend.ts';
import { demandRoutable } from './consul-client.ts';
import type { ConsulClient } from './consul-client.ts';
import { aliveCheckId, plainServiceId } from './consul-ids.ts';
import { toConsul } from './consul-layout.ts';
import type { ConsulRegistration } from './consul-layout.ts';

/** The member to which the services belong. */
export interface CatalogOwner {
  readonly name: string;
  readonly ip: string;
  /** Whether it takes part in the gossip. What is written after its leave would bring it back into the catalog. */
  isAlive(this: void): boolean;
}

/** How long a service waits for its node before it counts as not written yet. */
const arrivalMs = 3_000;

export class CatalogBackend implements Backend {
  readonly product = 'Consul';
  readonly renewMs: number;
  readonly #client: ConsulClient;
  readonly #reader: ConsulBackend;
  readonly #owner: CatalogOwner;
  /** Consul cannot deregister on a condition, so a registration waits until strays are gone. */
  #sweep: Promise<unknown> = Promise.resolve();

  constructor(client: ConsulClient, reader: ConsulBackend, owner: CatalogOwner) {
    this.#client = client;
    this.#reader = reader;
    this.#owner = owner;
    this.renewMs = reader.renewMs;
  }

  ownAddress(): Promise<string> {
    return Promise.resolve(this.#owner.ip);
  }

  follow(sink: Sink, signal: AbortSignal): Promise<void> {
    return this.#reader.follow(sink, signal);
  }

  async put(entry: Entry, signal: AbortSignal): Promise<void> {
    const { name } = this.#owner;
    demandRoutable(entry.record.service);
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
    const old = known.filter(({ ServiceID, CheckID }) => ServiceID === id && !wanted.has(CheckID));
    await Promise.all(old.map(({ CheckID }) => this.#write('deregister', { CheckID }, signal)));
  }

  async remove(entry: Entry, signal: AbortSignal): Promise<void> {
    await this.#write('deregister', { ServiceID: plainServiceId(entry) }, signal);
  }

  /** There is no lease to renew. */
  renew(_entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]> {
    return this.#reader.renew([], signal);
  }

  /** No agent puts the catalog right for these services. It also loses them when the node counts as left for a while. */
  async audit(wanted: Wanted, signal: AbortSignal): Promise<readonly Entry[]> {
    const { name, isAlive } = this.#owner;
    const node = await this.#client.read({ path: ['catalog', 'node', name] }, signal);
    const checks = await this.#client.read({ path: ['health', 'node', name] }, signal);
    if (!isAlive()) return [];
    const found = {
      services: Object.values(objectOf(objectOf(node)['Services'])),
      checks,
    } as Found;
    // A snapshot can bring back the services of earlier processes, and no TTL would ever remove them.
    const sweep = straysOf(found, wanted, 1).map((ServiceID) =>
      this.#write('deregister', { ServiceID }, signal),
    );
    this.#sweep = Promise.allSettled(sweep);
    await Promise.all(sweep);
    return wrongEntries(found, wanted, (entry) => this.#registrationOf(entry));
  }

  /** The gossip of the node stands for the check that a process renews. No path has the id, so it needs no escaping. */
  #registrationOf(entry: Entry): ConsulRegistration {
    const { id, body, results } = toConsul(entry, this.renewMs, plainServiceId(entry));
    const Checks = body.Checks.filter(({ CheckID }) => CheckID !== aliveCheckId(id));
    return { id, body: { ...body, Checks }, results };
  }

  /**
   * The checks of the owner and of its services. Waits a moment for the node, which Consul's leader adds after its
   * join. Services without it would make a node that nobody ever takes out of the catalog.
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
        throw new Error(`the node ${name} is not in the catalog: let it join an agent of Consul`);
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
