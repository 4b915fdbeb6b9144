/** The history view: each change of a member or of a service, with its cause, newest first. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import { namesText } from '../src/model/services/names-text.ts';
import type { ServiceStep } from '../src/model/services/service-step.ts';
import { historyMax } from '../src/ports/ui/protocol.ts';
import type { ShownHistory, ShownServiceHistory, ShownStep } from '../src/ports/ui/protocol.ts';
import {
  countText,
  HistoryStart,
  Mark,
  More,
  nameText,
  Progress,
  rowsOf,
  search,
  Search,
  When,
  wordsOf,
} from './parts.tsx';
import { linkTo } from './route.ts';
import type { ViewProps } from './services.tsx';
import { dayText, whenText } from './time.ts';
import { useAnswer } from './use-answer.ts';

/** A step of the services can still grow, so the page asks for them again in place of adding to them. */
const againMs = 2_000;

type AnyStep = ShownStep | ServiceStep;

export function Happened({ cluster, route }: ViewProps): JSX.Element {
  const of = route.query.get('service') ?? route.query.get('node');
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>History{of !== null && ` of ${of}`}</h1>
        <Search route={route} label="Search by name, status or words" />
      </div>
      <Steps key={cluster.gaps} cluster={cluster} route={route} />
    </>
  );
}

/** Fetches the members' history once, and continues it with the live entries. After a gap in those, it must start anew. */
function Steps({ cluster, route }: ViewProps): JSX.Element {
  const [node, service] = [route.query.get('node'), route.query.get('service')];
  const filter = { ...(node !== null && { node }), ...(service !== null && { service }) };
  // No member has the empty name, so the history of a service lists none.
  const member = service === null ? node : '';
  const loaded = useAnswer<ShownHistory>('steps', member === null ? {} : { node: member }, 0);
  const ofServices = useAnswer<ShownServiceHistory>('changes', filter, againMs);
  const { value } = loaded;
  const fetched = value?.steps ?? [];
  const last = fetched.at(-1)?.index ?? 0;
  const live = cluster.steps.filter(({ index, name }) => index > last && name === (member ?? name));
  const all: AnyStep[] = [...fetched, ...live, ...(ofServices.value?.steps ?? [])];
  const now = cluster.now();
  const words = wordsOf(route);
  const found = search(all, words, (step) =>
    [whenText(step.at, now), step.status, step.name, step.text, ...namesOf(step)].join(' '),
  );
  const none = words.length === 0 ? 'No history entries. ' : 'No entry matches the search. ';
  return (
    <>
      <ol class="steps">
        {found
          .toSorted((a, b) => a.at - b.at)
          .slice(-rowsOf(route))
          .toReversed()
          .map((step) => (
            <Step
              key={`${'isOneService' in step} ${step.index}`}
              step={step}
              now={now}
              matches={hiddenMatches(step, words)}
            />
          ))}
      </ol>
      <More route={route} total={found.length} />
      <Progress loaded={loaded} of="the older entries" />
      <Progress loaded={ofServices} of="the changes of services" />
      {value !== undefined && ofServices.value !== undefined && (
        <p class="none">
          {found.length === 0 && none}
          {fetched.length === historyMax &&
            `Only the latest ${countText(historyMax)} entries are loaded. `}
          {/* A tab can still have live entries that a full journal has dropped. */}
          <HistoryStart at={Math.min(value.beginsAt, live[0]?.at ?? Infinity)} now={now} />
          {ofServices.value.beginsAt !== undefined &&
            ` That of the services begins at ${whenText(ofServices.value.beginsAt, now)}.`}
        </p>
      )}
    </>
  );
}

function namesOf(step: AnyStep): readonly string[] {
  return ('names' in step ? step.names : undefined) ?? [];
}

/** The names by which the search has found a line that stands for many instances, and does not show them. */
function hiddenMatches(step: AnyStep, words: readonly string[]): string {
  const shown = `${step.name} ${step.text}`.toLowerCase();
  const missing = words.filter((word) => !shown.includes(word));
  return namesText(
    namesOf(step).filter((name) => missing.some((word) => name.toLowerCase().includes(word))),
  );
}

interface StepProps {
  readonly matches: string;
  readonly step: AnyStep;
  readonly now: number;
}

function Step({ step, now, matches }: StepProps): JSX.Element {
  const { at, name, status, text } = step;
  const today = dayText(now);
  // Preact skips diffing when it gets the same element again.
  return useMemo(
    () => (
      <li>
        <a href={linkTo(['nodes'], { at: String(at) })} title="The nodes at this time">
          <When at={at} now={now} />
        </a>
        <Mark is={status} />
        <a class="name" href={linkTo(pathOf(step))}>
          {nameText(name)}
        </a>
        <p>
          {text}
          {matches && <span class="also"> Among them: {matches}.</span>}
        </p>
      </li>
    ),
    [at, name, status, text, matches, today],
  );
}

function pathOf(step: AnyStep): readonly string[] {
  if (!('isOneService' in step)) return ['nodes', step.name];
  return step.isOneService ? ['services', step.name] : ['services'];
}
