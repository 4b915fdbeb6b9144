/**
 * Runs the real code of partitions on a registry that only passes records on, in virtual time. Without gossip and HTTP,
 * a scenario takes about a millisecond.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { BehaviorSubject, NEVER, scan } from 'rxjs';

import type { FolkmootError } from '../../../src/model/error.ts';
import { partitionsMetaKey } from '../../../src/model/services/partitions-meta.ts';
import type { Registry, ServiceInstance } from '../../../src/registry/api.ts';
import { LocalRegistration } from '../../../src/registry/own-services/local-registration.ts';
import type { Attachment } from '../../../src/registry/own-services/registration-types.ts';
import type { PartitionsOptions } from '../../../src/registry/partitions/api.ts';
import { decodeClaim, encodeClaim } from '../../../src/registry/partitions/claims/claim.ts';
import type { Claim } from '../../../src/registry/partitions/claims/claim.ts';
import { authorOf, shortHashOf } from '../../../src/registry/partitions/claims/peers.ts';
import { ServicePartitions } from '../../../src/registry/partitions/service-partitions.ts';
import { lifetimes } from '../../../src/registry/serving/lifetime.ts';
import type { RunningServer } from '../../../src/registry/serving/lifetime.ts';

const first = new Set([0]);
const traits: Record<string, readonly [Partial<ServiceInstance>, Partial<Claim>?]> = {
  held: [{}, { held: first }],
  surplus: [{}, { surplus: first }],
  stored: [{}, { stored: first }],
  wanted: [{}, { wanted: first }],
  unsynced: [{}, { unsynced: first }],
  declined: [{}, { declined: first, failure: 'acquire-ENOSPC' }],
  failing: [{}, { failing: first, failure: 'sync-EPIPE' }],
  hanging: [{}, { failing: first, failure: 'sync-timeout' }],
  bad: [{}, { unsynced: first, failing: first, failure: 'copy-EIO' }],
  onDisk: [{}, { disk: 'd', cluster: 'c' }],
  witness: [{}, { disk: 'w', cluster: 'c', witnessed: first }],
  missingX: [{}, { blocked: first, awaited: new Map([['x', first]]) }],
  blocked: [{}, { blocked: first }],
  old: [{}, { age: 'old' }],
  new: [{}, { age: 'new' }],
  earlier: [{}, { hasEarlierRules: true }],
  unsigned: [{}, { author: [] }],
  forged: [{}, { author: ['x', 'y'] }],
  count8: [{}, { count: 8 }],
  copies1: [{}, { copies: 1 }],
  copies3: [{}, { copies: 3 }],
  restarting: [{ mode: 'draining' }, { restartMs: 60_000 }],
  draining: [{ mode: 'draining' }],
  maintenance: [{ mode: 'maintenance' }],
  critical: [{ status: 'critical' }],
  suspect: [{ nodeStatus: 'suspect' }],
  failed: [{ nodeStatus: 'failed' }],
  stale: [{ isStale: true }],
  restarted: [{ epoch: 2 }],
  weightless: [{ weight: 0 }],
  second: [{ id: 'second' }],
};

function plainInstance(node: string): ServiceInstance {
  const health = { mode: 'serving', status: 'passing', nodeStatus: 'alive', isStale: false };
  const place = { node, id: 'log', address: node, port: 80, weight: 1, zone: '', epoch: 1 };
  return { service: 'log', meta: {}, ...place, ...health } as ServiceInstance;
}

/** The instances of a service with one partition, from a text such as `a held, b held suspect`. */
export function instancesOf(text: string, copies: number): ServiceInstance[] {
  return (text.match(/\w[^,]*/g) ?? []).map((one) => {
    const [node = '', ...words] = one.split(' ');
    const instance = plainInstance(node);
    const claim = { ...decodeClaim(`1.${copies}.g.g`)!, author: authorOf(instance) };
    for (const [ofInstance, ofClaim] of words.map((word) => traits[word]!)) {
      Object.assign(instance, ofInstance);
      Object.assign(claim, ofClaim);
    }
    // The releases up to 0.16.0 have this field for a disk.
    const value = encodeClaim(claim) + (claim.hasEarlierRules ? '.og' : '');
    return Object.assign(instance, { meta: { [partitionsMetaKey]: value } });
  });
}

export class Time {
  #now = 0;
  #ids = 0;
  readonly #timers = new Set<{ readonly at: number; run(): void }>();

  now(): number {
    return this.#now;
  }

