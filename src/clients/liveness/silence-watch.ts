/** Watches the requests of one client, and detects instances that have stopped answering. */

import { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { GossipAddresses } from '../../registry/gossip-addresses.ts';
import { addressOf } from '../routing/address-of.ts';
import type { RankingOptions, ServiceReader } from '../client-options.ts';
import { queuedFirst } from './in-flight.ts';
import type { InFlight } from './in-flight.ts';
import { MachineWatch } from './machine-watch.ts';
import { PingWatch } from './ping-watch.ts';
import { IndexedSet } from '../collections/indexed-set.ts';

/** Maximum time between two scans. A scan finds the requests in flight whose target node has failed. */
const checkMsMax = 1_000;

type Settings = Pick<RankingOptions, 'silenceMs' | 'trustIcmp'>;
type ByNode = ReadonlyMap<string, readonly ServiceInstance[]>;

/**
 * Ends a request if its target node has failed, the node's machine does not answer, and no data flows. All three are
 * needed, because an instance may be well while its agent is dead or its gossip is blocked. {@link PingWatch} reacts
 * sooner, but never makes a request fail.
 */
export class SilenceWatch {
  readonly #registry: Pick<ServiceReader, 'watch'>;
  readonly #silenceMs: number;
  readonly #now: () => number;
  readonly #requests = new IndexedSet<InFlight>();
  readonly #machines: MachineWatch;
  /** Pings a node when a request to it gets no response. `undefined` if the registry does not use gossip. */
  readonly #pings: PingWatch | undefined;
  #timers: NodeJS.Timeout[] = [];

  constructor(registry: ServiceReader & GossipAddresses, options: Settings, now: () => number) {
    const { silenceMs, trustIcmp } = options;
    this.#registry = registry;
    this.#silenceMs = silenceMs;
    this.#now = now;
    this.#machines = new MachineWatch(registry, Math.min(silenceMs, checkMsMax), trustIcmp);
    this.#pings =
      registry.reachability && new PingWatch(registry.reachability, this.#requests, this.#machines);
  }

  /** Whether the instance's node is being pinged and does not answer. A late ack alone takes no key from its owner. */
  isAvoided({ node }: ServiceInstance, isKeyed = false): boolean {
    const reason = this.#pings?.avoided.size ? this.#pings.avoided.get(node) : undefined;
    return isKeyed ? reason === 'silent' : reason !== undefined;
  }

  /** Starts to watch a request. For the `node:http` client, `request` is the request's connection. */
  add(request: InFlight): void {
    request.quietTicks = -1;
    this.#requests.add(request);
    if (this.#timers.length === 0) this.#start();
  }

  /**
   * Stops watching a request. The timers keep running, because restarting them for every request would be wasteful. The
   * periodic scan stops the timers when no request is left.
   */
  delete(request: InFlight): void {
    if (this.#requests.delete(request)) this.#pings?.listen(request);
  }

  close(): void {
    for (const request of this.#requests) this.#requests.delete(request);
    for (const timer of this.#timers.splice(0)) clearInterval(timer);
    this.#machines.close();
  }

  #start(): void {
    const pings = this.#pings;
    this.#timers = [setInterval(() => this.#check(), Math.min(this.#silenceMs, checkMsMax))];
    if (pings !== undefined) this.#timers.push(setInterval(() => pings.tick(), pings.tickMs));
    for (const timer of this.#timers) timer.unref();
  }

  #check(): void {
    if (this.#requests.size === 0) this.close();
    const known = new Map<string, ByNode>();
    for (const request of queuedFirst(this.#requests)) {
      const { instance } = request;
      const present = known.get(instance.service) ?? this.#present(instance.service);
      known.set(instance.service, present);
      // `hasFailed` returns `undefined` if the answer is unknown. In that case, keep the result of the previous scan.
      const isGone =
        hasFailed(instance, present.get(instance.node) ?? []) ?? request.silence !== undefined;
      if (isGone) this.#endIfSilent(request);
      else request.silence = undefined;
    }
  }

  #endIfSilent(request: InFlight): void {
    const { silence } = request;
    const progress = request.received + request.sent;
    const isMachineGone = this.#machines.stateOf(request.instance) === 'gone';
    if (silence?.progress !== progress) request.silence = { progress, since: this.#now() };
    else if (isMachineGone && this.#now() - silence.since >= this.#silenceMs) {
      this.#requests.delete(request);
      const reason = `has failed, and nothing came from it for ${this.#silenceMs} ms`;
      request.lost(lostError(request.instance, reason));
    }
  }

  /** Returns all instances of a service, healthy or not. Avoids `resolve`, which would advance the round robin. */
  #present(service: string): ByNode {
    let present: readonly ServiceInstance[] = [];
    const watching = this.#registry.watch(service, { healthy: false });
    watching.subscribe(({ instances }) => (present = instances)).unsubscribe();
    const byNode = new Map<string, ServiceInstance[]>();
    for (const instance of present) {
      byNode.getOrInsert(instance.node, []).push(instance);
    }
    return byNode;
  }
}

/**
 * Whether the instance's node has failed. Returns `undefined` (unknown) if the registry no longer lists the instance. A
 * missing instance does not count as failed, because a deregistered instance may still finish its requests.
 */
function hasFailed(
  instance: ServiceInstance,
  sameNode: readonly ServiceInstance[],
): boolean | undefined {
  const same = sameNode.find((one) => addressOf(one) === addressOf(instance));
  if (same !== undefined) return same.nodeStatus === 'failed' && !same.isStale;
  // A higher epoch on the same node means that the node has restarted, and no longer offers the instance.
  return sameNode.some(({ epoch }) => epoch > instance.epoch) || undefined;
}

/** Creates the error for an attempt that is abandoned because the instance's node does not answer pings. */
export function unreachableError(instance: ServiceInstance): FolkmootError {
  return lostError(instance, 'does not answer pings');
}

function lostError(instance: ServiceInstance, reason: string): FolkmootError {
  const { service, id, node } = instance;
  const address = addressOf(instance);
  const message = `The instance ${id} of ${service} at ${address} is lost: its node ${node} ${reason}. The instance may have processed the request.`;
  return new FolkmootError('ERR_INSTANCE_LOST', message, { service, id, node, address });
}
