/** Requests to the agent: single requests, and the stream of updates, which reconnects when it breaks. */

import { beatMs } from '../src/ports/ui/protocol.ts';
import type { LiveMessage } from '../src/ports/ui/protocol.ts';

/** The key of the token in `sessionStorage`, which lasts until the tab is closed. */
const tokenKey = 'folkmoot-token';

export function setToken(token: string): void {
  sessionStorage.setItem(tokenKey, token);
}

function headers(): Record<string, string> {
  const token = sessionStorage.getItem(tokenKey) ?? '';
  // No header can carry control characters, so the agent cannot accept such a token.
  if (/\p{Cc}/u.test(token)) throw new Refused(403, '');
  // A header is a string of bytes.
  const bytes = String.fromCodePoint(...new TextEncoder().encode(token));
  return token === '' ? {} : { 'X-Consul-Token': bytes };
}

/** An error response from the agent, or from a proxy. */
class Refused extends Error {
  readonly status: number;

  constructor(status: number, text: string) {
    super(text || `The agent answered ${status}.`);
    this.status = status;
  }
}

/** Says why a request has failed. The browser's own messages, such as "Failed to fetch", do not help. */
export function reasonOf(error: unknown): string {
  return error instanceof Refused ? error.message : 'The agent cannot be reached.';
}

async function request(path: string, signal: AbortSignal): Promise<Response> {
  const response = await fetch(`data/${path}`, { headers: headers(), signal });
  if (response.ok) return response;
  const { status } = response;
  // The agent refuses in plain text. A proxy sends a whole page.
  const isPage = response.headers.get('Content-Type')?.includes('html') === true;
  const ofProxy = `The agent cannot be reached: a proxy answered ${status}.`;
  throw new Refused(status, isPage ? ofProxy : await response.text());
}

export async function ask<T>(
  path: string,
  query: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<T> {
  const response = await request(`${path}?${new URLSearchParams(query)}`, signal);
  return (await response.json()) as T; // The agent and this page are of one version.
}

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
/** After this much silence, the page connects again. A slow agent gets that long to send the full state. */
const brokenMs = 30_000;

/**
 * Streams updates until `signal` aborts or the agent demands a token. A hidden tab closes its connection, because
 * browsers allow only six connections to one host and a seventh tab would hang.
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
      const end = await readLines(signal, heard, silent);
      if (end === 'hidden') {
        await pause(hiddenMs, signal);
        continue;
      }
      state({ kind: 'lost', reason: 'The agent has ended the connection.' });
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof Refused && (error.status === 401 || error.status === 403)) {
        state({ kind: 'locked', reason: lockText(error) });
        sessionStorage.removeItem(tokenKey);
        return;
      }
      state({ kind: 'lost', reason: reasonOf(error) });
    }
    await pause(retryMs, signal);
    retryMs = Math.min(retryMsMax, retryMs * 2);
  }
}

function lockText({ status, message }: Refused): string {
  if (sessionStorage.getItem(tokenKey) !== null) return 'The agent did not accept this token.';
  // A 403 without a token has a cause of its own, such as a host name that a proxy has passed on.
  return status === 403 ? message : '';
}

/** Why the stream of updates stopped: the agent ended it, or the tab was hidden. */
type StreamEnd = 'ended' | 'hidden';

async function readLines(
  signal: AbortSignal,
  tell: (message: LiveMessage) => void,
  silent: () => void,
): Promise<StreamEnd> {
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
  try {
    const { body } = await request('live', over.signal);
    const reader = (body as ReadableStream<Uint8Array>).getReader(); // It is only missing for HEAD.
    const decoder = new TextDecoder();
    let rest = '';
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return 'ended';
      timers.forEach(clearTimeout);
      timers = watch();
      const text = decoder.decode(value, { stream: true });
      // The first line is long and arrives in many chunks, so do not split the buffer before a line is complete.
      if (!text.includes('\n')) {
        rest += text;
        continue;
      }
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        const message = JSON.parse(line) as LiveMessage; // The agent and this page are of one version.
        tell(message);
        // The title of a hidden tab must count what the callers avoid too.
        isAnswered = !message.isAsking;
      }
      hide();
    }
  } catch (error) {
    if (isHidden) return 'hidden';
    throw error;
  } finally {
    timers.forEach(clearTimeout);
    signal.removeEventListener('abort', stop);
    document.removeEventListener('visibilitychange', hide);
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
