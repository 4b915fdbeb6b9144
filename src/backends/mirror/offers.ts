/** The interface for registering copies on the target, where they last as long as this process. */

import type { Registry, ServiceChange, ServiceInput } from '../../registry/api.ts';
import type { CheckStatus } from '../../model/service.ts';

export interface OfferedCopy {
  update(change: ServiceChange): Promise<void>;
  /** Reports the result of a TTL check. */
  report(check: string, status: CheckStatus): Promise<void>;
  deregister(): Promise<void>;
}

/** Services that are registered here vanish if the process dies. Disposal deregisters all of them. */
export interface CopyTarget extends AsyncDisposable {
  /**
   * Ids must be unique among all processes that register on this target. `orphan` is the id of a dead mirror's copy of
   * the same instance. A target with limited room removes that copy.
   */
  register(input: ServiceInput, orphan?: string): Promise<OfferedCopy>;
}

/** The registry must expire the services of a dead process, as Consul, etcd and ZooKeeper do. */
export function registryOffers(registry: Registry): CopyTarget {
  return {
    register: (input) => registry.register(input),
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
