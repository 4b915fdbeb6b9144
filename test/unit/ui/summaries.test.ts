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
