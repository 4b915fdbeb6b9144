/** The nodes of the cluster, the worst first. */

import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';

import type { NodeSummary } from '../src/ports/ui/protocol.ts';
import { NodesThen, TimeInput } from './nodes-then.tsx';
import {
  Mark,
  NodeLink,
  noMatchText,
  pairText,
  Rows,
  search,
  Search,
  Since,
  sinceText,
  Tags,
  wordsOf,
} from './parts.tsx';
import type { ViewProps } from './services.tsx';
import { worstNodeFirst } from './summaries.ts';
import { dayText } from './time.ts';

export function Nodes(props: ViewProps): JSX.Element {
  const at = Number(props.route.query.get('at')?.trim() || Number.NaN);
  // The time comes from the URL, which a user may have edited.
  const isTime = !Number.isNaN(new Date(at).getTime());
  return isTime ? <NodesThen {...props} at={at} /> : <NodesNow {...props} />;
}

function NodesNow({ cluster, route }: ViewProps): JSX.Element {
  const words = wordsOf(route);
  const all = [...cluster.nodes.values()];
  const now = cluster.now();
  const found = search(all, words, ({ node, services, trouble }) => {
    const { status, name, address, tags } = node;
    return [
      status,
      name,
      address,
      sinceText(node, now),
      services,
      trouble,
      ...tags.map(pairText),
    ].join(' ');
  });
  const [openedAt] = useState(now);
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>Nodes</h1>
        <TimeInput route={route} at={openedAt} label="Go to the time" />
        <Search route={route} label="Search by name, address, tag or status" />
      </div>
      <Rows
        route={route}
        items={found.toSorted((a, b) => worstNodeFirst(a, b, now))}
        columns={['Status', 'Node', 'Address', 'Since', 'Services', 'Trouble', 'Tags']}
        caption="Nodes, the worst first"
        none={noMatchText('node', all)}
        row={(summary) => <NodeRow key={summary.node.name} summary={summary} now={now} />}
      />
    </>
  );
}

interface NodeRowProps {
  readonly summary: NodeSummary;
  readonly now: number;
}

function NodeRow({ summary, now }: NodeRowProps): JSX.Element {
  const today = dayText(now);
  return useMemo(() => {
    const { node, services, trouble, tone } = summary;
    const { name, address, status, tags } = node;
    return (
      <tr>
        <td class="status">
          <Mark is={status} like={tone} />
        </td>
        <th scope="row">
          <NodeLink name={name} />
        </th>
        <td class="address">{address}</td>
        <td class="since">
          <Since node={node} now={now} />
        </td>
        <td class="services">{services}</td>
        <td class="trouble">{trouble}</td>
        <td class="tags">
          <Tags tags={tags.map(pairText).toSorted()} />
        </td>
      </tr>
    );
  }, [summary, today]);
}
