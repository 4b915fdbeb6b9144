/**
 * Reads the agent's stream of updates, once for all visible windows. Browsers allow only six connections to one host, so
 * a stream for each of six windows would leave none for any other request.
 *
 * Each window opens the stream, and so proves that it may read it. It then passes the lines on to the windows that have
 * opened theirs earlier, and these close their own. The first line has the full state, so they miss nothing.
 */

import { currentToken, request } from './requests.ts';

export interface StreamListener {
  readonly line: (line: string) => void;
  /** Is called for each sign of life, also for a part of a long line. */
  readonly progress: () => void;
}

/** What a window tells the others. */
interface Relayed {
  /** Identifies the window's stream. A later stream has a higher number. */
  readonly stream: number;
  readonly isFirst: boolean;
  /** `undefined` if the stream has ended. */
  readonly line: string | undefined;
}

/** `ended`: the agent has ended this window's stream. `released`: another window no longer passes its lines on. */
export type SharedEnd = 'ended' | 'released';

export async function readShared(
  listener: StreamListener,
  signal: AbortSignal,
): Promise<SharedEnd> {
  // A window gets no data that was read from another agent behind the same proxy, or with another token.
  const channel = new BroadcastChannel(JSON.stringify([location.pathname, currentToken()]));
  const own = Date.now() + Math.random();
  let followed = own;
  const replaced = new AbortController();
  const released = new Promise<SharedEnd>((resolve) => {
    signal.addEventListener('abort', () => resolve('released'));
    channel.addEventListener('message', ({ data }: MessageEvent<Relayed>) => {
      if (data.isFirst && data.stream > followed) {
        followed = data.stream;
        replaced.abort();
      }
      if (data.stream !== followed) return;
      if (data.line === undefined) return resolve('released');
      listener.progress();
      listener.line(data.line);
    });
  });
  // A hidden tab soon closes its stream, so it must not take over.
  const isSharing = !document.hidden;
  const relay = (line: string | undefined, isFirst = false): void => {
    if (isSharing) channel.postMessage({ stream: own, isFirst, line } satisfies Relayed);
  };
  const release = (): void => relay(undefined);
  addEventListener('pagehide', release);
  try {
    let isFirst = true;
    for await (const line of linesOf(listener, AbortSignal.any([signal, replaced.signal]))) {
      relay(line, isFirst);
      isFirst = false;
      listener.line(line);
    }
    return 'ended';
  } catch (error) {
    if (!replaced.signal.aborted) throw error;
    const end = await released;
    signal.throwIfAborted();
    return end;
  } finally {
    release();
    removeEventListener('pagehide', release);
    channel.close();
  }
}

async function* linesOf({ progress }: StreamListener, signal: AbortSignal): AsyncIterable<string> {
  const { body } = await request('live', signal);
  const reader = (body as ReadableStream<Uint8Array>).getReader(); // It is only missing for HEAD.
  const decoder = new TextDecoder();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    signal.throwIfAborted();
    if (done) return;
    progress();
    const text = decoder.decode(value, { stream: true });
    // The first line is long and arrives in many chunks, so do not split the buffer before a line is complete.
    if (!text.includes('\n')) {
      rest += text;
      continue;
    }
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
}
