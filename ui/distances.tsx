/** Shows the round-trip times from one node to all others, as a map and as a table. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import type { ShownPlace } from '../src/ports/ui/protocol.ts';
import type { ShownCluster } from './cluster.ts';
import { labelsFor } from './labels.ts';
import { layOut } from './lay-out.ts';
import type { Placed, MapRing } from './lay-out.ts';
import { Mark, NodeLink, Progress, Rows, search, Search, wordsOf } from './parts.tsx';
import { linkTo } from './route.ts';
import type { ViewProps } from './services.tsx';
import { useAnswer } from './use-answer.ts';

const againMs = 10_000;
/** Below this window width, the map needs larger text. style.css uses the same breakpoint. */
const narrowWidth = 700;

const none: readonly ShownPlace[] = [];

export function Distances({ cluster, route }: ViewProps): JSX.Element {
  const from = route.query.get('from') ?? cluster.observer;
  const loaded = useAnswer<readonly ShownPlace[]>('places', {}, againMs, cluster.gaps);
  const { value = none } = loaded;
  const { placed, rings } = useMemo(() => layOut(value, from), [value, from]);
  const there = placed.filter(({ name }) => isThere(cluster, name));
  const found = search(there, wordsOf(route), ({ name, rttMs }) =>
    [cluster.member(name)?.status, name, rttText(rttMs)].join(' '),
  );
  const lack = value.some(({ name }) => name === from)
    ? 'No other node has a coordinate yet.'
    : `${cluster.observer} knows no coordinate of ${from}.`;
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>Round trips from {from}</h1>
        <Search route={route} label="Search by name, status or round trip" />
      </div>
      <Progress loaded={loaded} of="the round trips" />
      <p class="sum">Estimated by network coordinates, which take some minutes to settle.</p>
      {loaded.value !== undefined && (
        <div class="map">
          <Circles found={found} rings={rings} cluster={cluster} />
          <div>
            <Rows
              route={route}
              items={found}
              columns={['Status', 'Node', 'Round trip', 'Centre']}
              caption={`Round trips from ${from}, the nearest first`}
              none={there.length === 0 ? lack : 'No node matches the search.'}
              row={({ name, rttMs }) => (
                <tr key={name}>
                  <td class="status">
                    <Mark is={cluster.member(name)?.status ?? 'none'} />
                  </td>
                  <th scope="row">
                    <NodeLink name={name} />
                  </th>
                  <td class="value">{rttText(rttMs)}</td>
                  <td class="value">
                    <a href={linkTo(['map'], { from: name })}>from here</a>
                  </td>
                </tr>
              )}
            />
          </div>
        </div>
      )}
    </>
  );
}

function isThere(cluster: ShownCluster, name: string): boolean {
  const status = cluster.member(name)?.status;
  return status === 'alive' || status === 'suspect' || status === 'leaving';
}

interface CirclesProps {
  readonly found: readonly Placed[];
  readonly rings: readonly MapRing[];
  readonly cluster: ShownCluster;
}

function Circles({ found, rings, cluster }: CirclesProps): JSX.Element {
  const textSize = innerWidth < narrowWidth ? 0.07 : 0.045;
  // Dots shrink when there are many nodes, so that they do not overlap.
  const dotSize = textSize * 45 * Math.min(1, Math.sqrt(100 / found.length));
  const nodes = found.map((node) => ({
    node,
    status: cluster.member(node.name)?.status ?? '',
  }));
  // A key for `useMemo`, so that thousands of circles are rendered again only when a node has changed.
  const content = nodes.map(({ node: { name }, status }) => `${status} ${name}`).join('\n');
  return useMemo(
    () => (
      <svg viewBox="-110 -110 220 220" font-size={textSize * 100} aria-hidden="true">
        {rings.map(({ radius, text }) => (
          <g key={text}>
            <circle class="ring" r={radius * 100} />
            <text class="scale" y={-radius * 100 - 1}>
              {text}
            </text>
          </g>
        ))}
        <circle class="dot centre" r={textSize * 60} />
        {nodes.map(({ node, status }) => (
          <Dot key={node.name} node={node} size={dotSize} status={status} />
        ))}
        {labelsFor(found, rings, textSize).map(({ name, text, x, y, isLeft }) => (
          <text key={name} x={x * 100} y={(y + textSize / 3) * 100} class={isLeft ? 'left' : ''}>
            {text}
          </text>
        ))}
      </svg>
    ),
    [rings, content, textSize],
  );
}

interface DotProps {
  readonly node: Placed;
  readonly size: number;
  readonly status: string;
}

function Dot({ node: { name, x, y, rttMs }, size, status }: DotProps): JSX.Element {
  return (
    // Keyboard users get the same links in the table, so this link is not in the tab order.
    <a href={linkTo(['map'], { from: name })} tabIndex={-1}>
      <circle class={`dot ${status}`} cx={x * 100} cy={y * 100} r={size} stroke-width={size / 5}>
        <title>{`${name}: ${rttText(rttMs)}`}</title>
      </circle>
    </a>
  );
}

export function rttText(ms: number): string {
  const digits = ms < 1 ? 2 : ms < 10 ? 1 : 0;
  return `${ms.toFixed(digits)} ms`;
}
