/** Shows the nodes as they were at an earlier time, next to their current status. */

import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import type { ShownNode, ShownThen } from '../src/ports/ui/protocol.ts';
import {
  countText,
  HistoryStart,
  Mark,
  NodeLink,
  pairText,
  Progress,
  Rows,
  search,
  Search,
  Since,
  sinceText,
  Tags,
  When,
  wordsOf,
} from './parts.tsx';
import { linkWith } from './route.ts';
import type { PageRoute } from './route.ts';
import type { ViewProps } from './services.tsx';
import { worstNodeFirst } from './summaries.ts';
import { useAnswer } from './use-answer.ts';

interface ThenProps extends ViewProps {
  readonly at: number;
}

export function NodesThen({ cluster, route, at }: ThenProps): JSX.Element {
  const { steps, gaps } = cluster;
  // Only an entry up to that time changes the answer, and the first entry after it.
  const cause = `${gaps} ${(steps.find((step) => step.at > at) ?? steps.at(-1))?.index}`;
  const loaded = useAnswer<ShownThen>('then', { time: String(at) }, 0, cause);
  const { value } = loaded;
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>
          Nodes at <When at={at} now={cluster.now()} />
        </h1>
        <TimeInput route={route} at={at} label="Time" />
        <Neighbour route={route} at={value?.previous} text="Previous change" />
        <Neighbour route={route} at={value?.next} text="Next change" />
        <a href={linkWith(route, 'at', '')}>Now</a>
        <Search route={route} label="Search by name, address, tag or status" />
      </div>
      <Progress loaded={loaded} of="the nodes" />
      {value !== undefined && <Table cluster={cluster} route={route} at={at} then={value} />}
    </>
  );
}

/** The page knows the agent's clock only this well. */
const clockErrorMs = 5_000;

function Table({
  cluster,
  route,
  at,
  then,
}: ThenProps & { readonly then: ShownThen }): JSX.Element {
  const { nodes, beginsAt } = then;
  const now = cluster.now();
  if (at > now + clockErrorMs) return <p class="none">That time has not come yet.</p>;
  if (at < beginsAt) {
    return (
      <p class="none">
        <HistoryStart at={beginsAt} now={now} /> It knows nothing of the time before.
      </p>
    );
  }
  /** The node's present status, or `undefined` if it has had the same one ever since. */
  const changeOf = ({ name, status }: ShownNode): string | undefined => {
    const present = cluster.member(name);
    if (present?.status !== status) return present?.status ?? 'reaped';
    return present.since > at ? `${status} again` : undefined;
  };
  const found = search(nodes, wordsOf(route), (node) => {
    const { status, name, address, tags } = node;
    const change = changeOf(node) ?? 'same';
    return [status, name, address, sinceText(node, now), change, ...tags.map(pairText)].join(' ');
  });
  const changed = nodes.filter((node) => changeOf(node) !== undefined).length;
  const known = new Set(nodes.map(({ name }) => name));
  const later = [...cluster.nodes.keys()].filter((name) => !known.has(name)).length;
  return (
    <>
      <p class="sum">
        {countText(nodes.length)} {nodes.length === 1 ? 'node' : 'nodes'},{' '}
        {changed === 0 ? 'none' : countText(changed)} changed since then
        {later > 0 && `; ${countText(later)} came later`}
      </p>
      <Rows
        route={route}
        items={found.toSorted((a, b) => worstNodeFirst({ node: a }, { node: b }, at))}
        columns={['Status', 'Node', 'Address', 'Since', 'Now', 'Tags']}
        caption="Nodes at that time, the worst first"
        none="No node matches the search."
        row={(node) => (
          <ThenRow key={node.name} node={node} change={changeOf(node)} cluster={cluster} />
        )}
      />
    </>
  );
}

interface ThenRowProps extends Pick<ViewProps, 'cluster'> {
  readonly node: ShownNode;
  readonly change: string | undefined;
}

function ThenRow({ node, change, cluster }: ThenRowProps): JSX.Element {
  const { name, address, status, tags } = node;
  return (
    <tr>
      <td class="status">
        <Mark is={status} />
      </td>
      <th scope="row">
        <NodeLink name={name} />
      </th>
      <td class="address">{address}</td>
      <td class="since">
        <Since node={node} now={cluster.now()} />
      </td>
      <td class="now">
        {change === undefined ? (
          <span class="also">same</span>
        ) : (
          <Mark is={change} like={cluster.member(name)?.status} />
        )}
      </td>
      <td class="tags">
        <Tags tags={tags.map(pairText).toSorted()} />
      </td>
    </tr>
  );
}

interface NeighbourProps {
  readonly route: PageRoute;
  readonly at: number | undefined;
  readonly text: string;
}

/** Links to another time. Without one it leads nowhere, but stays, so that it keeps the focus. */
function Neighbour({ route, at, text }: NeighbourProps): JSX.Element {
  const href = at === undefined ? location.hash : linkWith(route, 'at', String(at));
  return (
    <a href={href} aria-disabled={at === undefined}>
      {text}
    </a>
  );
}

interface TimeInputProps {
  readonly route: PageRoute;
  readonly at: number;
  readonly label: string;
}

/** A form that leads to the nodes at another time. It waits for Enter, because each digit already gives a time. */
export function TimeInput({ route, at, label }: TimeInputProps): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  // The input has no zone, and `valueAsNumber` takes its time as UTC.
  // With the attribute `value`, each update of the page would undo what the user has typed.
  useLayoutEffect(() => {
    if (input.current !== null) input.current.valueAsNumber = wholeSecond(at);
  }, [at]);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const typed = input.current?.valueAsNumber ?? at;
    // Every view shows whole seconds, so a typed time includes all that happened within its second.
    const isUnchanged = typed === wholeSecond(at);
    location.hash = linkWith(route, 'at', String(isUnchanged ? at : typed + 999));
  };
  // Without `max`, the year takes six digits before the cursor moves on.
  return (
    <form class="time" onSubmit={submit}>
      <label>
        {label} (UTC){' '}
        <input ref={input} type="datetime-local" step="1" max="9999-12-31T23:59" required />
      </label>{' '}
      <button type="submit">Show</button>
    </form>
  );
}

function wholeSecond(at: number): number {
  return Math.floor(at / 1_000) * 1_000;
}
