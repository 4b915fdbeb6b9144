/** A hook that fetches data from the agent, and refreshes it while the component is mounted. */

import { useEffect, useState } from 'preact/hooks';

import { ask, hiddenMs, pause, reasonOf } from './connection.ts';

export interface Loaded<T> {
  /** The latest response, or `undefined` before the first. */
  readonly value: T | undefined;
  /** When `value` arrived, in Unix milliseconds. */
  readonly at: number;
  /** Why the last request failed. */
  readonly error: string | undefined;
}

export const unloaded: Loaded<never> = { value: undefined, at: 0, error: undefined };

const retryMs = 2_000;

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
  useEffect(() => {
    const over = new AbortController();
    const { signal } = over;
    const load = async (): Promise<void> => {
      while (!signal.aborted) {
        try {
          const value = await ask<T>(path, query, signal);
          setLoaded({ value, at: Date.now(), error: undefined, question });
          if (againMs === 0) return;
        } catch (error) {
          if (signal.aborted) return;
          setLoaded((before) => ({
            ...(before?.question === question ? before : unloaded),
            error: reasonOf(error),
            question,
          }));
        }
        await pause(document.hidden ? hiddenMs : againMs || retryMs, signal);
      }
    };
    void load();
    return () => over.abort();
  }, [question, againMs, cause]);
  return loaded?.question === question ? loaded : unloaded;
}
