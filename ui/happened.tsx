/** The history view: each status change with its cause, newest first. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import { historyMax } from '../src/ports/ui/protocol.ts';
import type { ShownHistory, ShownStep } from '../src/ports/ui/protocol.ts';
import {
  countText,
  HistoryStart,
  Mark,
  More,
  Progress,
  rowsOf,
  search,
  Search,
  When,
  whenText,
  wordsOf,
} from './parts.tsx';
import { linkTo } from './route.ts';
import type { ViewProps } from './services.tsx';
import { useAnswer } from './use-answer.ts';

export function Happened({ cluster, route }: ViewProps): JSX.Element {
  const node = route.query.get('node');
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>History{node !== null && ` of ${node}`}</h1>
        <Search route={route} label="Search by node, status or words" />
      </div>
      <Steps key={cluster.gaps} cluster={cluster} route={route} />
    </>
  );
}

/** Fetches the history once, and continues it with the live entries. After a gap in those, it must start anew. */
function Steps({ cluster, route }: ViewProps): JSX.Element {
  const node = route.query.get('node');
  const loaded = useAnswer<ShownHistory>('steps', node === null ? {} : { node }, 0);
  const { value } = loaded;
  const fetched = value?.steps ?? [];
  const last = fetched.at(-1)?.index ?? 0;
  const live = cluster.steps.filter(({ index, name }) => index > last && name === (node ?? name));
  const now = cluster.now();
  const words = wordsOf(route);
  const found = search([...fetched, ...live], words, ({ at, status, name, text }) =>
    [whenText(at, now), status, name, text].join(' '),
  );
  const none = words.length === 0 ? 'No history entries. ' : 'No entry matches the search. ';
  return (
    <>
      <ol class="steps">
        {found
          .slice(-rowsOf(route))
          .toReversed()
          .map((step) => (
            <Step key={step.index} step={step} now={now} />
          ))}
      </ol>
      <More route={route} total={found.length} />
      <Progress loaded={loaded} of="the older entries" />
      {value !== undefined && (
        <p class="none">
          {found.length === 0 && none}
          {fetched.length === historyMax &&
            `Only the latest ${countText(historyMax)} entries are loaded. `}
          {/* A tab can still have live entries that a full journal has dropped. */}
          <HistoryStart at={Math.min(value.beginsAt, live[0]?.at ?? Infinity)} now={now} />
        </p>
      )}
    </>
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
