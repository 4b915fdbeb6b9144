/** Follows the agent's stream of updates, and connects again when it breaks. */

import { beatMs } from '../src/ports/ui/protocol.ts';
import type { LiveMessage } from '../src/ports/ui/protocol.ts';
import { brokenMs, lockReasonOf, reasonOf } from './requests.ts';
import { readShared } from './shared-stream.ts';
import type { SharedEnd } from './shared-stream.ts';

export type ConnectionState =
  | { readonly kind: 'connecting' | 'live' }
  /** The agent is unreachable, or has responded with an error. */
  | { readonly kind: 'lost'; readonly reason: string }
  /** A token is needed, or the given one is not accepted. */
  | { readonly kind: 'locked'; readonly reason: string };

export interface Listener {
  readonly message: (message: LiveMessage) => void;
  readonly state: (state: ConnectionState) => void;
}

const retryMsMin = 500;
const retryMsMax = 10_000;
/** How often a hidden tab fetches data. It does so to refresh the number of problems in its title. */
export const hiddenMs = 60_000;
/** After this much silence, the page says that its data is old. */
const silentMs = beatMs * 2.5;

/**
 * Streams updates until `signal` aborts. It also tries again after a refusal, which may be that of a proxy and pass. A
 * hidden tab closes its connection between its updates, because nobody sees them.
 */
export async function follow({ message, state }: Listener, signal: AbortSignal): Promise<void> {
  let retryMs = retryMsMin;
  while (!signal.aborted) {
    try {
      const heard = (news: LiveMessage): void => {
        message(news);
        state({ kind: 'live' });
        retryMs = retryMsMin;
      };
      const silent = (): void => state({ kind: 'lost', reason: 'The agent does not answer.' });
      const end = await readMessages(signal, heard, silent);
      if (end === 'released') continue;
      if (end === 'hidden') {
        await pause(hiddenMs, signal);
        continue;
      }
      state({ kind: 'lost', reason: 'The agent has ended the connection.' });
    } catch (error) {
      if (signal.aborted) return;
      const reason = lockReasonOf(error);
      if (reason === undefined) state({ kind: 'lost', reason: reasonOf(error) });
      else state({ kind: 'locked', reason });
    }
    await pause(retryMs, signal);
    retryMs = Math.min(retryMsMax, retryMs * 2);
  }
}

async function readMessages(
  signal: AbortSignal,
  tell: (message: LiveMessage) => void,
  silent: () => void,
): Promise<SharedEnd | 'hidden'> {
  const over = new AbortController();
  const stop = (): void => over.abort();
  let isAnswered = false;
  let isHidden = false;
  const hide = (): void => {
    if (!document.hidden || !isAnswered) return;
    isHidden = true;
    stop();
  };
  signal.addEventListener('abort', stop);
  document.addEventListener('visibilitychange', hide);
  const watch = () => [setTimeout(silent, silentMs), setTimeout(stop, brokenMs)];
  let timers = watch();
  const progress = (): void => {
    timers.forEach(clearTimeout);
    timers = watch();
  };
  const line = (text: string): void => {
    const message = JSON.parse(text) as LiveMessage; // The agent and this page are of one version.
    tell(message);
    // The title of a hidden tab must count what the callers avoid too.
    isAnswered = !message.isAsking;
    hide();
  };
  try {
    return await readShared({ line, progress }, over.signal);
  } catch (error) {
    if (isHidden) return 'hidden';
    throw error;
  } finally {
    timers.forEach(clearTimeout);
    signal.removeEventListener('abort', stop);
    document.removeEventListener('visibilitychange', hide);
    stop();
  }
}

/** Waits for `ms`, or until `signal` aborts. A pause that has an end also ends when the tab's visibility changes. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', done);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = ms === Infinity ? undefined : setTimeout(done, ms);
    if (timer !== undefined) document.addEventListener('visibilitychange', done);
    signal.addEventListener('abort', done);
    if (signal.aborted) done();
  });
}
