/** The interface for registering copies of services in the target registry. They last as long as this process. */

import type { Registry, ServiceChange, ServiceInput } from '../../registry/api.ts';
import type { CheckStatus } from '../../model/service.ts';

export interface OfferedCopy {
  update(change: ServiceChange): Promise<void>;
  /** Reports the result of a TTL check. */
  report(check: string, status: CheckStatus): Promise<void>;
  deregister(): Promise<void>;
}

/** A target for copies. Its services vanish if this process dies. Disposing of the target deregisters them all. */
export interface CopyTarget extends AsyncDisposable {
  /**
   * Registers a copy. Its id must be unique among all processes that register on this target. `orphan` is the id of a
   * dead mirror's copy of the same instance. A target that limits the number of services removes that old copy.
   */
  register(input: ServiceInput, orphan?: string): Promise<OfferedCopy>;
}

/** Uses a registry as a target. It must expire the services of dead processes, as Consul, etcd and ZooKeeper do. */
export function registryOffers(registry: Registry): CopyTarget {
  return {
    register: (input) => registry.register(input),
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