  /** The same ids in each run, but in no order. */
  randomId(): string {
    return shortHashOf(String((this.#ids += 1)));
  }

  get timerCount(): number {
    return this.#timers.size;
  }

  after(ms: number, run: () => void): () => void {
    const timer = { at: this.#now + ms, run };
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  }

  /** Ends early if the signal is aborted. */
  pause(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.after(ms, resolve);
      signal?.addEventListener('abort', () => (cancel(), resolve()));
    });
  }

  async run(ms: number): Promise<void> {
    const end = this.#now + ms;
    await nextTurn();
    for (;;) {
      // This lets all promises settle, and costs less than a turn of the event loop.
      await new Promise((resolve) => process.nextTick(resolve));
      let next;
      for (const timer of this.#timers) if (timer.at < (next?.at ?? Infinity)) next = timer;
      if (next === undefined || next.at > end) break;
      this.#timers.delete(next);
      this.#now = next.at;
      next.run();
    }
    this.#now = end;
  }
}

/** One process with one registered instance. */
export class Server {
  readonly partitions: ServicePartitions;
  readonly warnings: string[] = [];
  instance: ServiceInstance;
  /** While this is set, the registry refuses a new claim. */
  isRefusing = false;
  onPublish: (instance: ServiceInstance) => void = () => {};
  #others: readonly ServiceInstance[] = [];
  #attachment: Attachment | undefined;
  #running: RunningServer | undefined;
  readonly #time: Time;
  readonly #registrations = new Map<string, unknown>();
  readonly #listed = new BehaviorSubject({ instances: this.#others });
  readonly #freeze = new BehaviorSubject({ isFrozen: false });

  constructor(time: Time, node: string, options: PartitionsOptions) {
    this.#time = time;
    this.instance = plainInstance(node);
    const warn = (_: object, text: string) => this.warnings.push(text);
    const lifetime = {
      log: { debug() {}, warn, error: warn },
      addServer: (running: RunningServer) => ((this.#running = running), () => {}),
      addFollower: () => () => {},
    };
    const registry = {
      [lifetimes]: [lifetime],
      registrations: this.#registrations,
      freeze$: this.#freeze,
      ready: async () => {},
      watch: (_: string, { healthy = true }) =>
        healthy ? NEVER : this.#listed.pipe(scan(changesTo, { instances: [] })),
      resolve: (_: string, { healthy = true }) => (healthy ? [] : this.#listed.value.instances),
    } as unknown as Registry;
    this.#freeze.subscribe((freeze) => Object.assign(registry, { freeze }));
    // The partitions must find their own registration among the others of the process.
    for (const [service, id] of [
      ['web', 'log'],
      ['log', 'other'],
    ]) {
      const fields = { service: { value: service }, input: { value: { id } } };
      this.#registrations.set(
        `${service} ${id}`,
        Object.create(LocalRegistration.prototype, fields),
      );
    }
    this.#registrations.set('log', this.#registration());
    this.partitions = new ServicePartitions(
      { registries: [registry], clock: time, randomId: () => time.randomId(), owning: new Set() },
      'log',
      options,
    );
  }

  get claim(): Claim | undefined {
    return decodeClaim(this.instance.meta[partitionsMetaKey] ?? '');
  }

  get readiness(): string | undefined {
    return this.#running?.status;
  }

  see(others: readonly ServiceInstance[]): void {
    this.#others = others;
    this.#listed.next({
      instances: this.#registrations.size > 0 ? [...others, this.instance] : others,
    });
  }

  change(fields: Partial<ServiceInstance>): void {
    this.instance = { ...this.instance, ...fields };
    this.see(this.#others);
    this.onPublish(this.instance);
  }

  freeze(isFrozen: boolean): void {
    this.#freeze.next({ isFrozen });
  }

  deregister(): void {
    this.#registrations.clear();
    this.see(this.#others);
  }

  /** Drains for at most 20 s. */
  async stop(): Promise<{ isLate: boolean; error: FolkmootError | undefined }> {
    const deadline = new AbortController();
    this.#time.after(20_000, () => deadline.abort());
    let error: FolkmootError | undefined;
    await this.#running?.stopBy(deadline.signal, (failure) => (error = failure));
    return { isLate: deadline.signal.aborted, error };
  }

  #registration(): unknown {
    const attach = async (attachment: Attachment | undefined) => {
      if (this.isRefusing) throw new Error('refused');
      this.#attachment = attachment;
      this.change({ meta: attachment?.meta ?? {} });
    };
    const drain = ({ signal }: { signal: AbortSignal }) => {
      this.change({ mode: 'draining' });
      return this.#attachment?.handOver(signal);
    };
    return Object.create(LocalRegistration.prototype, {
      service: { value: 'log' },
      input: { value: { id: 'log' } },
      instance: { get: () => this.instance },
      isDraining: { get: () => this.instance.mode === 'draining' },
      attach: { value: attach },
      drain: { value: drain },
    });
  }
}

type Listed = { readonly instances: readonly ServiceInstance[] };

function changesTo({ instances: before }: Listed, { instances }: Listed) {
  const added = instances.filter((one) => !before.includes(one));
  const removed = before.filter((one) => !instances.includes(one));
  return { instances, added, removed, changed: [], previous: [] };
}
