/** Aborts requests to instances whose nodes have failed, once nothing is received from them any more. */

import { FolkmootError } from '../model/error.ts';
import type { ServiceInstance } from '../registry/api.ts';
import type { ServiceReader } from './client-options.ts';
import { addressOf } from './ejections.ts';

/** Longest interval between two checks of the running requests. */
const lookMs = 1_000;

/** A request, or the connection that carries it. */
export interface UnderWay {
  readonly instance: ServiceInstance;
  /** A number that changes with each sign of life from the instance. Only read while its node has failed. */
  readonly signs: number;
  /** Called once, when there was no sign of life for too long. */
  readonly lost: (error: FolkmootError) => void;
}

type ByNode = ReadonlyMap<string, readonly ServiceInstance[]>;

interface Silence {
  readonly signs: number;
  readonly since: number;
}

/**
 * Watches running requests. A node may count as failed although its server still answers, if only gossip
 * cannot reach it. So a request is aborted only if its instance is also silent.
 */
export class SilenceWatch {
  readonly #registry: Pick<ServiceReader, 'watch'>;
  readonly #silenceMs: number;
  readonly #now: () => number;
  /** The watched requests. Those whose node has failed have the time since which they are silent. */
  readonly #underWay = new Map<UnderWay, Silence | undefined>();
  #timer: NodeJS.Timeout | undefined;

  constructor(registry: Pick<ServiceReader, 'watch'>, silenceMs: number, now: () => number) {
    this.#registry = registry;
    this.#silenceMs = silenceMs;
    this.#now = now;
  }

  add(one: UnderWay): void {
    this.#underWay.set(one, undefined);
    if (this.#timer !== undefined) return;
    this.#timer = setInterval(() => this.#look(), Math.min(this.#silenceMs, lookMs));
    this.#timer.unref();
  }

  /**
   * Stops watching a request. The timer continues until it finds no requests, so that it is not restarted for
   * each short request.
   */
  delete(one: UnderWay): void {
    this.#underWay.delete(one);
  }

  close(): void {
    this.#underWay.clear();
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #look(): void {
    if (this.#underWay.size === 0) {
      this.close();
      return;
    }
    const known = new Map<string, ByNode>();
    for (const [one, silence] of this.#underWay) {
      const { instance } = one;
      const { service } = instance;
      const present = known.get(service) ?? this.#present(service);
      known.set(service, present);
      // If its node had failed before, an instance that is no longer listed still counts as failed.
      const isGone = hasFailed(instance, present.get(instance.node) ?? []) ?? silence !== undefined;
      if (isGone) this.#listen(one, silence);
      else this.#underWay.set(one, undefined);
    }
  }

  #listen(one: UnderWay, silence: Silence | undefined): void {
    const { signs } = one;
    if (silence?.signs !== signs) this.#underWay.set(one, { signs, since: this.#now() });
    else if (this.#now() - silence.since >= this.#silenceMs) {
      this.#underWay.delete(one);
      one.lost(lostError(one.instance, this.#silenceMs));
    }
  }

  /** All instances in any state. It does not call `resolve`, which would advance the counters of `round-robin`. */
  #present(service: string): ByNode {
    let present: readonly ServiceInstance[] = [];
    const watching = this.#registry.watch(service, { healthy: false });
    watching.subscribe(({ instances }) => (present = instances)).unsubscribe();
    const byNode = new Map<string, ServiceInstance[]>();
    for (const instance of present) {
      const others = byNode.get(instance.node);
      if (others === undefined) byNode.set(instance.node, [instance]);
      else others.push(instance);
    }
    return byNode;
  }
}

/**
 * Whether the node of an instance has failed; `undefined` if the instance is no longer listed. Requests may
 * finish after their service was deregistered.
 */
function hasFailed(
  instance: ServiceInstance,
  sameNode: readonly ServiceInstance[],
): boolean | undefined {
  const same = sameNode.find((one) => addressOf(one) === addressOf(instance));
  if (same !== undefined) return same.nodeStatus === 'failed' && !same.isStale;
  // The node has restarted as a new process, whose service has another address.
  return sameNode.some(({ epoch }) => epoch > instance.epoch) || undefined;
}

function lostError(instance: ServiceInstance, silenceMs: number): FolkmootError {
  const { service, id, node } = instance;
  const address = addressOf(instance);
  const message = `The instance ${id} of ${service} at ${address} is lost: its node ${node} has failed, and nothing came from it for ${silenceMs} ms. What was asked of it may have been done.`;
  return new FolkmootError('ERR_INSTANCE_LOST', message, { service, id, node, address });
}
