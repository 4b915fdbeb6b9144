/** The interface for registering copies of services in the target registry. The copies last as long as this process. */

import type { ServiceChange, ServiceInput } from '../../registry/api.ts';
import type { CheckStatus } from '../../model/services/service.ts';

export interface OfferedCopy {
  update(change: ServiceChange): Promise<void>;
  /** Reports the result of a TTL check. */
  report(check: string, status: CheckStatus): Promise<void>;
  deregister(): Promise<void>;
}

/** A registry that services are copied to. The copies vanish when this process dies or this object is disposed of. */
export interface CopyWriter extends AsyncDisposable {
  /**
   * Registers a copy of a service. The copy's id must be unique in the whole registry. `orphan` is the id of an old
   * copy from a dead mirror process. If the target is an agent, the old copy is removed to make room.
   */
  register(input: ServiceInput, orphan?: string): Promise<OfferedCopy>;
  /** How many copies may be written at once, if the target takes more than usual. */
  readonly writesMax?: number | undefined;
  /** Stops restoring the copies that vanish from the target, because the next mirror removes them on purpose. */
  beginHandOver(): void;
}
