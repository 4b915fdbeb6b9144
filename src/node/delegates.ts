/**
 * Delegates, by which a program takes decisions for its node: their types, their defaults, and how they are
 * called.
 */

import type {
  Candidate,
  DelegateSettings,
  DelegateRequest,
  Verdict,
} from '../core/delegate-request.ts';
import { errorMessage } from '../model/error-message.ts';
import type { Member } from '../model/member.ts';
import type { MessageToValidate, NameConflict } from './inbox.ts';
import type { NodeLogger } from './logger.ts';
import { parseInteger } from '../model/parse-option.ts';
import { optionError, parseChoice, refuseUnknown } from './option-values.ts';
import { defaultLimits } from './profiles.ts';

/**
 * A delegate's decision on a candidate: a boolean, or a refusal with its reason. An error that it throws is a
 * refusal with the error's message.
 */
export type DelegateVerdict = boolean | Verdict;

/** Where candidates come from. */
export interface CandidateOrigin {
  /** `ip:port` of the node that sent the message about the candidates. */
  readonly via: string;
}

/**
 * Functions by which a program takes decisions for its node. All are called on the main thread.
 *
 * `merge` and `alive` are called on behalf of the engine's thread: the member or join in question waits for
 * the verdict, the rest of the protocol does not. If there is no verdict within `timeoutMs`, for example
 * because the main thread is blocked, `onTimeout` applies. The other delegates have no deadline, since
 * nothing waits for them.
 */
export interface Delegates {
  /**
   * Decides whether the member list of another node may be merged with that of this node. Called when this
   * node joins, and when others join through it, with all nodes that are alive in the other list (this node
   * may be among them); not called for the regular push/pulls between members. If it refuses a join of this
   * node, `join` rejects with the reason; a node that tried to join this one is not notified, as in Serf.
   * Also as in Serf, it is called for single nodes, unless `alive` is set: refused nodes know this node's
   * address, and may still arrive by gossip.
   */
  readonly merge?:
    | ((
        candidates: readonly Candidate[],
        origin: CandidateOrigin,
      ) => DelegateVerdict | Promise<DelegateVerdict>)
    | undefined;
  /**
   * Decides whether a node may be a member here. Called when the node is new, has returned, has moved to
   * another address or has changed its tags. A refused node is not listed, and its alive message is not
   * passed on; the delegate is called again at its next alive message.
   */
  readonly alive?:
    | ((
        candidate: Candidate,
        origin: CandidateOrigin,
      ) => DelegateVerdict | Promise<DelegateVerdict>)
    | undefined;
  /** How long to wait for `merge` and `alive`, in milliseconds. Default 5,000. */
  readonly timeoutMs?: number | undefined;
  /** The verdict if `merge` or `alive` does not answer in time. Default `'refuse'`: a refused node tries again. */
  readonly onTimeout?: 'accept' | 'refuse' | undefined;
  /**
   * Returns how long to keep a member that has failed or left, in milliseconds. `defaultMs` is the usual time
   * (`reconnectTimeoutMs` or `tombstoneTimeoutMs`). Called once when the member fails or leaves, and again if
   * the node's thread is restarted. The usual time applies until the engine has the result, and if the
   * function throws or returns no such number.
   */
  readonly reconnectTimeoutMs?: ((member: Member, defaultMs: number) => number) | undefined;
  /**
   * Decides whether a user event, query or answer is delivered on this node. Called just before the delivery.
   * If it returns `false` or throws, this node's subscribers and handlers do not get the message, and
   * `invalid$` emits it. The message is gossiped, and a query is acknowledged, all the same.
   */
  readonly validateMessage?: ((message: MessageToValidate) => boolean) | undefined;
  /** Called when another node uses a name that is already taken. For information only; `conflict$` emits the same. */
  readonly nameConflict?: ((conflict: NameConflict) => void) | undefined;
}

const delegateNames = Object.keys({
  merge: 0,
  alive: 0,
  timeoutMs: 0,
  onTimeout: 0,
  reconnectTimeoutMs: 0,
  validateMessage: 0,
  nameConflict: 0,
} satisfies Record<keyof Delegates, 0>);

const functions = [
  'merge',
  'alive',
  'reconnectTimeoutMs',
  'validateMessage',
  'nameConflict',
] as const;

/** Maximum of `timeoutMs`: one hour. */
const verdictMsMax = 60 * 60 * 1_000;

/**
 * Checks the delegates, and derives which of them the engine has to ask.
 *
 * @throws FolkmootError `ERR_OPTION`
 */
export function resolveDelegates(input: unknown): {
  readonly delegates: Delegates;
  readonly consults: DelegateSettings;
} {
  if (typeof input !== 'object' || input === null) {
    throw optionError('delegates', input, 'Give an object such as { alive: () => true }.');
  }
  refuseUnknown('delegates', input, delegateNames);
  const delegates: Delegates = input;
  for (const name of functions) {
    const delegate: unknown = delegates[name];
    if (delegate === undefined || typeof delegate === 'function') continue;
    throw optionError(`delegates.${name}`, delegate, 'Give a function.');
  }
  const defaults = defaultLimits.consults;
  const onTimeout = delegates.onTimeout ?? (defaults.acceptOnTimeout ? 'accept' : 'refuse');
  return {
    delegates,
    consults: {
      merge: delegates.merge !== undefined,
      alive: delegates.alive !== undefined || delegates.merge !== undefined,
      timeoutMs: parseInteger('delegates.timeoutMs', delegates.timeoutMs ?? defaults.timeoutMs, {
        min: 1,
        max: verdictMsMax,
      }),
      acceptOnTimeout:
        parseChoice('delegates.onTimeout', onTimeout, ['accept', 'refuse']) === 'accept',
    },
  };
}

/** Calls the delegate in question. Never rejects: an error that it throws is a refusal. */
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

/** Untyped programs may return anything: only `true` or `{ accept: true }` accepts. */
function verdictOf(said: unknown): Verdict {
  if (said === true) return { accept: true };
  if (typeof said !== 'object' || said === null || !('accept' in said)) return refusal;
  if (said.accept === true) return { accept: true };
  return 'reason' in said ? { accept: false, reason: String(said.reason) } : refusal;
}

const refusal: Verdict = { accept: false, reason: 'refused by a delegate' };
