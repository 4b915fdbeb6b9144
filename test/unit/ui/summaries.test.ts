import { expect, it } from 'vitest';

import type { ShownInstance, ShownNode } from '../../../src/ports/ui/protocol.ts';
import { summaryOfNode, worstNodeFirst } from '../../../ui/summaries.ts';

const instance = (status: string, mode = 'serving') =>
  ({
    service: 'web',
    mode,
    status,
    nodeStatus: 'alive',
    checks: [{ name: 'a', status }],
  }) as unknown as ShownInstance;

it('the summary lists the worst node first, whatever the names are', () => {
  const nodes = [
    ['failed'],
    ['alive', instance('critical'), instance('critical')],
    ['alive', instance('critical')],
    ['suspect'],
    ['alive', instance('warning')],
    ['alive', instance('critical', 'maintenance')],
    ['alive', instance('passing')],
    ['left'],
  ] as const;
  const summaries = nodes.map(([status, ...instances], at) =>
    summaryOfNode({ name: `n${9 - at}`, status } as ShownNode, instances, undefined),
  );
  expect(summaries.toReversed().toSorted(worstNodeFirst)).toEqual(summaries);
});

it.each([
  ['warning', 'critical', 'web: a critical; a warning'],
  ['warning', 'warning', 'a warning'],
  ['critical', 'critical', 'a critical'],
])('a node whose check is %s and whose service is %s shows “%s”', (own, service, text) => {
  const node = { name: 'n1', status: 'alive' } as ShownNode;
  expect(summaryOfNode(node, [instance(service)], instance(own)).trouble).toBe(text);
});
