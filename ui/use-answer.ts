/** A hook that fetches data from the agent, and refreshes it while the component is mounted. */

import { useEffect, useState } from 'preact/hooks';

import { ask } from './connection.ts';

export interface Loaded<T> {
  /** The latest response, or `undefined` before the first. */
  readonly value: T | undefined;
  /** When `value` arrived, in Unix milliseconds. */
  readonly at: number;
  /** Why the last request failed. */
  readonly error: string | undefined;
}

/**
 * Fetches when `path`, `query` or `cause` changes, and every `againMs` while the tab is visible. An `againMs` of 0
 * disables polling. Without a `path`, nothing is fetched.
 */
export function useAnswer<T>(
  path: string | undefined,
  query: Readonly<Record<string, string>>,
  againMs: number,
  cause?: unknown,
): Loaded<T> {
  const question = JSON.stringify([path, query]);
  const [loaded, setLoaded] = useState<Loaded<T> & { readonly question: string }>();
  useEffect(() => {
    if (path === undefined) {
      // The old answer would be outdated when the question returns.
      setLoaded(undefined);
      return undefined;
    }
    const over = new AbortController();
    const { signal } = over;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const again = async (): Promise<void> => {
      if (!document.hidden) {
        try {
          const value = await ask<T>(path, query, signal);
          setLoaded({ value, at: Date.now(), error: undefined, question });
        } catch (error) {
          if (signal.aborted) return;
          const reason = error instanceof Error ? error.message : String(error);
          setLoaded((before) => ({
            value: before?.question === question ? before.value : undefined,
            at: before?.at ?? 0,
            error: reason,
            question,
          }));
        }
      }
      if (againMs > 0 && !signal.aborted) timer = setTimeout(() => void again(), againMs);
    };
    void again();
    return () => {
      over.abort();
      clearTimeout(timer);
    };
  }, [question, againMs, cause]);
  return loaded?.question === question ? loaded : { value: undefined, at: 0, error: undefined };
}
