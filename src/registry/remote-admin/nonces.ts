/**
 * Issues a nonce for each admin request, and runs the request when its nonce comes back: at most once, and never after
 * a later request for the same instance. The nonces live only in this process, so a later process knows none of them.
 */

import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';

import { nonceMs } from '../../model/services/admin-request.ts';
import type { AdminAnswer, AdminRequest } from '../../model/services/admin-request.ts';
import type { Clock } from '../clock.ts';

/** Maximum number of admin requests that a process remembers. It forgets one after 30 s, unless that still runs. */
export const adminRequestsMax = 1_024;

interface Issued {
  readonly request: AdminRequest;
  readonly expiresAt: number;
  /** Set when the nonce is used or void. Each repeat of the query gets this answer. */
  answer?: Promise<AdminAnswer>;
  isPending: boolean;
}

const overtaken = 'A later request has come first, so this one was not carried out.';
const tooLate = 'The request came too late, and was not carried out.';
const unknown =
  'It has restarted, or the request has expired. Look at its state before you try again.';

export class Nonces {
  readonly #clock: Pick<Clock, 'now'>;
  /** The oldest comes first. */
  readonly #issued = new Map<string, Issued>();
  /** Requests run one after the other, so that each judges the state that the one before has left. */
  #latest: Promise<unknown> = Promise.resolve();

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  issue(request: AdminRequest): AdminAnswer {
    const now = this.#clock.now();
    for (const [nonce, { expiresAt, isPending }] of this.#issued) {
      if (expiresAt <= now && !isPending) this.#issued.delete(nonce);
    }
    if (this.#issued.size >= adminRequestsMax) {
      return { error: `It has too many admin requests. Try again in ${nonceMs / 1_000} s.` };
    }
    const nonce = randomUUID();
    this.#issued.set(nonce, { request, expiresAt: now + nonceMs, isPending: false });
    return { nonce };
  }

  /** `run` must not reject. */
  async redeem(
    nonce: string,
    request: AdminRequest,
    run: () => Promise<AdminAnswer>,
  ): Promise<AdminAnswer> {
    const issued = this.#issued.get(nonce);
    if (!issued || !isDeepStrictEqual(issued.request, request)) return { error: unknown };
    if (issued.answer !== undefined) return issued.answer;
    this.#voidBefore(issued);
    issued.isPending = true;
    issued.answer = this.#latest
      .then(() => (this.#clock.now() < issued.expiresAt ? run() : { error: tooLate }))
      .finally(() => (issued.isPending = false));
    this.#latest = issued.answer;
    return issued.answer;
  }

  #voidBefore(later: Issued): void {
    for (const earlier of this.#issued.values()) {
      if (earlier === later) return;
      if (overlap(earlier.request, later.request)) {
        earlier.answer ??= Promise.resolve({ error: overtaken });
      }
    }
  }
}

/** A request without an id is about all instances of the node. */
function overlap(first: AdminRequest, second: AdminRequest): boolean {
  return first.id === undefined || second.id === undefined || first.id === second.id;
}
