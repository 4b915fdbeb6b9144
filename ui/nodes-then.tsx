/** Shows the nodes as they were at an earlier time, next to their current status. */

import type { JSX } from 'preact';

import type { ShownStep, ShownThen } from '../src/ports/ui/protocol.ts';
import { Mark, Rows, search, Search, When, whenText, wordsOf } from './parts.tsx';
import { linkTo } from './route.ts';
import type { ViewProps } from './services.tsx';
import { useAnswer } from './use-answer.ts';

interface ThenProps extends ViewProps {
  readonly at: number;
}

export function NodesThen({ cluster, route, at }: ThenProps): JSX.Element {
  const words = wordsOf(route);
  const { value, error } = useAnswer<readonly ShownThen[]>('at', { time: String(at) }, 0);
  const nowOf = (name: string): string => cluster.nodes.get(name)?.status ?? 'reaped';
  const found = search(value ?? [], words, ({ status, name, address, since }) => {
    const present = status === nowOf(name) ? 'same' : nowOf(name);
    return [status, name, address, whenText(since, cluster.now()), present].join(' ');
  });
  const changed = found.filter(({ name, status }) => status !== nowOf(name)).length;
  const known = new Set(value?.map(({ name }) => name));
  const later = [...cluster.nodes.keys()].filter((name) => !known.has(name)).length;
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>
          Nodes at <When at={at} now={cluster.now()} />
        </h1>
        <TimeInput at={at} label="Time" />
        <Neighbours at={at} steps={cluster.steps} />
        <a href={linkTo(['nodes'])}>Now</a>
        <Search route={route} label="Search by name, address or status" />
      </div>
      {error === undefined ? (
        <p class="sum">
          {found.length} nodes,{' '}
          {changed === 0 ? 'none changed since then' : `${changed} changed since then`}
          {value !== undefined && later > 0 && `; ${later} came later`}
        </p>
      ) : (
        <p class="banner warn">{error}</p>
      )}
      <Rows
        items={found.toSorted(worstFirst)}
        columns={['Status', 'Node', 'Address', 'Since', 'Now']}
        caption="Nodes at that time, the worst first"
        none={value === undefined ? '' : 'No node matches the search.'}
        row={({ name, address, status, since }) => (
          <tr key={name}>
            <td class="status">
              <Mark is={status} />
            </td>
            <th scope="row">
              <a href={linkTo(['nodes', name])}>{name}</a>
            </th>
            <td class="address">{address}</td>
            <td class="since">
              <When at={since} now={cluster.now()} />
            </td>
            <td class="now">
              {status === nowOf(name) ? <span class="also">same</span> : <Mark is={nowOf(name)} />}
            </td>
          </tr>
        )}
      />
    </>
  );
}

const order = ['failed', 'suspect', 'leaving', 'alive', 'left'];

function worstFirst(a: ShownThen, b: ShownThen): number {
  return order.indexOf(a.status) - order.indexOf(b.status) || (a.name < b.name ? -1 : 1);
}

/** Links to the previous and the next status change, for stepping through the history. */
function Neighbours({ at, steps }: { readonly at: number; readonly steps: readonly ShownStep[] }) {
  const before = steps.findLast((step) => step.at < at);
  const after = steps.find((step) => step.at > at);
  return (
    <>
      {before !== undefined && (
        <a href={linkTo(['nodes'], { at: String(before.at) })}>Previous change</a>
      )}
      {after !== undefined && <a href={linkTo(['nodes'], { at: String(after.at) })}>Next change</a>}
    </>
  );
}

interface TimeInputProps {
  /** The selected time, or `undefined` for the present. */
  readonly at: number | undefined;
  readonly label: string;
}

/** An input field that navigates to the nodes at the chosen time. */
export function TimeInput({ at, label }: TimeInputProps): JSX.Element {
  return (
    <label class="time">
      {label}{' '}
      <input
        type="datetime-local"
        step="1"
        value={at === undefined ? '' : localText(at)}
        onChange={({ currentTarget: { value } }) => {
          const chosen = new Date(value).getTime();
          if (Number.isFinite(chosen)) location.hash = linkTo(['nodes'], { at: String(chosen) });
        }}
      />
    </label>
  );
}

/** Formats a time for a `datetime-local` input, in the user's time zone: `2026-01-31T14:03:00`. */
function localText(at: number): string {
  const date = new Date(at);
  return new Date(at - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}
