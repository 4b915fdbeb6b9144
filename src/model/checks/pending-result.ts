/** A result of a health check that waits to be stored before it is published. */

import type { CheckStatus } from '../services/service.ts';

/** A new status of a check of the instance `id`. */
export interface PendingResult {
  readonly id: string;
  readonly check: string;
  readonly status: CheckStatus;
  readonly output: string;
}
