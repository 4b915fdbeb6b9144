import { expect, it } from 'vitest';

import type { LiveMessage } from '../../../src/ports/ui/protocol.ts';
import { ShownCluster } from '../../../ui/cluster.ts';

function message(kind: LiveMessage['kind'], first: number, count: number, startedAt = 0) {
  const steps = Array.from({ length: count }, (_, at) => ({
    index: first + at,
    at: startedAt + first + at,
  }));
  const lists = { nodes: [], goneNodes: [], services: [], goneServices: [] };
  return { kind, steps, ...lists } as unknown as LiveMessage;
}

it.each([
  ['a new connection continues them', message('all', 5, 10), 0],
  ['it has missed some', message('all', 12, 10), 1],
  ['the agent has restarted', message('all', 1, 10, 60_000), 1],
  ['it drops old ones', message('changes', 11, 2_000), 1],
])('the page counts the gaps in its history entries when %s', (_, next, gaps) => {
  const cluster = new ShownCluster();
  cluster.apply(message('all', 1, 10));
  const before = cluster.gaps;
  cluster.apply(next);
  expect(cluster.gaps - before).toBe(gaps);
});
