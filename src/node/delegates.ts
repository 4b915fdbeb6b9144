/** Validates and calls the delegates: the user's callbacks that make decisions for a node, such as who may join. */

import type {
  Candidate,
  DelegateSettings,
  DelegateRequest,
  Verdict,
} from '../core/membership/delegate-request.ts';
import { errorMessage } from '../utils/error-message.ts';
import type { Member } from '../model/members/member.ts';
import type { MessageToValidate, NameConflict } from './messaging/inbox.ts';
import type { NodeLogger } from './logger.ts';
import { callback, choice, duration, nested } from '../options/option-table.ts';
import type { OptionTable } from '../options/option-table.ts';
import { defaultLimits } from './options/profiles.ts';

/**
 * The result of the delegate `merge` or `alive`: a boolean, or an object that gives the reason for a refusal. A thrown
 * error also counts as a refusal. The error's message is then the reason.
 */
export type DelegateVerdict = boolean | Verdict;

/** Tells the delegate `merge` or `alive` how this node learned about the candidate members. */
export interface CandidateOrigin {
  /** The `ip:port` of the sender: the node that told this node about the candidate members. */
  readonly via: string;
}

/**
 * The user's callbacks that make decisions for a node. They all run on the main thread.
 *
 * `merge` and `alive` may be async. A slow promise delays only the join or the member that is being checked, whereas a
 * slow synchronous call blocks your program. If there is no result within `timeoutMs`, `onTimeout` decides.
 */
export interface Delegates {
  /**
   * Decides whether this node may merge another node's member list with its own list. The delegate is called for both
   * outgoing and incoming joins. It is not called for the periodic push/pull syncs.
   *
   * `candidates` are the alive nodes in the other node's list, and might include this node. If the delegate refuses,
   * this node's `join` rejects with the reason. As in Serf, the other node is not told of the refusal.
   *
   * If you do not set the delegate `alive`, `merge` is also called for each node that gossip announces. A refused node
   * therefore cannot enter this node's member list through gossip.
   */
  readonly merge?:
    | ((
        candidates: readonly Candidate[],
        origin: CandidateOrigin,
      ) => DelegateVerdict | Promise<DelegateVerdict>)
    | undefined;
  /**
   * Decides whether a node may be a member. It is called when a node is new, has returned, or has changed its address
   * or tags. A refused node is not added to the member list, and its alive message is not forwarded. The delegate is
   * called again at the refused node's next alive message.
   */
  readonly alive?:
    | ((
        candidate: Candidate,
        origin: CandidateOrigin,
      ) => DelegateVerdict | Promise<DelegateVerdict>)
    | undefined;
  /** How long to wait for the result of the delegate `merge` or `alive`, in milliseconds. Default 5,000. */
  readonly timeoutMs?: number | undefined;
  /** What to do if `merge` or `alive` times out. Default `'refuse'`. A refused node will try again later. */
  readonly onTimeout?: 'accept' | 'refuse' | undefined;
  /**
   * Returns how long to keep a member that has failed or left, in milliseconds. It is called when the member fails or
   * leaves, and again after a restart of the worker thread. If the function throws or returns an invalid value,
   * `defaultMs` applies. `defaultMs` is `limits.reconnectTimeoutMs` for a failed member, and
   * `limits.tombstoneTimeoutMs` for a member that has left.
   */
  readonly reconnectTimeoutMs?: ((member: Member, defaultMs: number) => number) | undefined;
  /**
   * Decides whether a user event, query or answer is delivered to this program. If the delegate returns `false` or
   * throws, the message goes to `invalid$` instead of to subscribers and handlers. The node still gossips the message,
   * and still acknowledges a query.
   */
  readonly validateMessage?: ((message: MessageToValidate) => boolean) | undefined;
  /** Called when two nodes use the same name. The argument is the report that `conflict$` also emits. */
  readonly nameConflict?: ((conflict: NameConflict) => void) | undefined;
}

/** Maximum value of `timeoutMs`: one hour. */
const verdictMsMax = 60 * 60 * 1_000;

const parseFields = nested(
  {
    merge: { parse: callback() },
    alive: { parse: callback() },
    reconnectTimeoutMs: { parse: callback() },
    validateMessage: { parse: callback() },
    nameConflict: { parse: callback() },
    timeoutMs: duration(defaultLimits.consults.timeoutMs, { min: 1, max: verdictMsMax }),
    onTimeout: choice('refuse', ['accept', 'refuse']),
  } satisfies OptionTable<Delegates>,
  '{ alive: () => true }',
);

/**
 * Validates the delegates, and determines which delegates the engine must call.
 *
 * @throws FolkmootError `ERR_OPTION`
 */
export function parseDelegates(
  option: string,
  input: unknown,
): { readonly delegates: Delegates; readonly consults: DelegateSettings } {
  const { merge, alive, timeoutMs, onTimeout } = parseFields(option, input);
  return {
    // Keep the user's own object, which is now validated, because its methods might use `this`.
    delegates: input as Delegates,
    consults: {
      merge: merge !== undefined,
      alive: alive !== undefined || merge !== undefined,
      timeoutMs,
      acceptOnTimeout: onTimeout === 'accept',
    },
  };
}

/** Calls the delegate `merge` or `alive`. Never rejects: if the delegate throws, the result is a refusal. */
export async function judge(
  delegates: Delegates,
  request: DelegateRequest,
  log: NodeLogger,
): Promise<Verdict> {
  try {
    return verdictOf(await ask(delegates, request));
  } catch (error) {
    const { kind, via } = request;
    log.warn(
      { delegate: kind, via, err: error },
      'a delegate threw an error, which counts as a refusal',
    );
    return { accept: false, reason: errorMessage(error) };
  }
}

function ask(
  { merge, alive }: Delegates,
  request: DelegateRequest,
): DelegateVerdict | Promise<DelegateVerdict> {
  const { kind, via } = request;
  switch (kind) {
    case 'merge':
      return merge === undefined || merge(request.candidates, { via });
    case 'alive': {
      const { candidate } = request;
      if (alive !== undefined) return alive(candidate, { via });
      return merge === undefined || merge([candidate], { via });
    }
    default:
      return kind satisfies never;
  }
}

/** Normalises whatever a delegate has returned. Only `true` and `{ accept: true }` mean acceptance. */
function verdictOf(answer: unknown): Verdict {
  if (answer === true) return { accept: true };
  if (typeof answer !== 'object' || answer === null || !('accept' in answer)) return refusal;
  if (answer.accept === true) return { accept: true };
  return 'reason' in answer ? { accept: false, reason: String(answer.reason) } : refusal;
}

const refusal: Verdict = { accept: false, reason: 'refused by a delegate' };
