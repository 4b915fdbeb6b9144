/**
 * A request asks a member to change its own services. It takes two queries. The first has no nonce, changes nothing,
 * and gets one. The second brings the nonce back. So a member that has not given a nonce has certainly done nothing.
 */

import { isObject } from '../../utils/is-object.ts';

const actions = ['enable', 'disable', 'drain', 'undrain', 'restart', 'give-up'] as const;

export interface AdminRequest {
  readonly action: (typeof actions)[number];
  /** The instance. Without it, `enable` and `disable` are about the whole node. */
  readonly id?: string | undefined;
  readonly reason?: string | undefined;
  /** Also takes the last instance out, or changes a maintenance that no request has begun. */
  readonly force?: boolean | undefined;
  /** For `give-up`: the partitions that the operator has seen without a holder, from `encodeSet`. */
  readonly partitions?: string;
  readonly nonce?: string | undefined;
}

export interface AdminAnswer {
  readonly nonce?: string;
  /** Why the request has not succeeded. */
  readonly error?: string;
  /** Present once the request is done: what the operator should know, perhaps nothing. */
  readonly notes?: readonly string[];
  /** The partitions that were given up, from `encodeSet`. */
  readonly partitions?: string;
}

/** How long the nonce of a request is valid, by the clock of the member that has given it. */
export const nonceMs = 30_000;

export function isAdminRequest(value: unknown): value is AdminRequest {
  if (!isObject(value)) return false;
  const { action, id = '', reason = '', nonce = '', partitions = '', force = false } = value;
  const hasTexts = [id, reason, nonce, partitions].every((text) => typeof text === 'string');
  return hasTexts && typeof force === 'boolean' && actions.some((known) => known === action);
}
