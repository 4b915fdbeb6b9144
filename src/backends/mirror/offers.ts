/** The interface for registering copies of services in the target registry. The copies last as long as this process. */

import type { Registry, ServiceChange, ServiceInput } from '../../registry/api.ts';
import type { CheckStatus } from '../../model/service.ts';

export interface OfferedCopy {
  update(change: ServiceChange): Promise<void>;
  /** Reports the result of a TTL check. */
  report(check: string, status: CheckStatus): Promise<void>;
  deregister(): Promise<void>;
}

/** A registry that services are copied to. The copies vanish when this process dies or this object is disposed of. */
export interface CopyTarget extends AsyncDisposable {
  /**
   * Registers a copy of a service. Its id must be unique among all processes that write to this registry. `orphan` is
   * the id of an older copy of the same instance, left by a dead mirror process. A registry that limits the number of
   * services removes that older copy.
   */
  register(input: ServiceInput, orphan?: string): Promise<OfferedCopy>;
}

/** Adapts a registry to receive copied services. It must expire the services of dead processes, as Consul does. */
export function registryOffers(registry: Registry): CopyTarget {
  return {
    register: (input) => registry.register(input),
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
