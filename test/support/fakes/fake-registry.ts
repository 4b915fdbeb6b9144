/** A registry without a cluster: services are what a test says. */

import { Observable, Subject } from 'rxjs';

import { askedForOptions } from '../../../src/clients/client-options.ts';
import type {
  ChangeSet,
  DrainOptions,
  Registration,
  Registry,
  ResolveOptions,
  ServiceChange,
  ServiceInput,
  ServiceInstance,
} from '../../../src/registry/api.ts';
import { shuffle } from '../../../src/utils/random.ts';
import type { Random } from '../../../src/utils/random.ts';
import type { ServiceMode } from '../../../src/model/services/service.ts';
import { recordOf } from './service-record.ts';

/** What clients and plugins use of a registry. */
export type FakeRegistryParts = Pick<
  Registry,
  'resolve' | 'watch' | 'waitFor' | 'register' | 'reachability'
>;

export class FakeRegistry {
  /** In the order in which `resolve` gives them, unless a strategy says otherwise. */
  #instances: readonly ServiceInstance[] = [];
  readonly #changed = new Subject<void>();
  #turn = 0;
  /** All that was asked for, by `resolve`; not the first question of a client, which has its options read. */
  readonly resolved: ResolveOptions[] = [];
  /** What was done to registrations, in order. */
  readonly log: string[] = [];
  /** Set by a test to have the instances in random order, as in the real registry by default. */
  random: Random | undefined;
  /** Set by a test to hold a drain until it says so. */
  holdDrain: Promise<void> | undefined;

  /** Set by a test, before it makes a client, to answer pings. */
  reachability: Registry['reachability'];

  /** How many watches are open. */
  watches = 0;
  /** How many were ever opened. */
  watched = 0;

  get instances(): readonly ServiceInstance[] {
    return this.#instances;
  }

  /** Replaces all instances of all services. */
  set(instances: readonly ServiceInstance[]): void {
    this.#instances = instances;
    this.#changed.next();
  }

  add(instance: ServiceInstance): void {
    this.set([...this.#instances, instance]);
  }

  remove(port: number): void {
    this.set(this.#instances.filter((one) => one.port !== port));
  }

  /** The part of the interface that clients take. */
  asRegistry(): FakeRegistryParts {
    return {
      reachability: this.reachability,
      resolve: ((service: string, options: ResolveOptions = {}) =>
        this.#resolve(service, options)) as Registry['resolve'],
      watch: ((service: string, options: ResolveOptions = {}) =>
        this.#watch(service, options)) as Registry['watch'],
      waitFor: ((service: string, options: ResolveOptions & { signal?: AbortSignal } = {}) =>
        this.#waitFor(service, options)) as Registry['waitFor'],
      register: ((input: ServiceInput) => this.#register(input)) as Registry['register'],
    };
  }

  #resolve(service: string, options: ResolveOptions): readonly ServiceInstance[] {
    if (service !== askedForOptions) this.resolved.push(options);
    if ((options.key === undefined) === (options.strategy === 'rendezvous')) {
      throw new Error('a key goes with the strategy rendezvous, and that with a key');
    }
    const all = this.#matching(service, options);
    if (all.length < 2) return all;
    if (options.strategy === 'round-robin') {
      this.#turn += 1;
      const at = this.#turn % all.length;
      return [...all.slice(at), ...all.slice(0, at)];
    }
    if (options.strategy === 'rendezvous') {
      const at = (options.key ?? '').length % all.length;
      return [...all.slice(at), ...all.slice(0, at)];
    }
    return this.random === undefined ? all : shuffle([...all], this.random);
  }

  #matching(
    service: string,
    { tag, zone, hasPort = false, healthy = true }: ResolveOptions,
  ): readonly ServiceInstance[] {
    const tags = tag === undefined ? [] : [tag].flat();
    return this.#instances.filter(
      (one) =>
        one.service === service &&
        tags.every((each) => one.tags.includes(each)) &&
        (!hasPort || one.port > 0) &&
        (zone === undefined || one.zone === zone) &&
        (healthy === false ||
          (one.mode === 'serving' &&
            one.status !== 'critical' &&
            (one.nodeStatus !== 'failed' || one.isStale))),
    );
  }

  #watch(service: string, options: ResolveOptions): Observable<ChangeSet> {
    return new Observable((subscriber) => {
      this.watches += 1;
      this.watched += 1;
      let revision = 0;
      let instances: readonly ServiceInstance[] = [];
      const tell = (): void => {
        revision += 1;
        const before = instances;
        instances = this.#matching(service, options);
        const added = instances.filter((one) => !before.includes(one));
        const removed = before.filter((one) => !instances.includes(one));
        const changes = { added, removed, changed: [], previous: [] };
        subscriber.next({ service, revision, instances, ...changes });
      };
      tell();
      const subscription = this.#changed.subscribe(tell);
      return () => {
        this.watches -= 1;
        subscription.unsubscribe();
      };
    });
  }

  #waitFor(
    service: string,
    { signal, ...options }: ResolveOptions & { readonly signal?: AbortSignal },
  ): Promise<readonly ServiceInstance[]> {
    return new Promise((resolve, reject) => {
      const subscription = this.#watch(service, options).subscribe(({ instances }) => {
        if (instances.length > 0) resolve(instances);
      });
      signal?.addEventListener('abort', () => {
        subscription.unsubscribe();
        reject(signal.reason as Error);
      });
    });
  }

  async #register(input: ServiceInput): Promise<Registration> {
    const { service, id = service } = input;
    const present = (): ServiceInstance | undefined =>
      this.#instances.find((one) => one.service === service && one.id === id);
    const setMode = (mode: ServiceMode): void => {
      this.set(this.#instances.map((one) => (one === present() ? { ...one, mode } : one)));
    };
    this.log.push(`register ${id}`);
    this.inputs.push(input);
    this.add(
      instanceAt({
        service,
        id,
        port: input.port ?? 0,
        tags: input.tags ?? [],
        ...(input.address !== undefined && { address: input.address }),
      }),
    );
    const deregister = async (): Promise<void> => {
      if (present() !== undefined) this.log.push(`deregister ${id}`);
      this.set(this.#instances.filter((one) => one !== present()));
    };
    return {
      service,
      id,
      get instance() {
        return present();
      },
      update: async (_change: ServiceChange) => {},
      maintenance: async (isOn: boolean) => {
        setMode(isOn ? 'maintenance' : 'serving');
      },
      drain: async (options?: DrainOptions) => {
        this.log.push(`drain ${id} ${options?.graceMs ?? 'default'}`);
        setMode('draining');
        await this.holdDrain;
      },
      report: async () => {},
      deregister,
      [Symbol.asyncDispose]: deregister,
    };
  }

  /** All that was registered. */
  readonly inputs: ServiceInput[] = [];
}

/** An instance as the registry would show it. */
export function instanceAt(
  given: Partial<ServiceInstance> & Pick<ServiceInstance, 'port'>,
): ServiceInstance {
  const { service = 'log', address = '127.0.0.1', port } = given;
  const { taggedAddresses: _none, ...record } = recordOf(service);
  return {
    ...record,
    node: `${address}:${port}`,
    address,
    meta: {},
    status: 'passing',
    nodeStatus: 'alive',
    isStale: false,
    epoch: 1,
    version: 1,
    time: 1,
    ...given,
  };
}
