/** Offers services on one side for as long as this process lives. */

import type { Registry, ServiceChange, ServiceInput } from '../../registry/api.ts';
import type { CheckStatus } from '../../model/service.ts';

export interface OfferedCopy {
  update(change: ServiceChange): Promise<void>;
  /** Reports the result of a TTL check. */
  report(check: string, status: CheckStatus): Promise<void>;
  deregister(): Promise<void>;
}

/** If the process dies, what it has registered here vanishes. Disposal deregisters all. */
export interface CopyTarget extends AsyncDisposable {
  /**
   * Ids have to be unique among all processes that offer services on this side. `orphan`: the id of the same copy by
   * a mirror that has ended, which a target with little room removes.
   */
  register(input: ServiceInput, orphan?: string): Promise<OfferedCopy>;
}

/** The side has to end what is not renewed within the TTL, as the registries on servers do. */
export function registryOffers(registry: Registry): CopyTarget {
  return {
    register: (input) => registry.register(input),
    [Symbol.asyncDispose]: () => registry.close(),
  };
}
