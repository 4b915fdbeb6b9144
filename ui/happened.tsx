/** The history view: each status change with its cause, newest first. */

import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';

import type { ShownStep } from '../src/ports/ui/protocol.ts';
import type { ShownCluster } from './cluster.ts';
import { ask } from './connection.ts';
import { Mark, search, Search, When, whenText, wordsOf } from './parts.tsx';
import { linkTo } from './route.ts';
import type { ViewProps } from './services.tsx';

export function Happened({ cluster, route }: ViewProps): JSX.Element {
  const words = wordsOf(route);
  const showOlder = useOlder(cluster);
  const found = search(cluster.steps, words, ({ at, status, name, text }) =>
    [whenText(at, cluster.now()), status, name, text].join(' '),
  );
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>History</h1>
        <Search route={route} label="Search by node, status or words" />
      </div>
      <Steps steps={found} now={cluster.now()} />
      {showOlder !== undefined && (
        <button type="button" class="more" onClick={showOlder}>
          Show older
        </button>
      )}
    </>
  );
}

interface StepsProps {
  /** Oldest entry first. */
  readonly steps: readonly ShownStep[];
  readonly now: number;
}

export function Steps({ steps, now }: StepsProps): JSX.Element {
  if (steps.length === 0) return <p class="none">No history entries.</p>;
  return (
    <ol class="steps">
      {steps.toReversed().map((step) => (
        <Step key={step.index} step={step} now={now} />
      ))}
    </ol>
  );
}

interface StepProps {
  readonly step: ShownStep;
  readonly now: number;
}

function Step({ step, now }: StepProps): JSX.Element {
  const today = new Date(now).toDateString();
  // Preact skips diffing when it gets the same element again.
  return useMemo(() => {
    const { at, name, status, text } = step;
    return (
      <li>
        <a href={linkTo(['nodes'], { at: String(at) })} title="The nodes at this time">
          <When at={at} now={now} />
        </a>
        <Mark is={status} />
        <a class="name" href={linkTo(['nodes', name])}>
          {name}
        </a>
        <p>{text}</p>
      </li>
    );
  }, [step, today]);
}

/** Returns a function that loads older history entries, or `undefined` if there are none. */
function useOlder(cluster: ShownCluster): (() => void) | undefined {
  const [isAll, setIsAll] = useState(false);
  const [isAsked, setIsAsked] = useState(false);
  const before = cluster.steps[0]?.index ?? 0;
  useEffect(() => {
    if (!isAsked) return undefined;
    const over = new AbortController();
    const got = (steps: readonly ShownStep[]): void => {
      cluster.addOlder(steps);
      setIsAll(steps.length === 0);
      setIsAsked(false);
    };
    // No error is shown here, because the connection banner already reports an unreachable agent.
    const failed = (): void => setIsAsked(false);
    void ask<readonly ShownStep[]>('steps', { before: String(before) }, over.signal).then(
      got,
      failed,
    );
    return () => over.abort();
  }, [isAsked]);
  return isAll || before <= 1 ? undefined : () => setIsAsked(true);
}
