/** A hook that fetches data from the agent, and refreshes it while the component is mounted. */

import { useEffect, useRef, useState } from 'preact/hooks';

import { hiddenMs, pause } from './connection.ts';
import { ask, reasonOf } from './requests.ts';

export interface Loaded<T> {
  /** The latest response, or `undefined` before the first. */
  readonly value: T | undefined;
  /** When `value` arrived, in Unix milliseconds. */
  readonly at: number;
  /** Why the last request failed. */
  readonly error: string | undefined;
  /** The cause for which `value` was fetched. If the caller has another one by now, `value` may be outdated. */
  readonly cause?: unknown;
}

export const unloaded: Loaded<never> = { value: undefined, at: 0, error: undefined };

const retryMs = 2_000;

const batchMs = 50;
let batch: Promise<void> | undefined;

/**
 * Lets answers that arrive together share one rendering. A view can poll hundreds of instances. If each answer rendered
 * it, a slow machine would not finish one round before the next.
 */
function nextBatch(): Promise<void> {
  batch ??= new Promise((resolve) => {
    setTimeout(() => {
      batch = undefined;
      resolve();
    }, batchMs);
  });
  return batch;
}

/**
 * Fetches when `path`, `query` or `cause` changes, after a failure, and every `againMs` unless that is 0. A hidden tab
 * repeats its requests rarely, and at once when it is shown.
 */
export function useAnswer<T>(
  path: string,
  query: Readonly<Record<string, string>>,
  againMs: number,
  cause?: unknown,
): Loaded<T> {
  const question = JSON.stringify([path, query]);
  const [loaded, setLoaded] = useState<Loaded<T> & { readonly question: string }>();
  // A new cause ends only the pause. If it aborted the request, a busy cluster would never get an answer through.
  const latest = useRef({ cause, pausing: new AbortController() });
  useEffect(() => {
    latest.current.cause = cause;
    latest.current.pausing.abort();
  }, [cause]);
  useEffect(() => {
    const over = new AbortController();
    const load = async (): Promise<void> => {
      while (!over.signal.aborted) {
        latest.current.pausing = new AbortController();
        const { cause: asked, pausing } = latest.current;
        let pauseMs = againMs || Infinity;
        try {
          const value = await ask<T>(path, query, over.signal).finally(nextBatch);
          if (over.signal.aborted) return;
          setLoaded({ value, at: Date.now(), error: undefined, cause: asked, question });
        } catch (error) {
          if (over.signal.aborted) return;
          pauseMs = againMs || retryMs;
          setLoaded((before) => ({
            ...(before?.question === question ? before : unloaded),
            error: reasonOf(error),
            question,
          }));
        }
        await pause(document.hidden ? Math.max(pauseMs, hiddenMs) : pauseMs, pausing.signal);
      }
    };
    void load();
    return () => {
      over.abort();
      latest.current.pausing.abort();
    };
  }, [question, againMs]);
  return loaded?.question === question ? loaded : unloaded;
}
