import { expect, it } from 'vitest';

import { longGoneMs } from '../../../src/model/members/long-gone.ts';
import { byCondition } from '../../../src/model/services/service-summary.ts';
import type { ShownInstance, ShownNode } from '../../../src/ports/ui/protocol.ts';
import {
  nodeBadges,
  serviceBadges,
  summaryOfNode,
  summaryOfService,
  worstNodeFirst,
} from '../../../ui/summaries.ts';

const instance = (status: string, mode = 'serving') =>
  ({
    service: 'web',
    tags: [],
    mode,
    status,
    nodeStatus: 'alive',
    checks: [{ name: 'a', status }],
  }) as unknown as ShownInstance;

const usable = { ...instance('passing'), isUsable: true };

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
  expect(summaries.toReversed().toSorted((a, b) => worstNodeFirst(a, b, 0))).toEqual(summaries);
});

it.each([
  ['warning', 'critical', 'web: a critical; a warning'],
  ['warning', 'warning', 'a warning'],
  ['critical', 'critical', 'a critical'],
])('a node whose check is %s and whose service is %s shows “%s”', (own, service, text) => {
  const node = { name: 'n1', status: 'alive' } as ShownNode;
  expect(summaryOfNode(node, [instance(service)], instance(own)).trouble).toBe(text);
});

it('a service with a fault stands above one that is down by plan, which has no badge', () => {
  const services = [
    summaryOfService('c', [usable, instance('critical')], undefined),
    summaryOfService('b', [{ ...instance('warning'), isUsable: true }], undefined),
    summaryOfService('a', [instance('passing', 'maintenance')], undefined),
    summaryOfService('0', [usable], undefined),
  ];
  expect(services.toReversed().toSorted(byCondition)).toEqual(services);
  expect(serviceBadges(services)).toEqual([
    { count: 1, text: 'in trouble', tone: 'bad' },
    { count: 1, text: 'warning', tone: 'warn' },
  ]);
});

it('a node that failed long ago comes last, and has no badge', () => {
  const summaries = [
    { name: 'c', status: 'failed', since: longGoneMs },
    { name: 'b', status: 'alive', since: 0 },
    { name: 'a', status: 'failed', since: 0 },
  ].map((node) => summaryOfNode(node as ShownNode, [], undefined));
  const sorted = summaries.toReversed().toSorted((a, b) => worstNodeFirst(a, b, longGoneMs));
  expect(sorted).toEqual(summaries);
  expect(nodeBadges(summaries, longGoneMs)).toEqual([{ count: 1, text: 'failed', tone: 'bad' }]);
});
