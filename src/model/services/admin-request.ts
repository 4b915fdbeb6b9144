/**
 * An admin request asks a member to change its own services. It takes two queries. The first changes nothing, and gets a
 * nonce. The second brings the nonce back. So a member that has not issued a nonce has certainly done nothing.
 */

import { isObject, isStrings } from '../../utils/is-object.ts';

const actions = ['enable', 'disable', 'drain', 'undrain', 'restart', 'give-up'] as const;

export interface AdminRequest {
  readonly action: (typeof actions)[number];
  /** The instance. Without it, `enable` and `disable` are about the whole node. */
  readonly id?: string | undefined;
  readonly reason?: string | undefined;
  /** Also takes the last instance out, or changes a maintenance that no admin request has begun. */
  readonly force?: boolean | undefined;
  /** For `give-up`: the partitions that the operator's agent sees waiting, from `encodeSet`. */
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

/** What a member tells all others after it has carried a request out. */
export interface AuditRecord extends Pick<AdminRequest, 'action' | 'id' | 'reason'> {
  /** The member through which the operator has sent the request. */
  readonly through: string;
}

/** How long a nonce is valid, by the clock of the member that has issued it. */
export const nonceMs = 30_000;

/** How long a plan from `folkmoot partitions -restart` waits for the stop to begin. */
export const restartPlanMs = 600_000;

export function isAdminRequest(value: unknown): value is AdminRequest {
  if (!isObject(value)) return false;
  const { action, id = '', reason = '', nonce = '', partitions = '', force = false } = value;
  const hasTexts = isStrings([id, reason, nonce, partitions]);
  return hasTexts && typeof force === 'boolean' && actions.some((known) => known === action);
}

export function isAdminAnswer(value: unknown): value is AdminAnswer {
  if (!isObject(value) || (value['nonce'] ?? value['error'] ?? value['notes']) === undefined) {
    return false;
  }
  const { nonce = '', error = '', partitions = '', notes = [] } = value;
  return isStrings([nonce, error, partitions]) && isStrings(notes);
}

export function isAuditRecord(value: unknown): value is AuditRecord {
  return isObject(value) && typeof value['through'] === 'string' && isAdminRequest(value);
}
