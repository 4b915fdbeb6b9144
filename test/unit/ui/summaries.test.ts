import { expect, it } from 'vitest';

import { longGoneMs } from '../../../src/model/members/long-gone.ts';
import { byCondition, conditionOf } from '../../../src/model/services/service-summary.ts';
import type { ShownNode } from '../../../src/ports/ui/protocol.ts';
import * as rows from '../../../src/ports/ui/summaries.ts';
import type { JudgedInstance } from '../../../src/ports/ui/summaries.ts';
import { isHealthy } from '../../../src/registry/lookup/selection.ts';
import { nodeBadges, serviceBadges, worstNodeFirst } from '../../../ui/summaries.ts';

function summaryOfNode(
  node: ShownNode,
  instances: readonly JudgedInstance[],
  own?: JudgedInstance,
) {
  return rows.summaryOfNode(node, rows.tallyOf(instances), own);
}

function summaryOfService(service: string, instances: readonly JudgedInstance[]) {
  const healthy = instances.filter(isHealthy).length;
  return rows.summaryOfService({ service, healthy, tags: [] }, rows.tallyOf(instances), undefined);
}

const instance = (status: string, mode = 'serving') =>
  ({
    service: 'web',
    tags: [],
    mode,
    status,
    nodeStatus: 'alive',
    checks: [{ name: 'a', status }],
  }) as unknown as JudgedInstance;

const usable = instance('passing');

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
    summaryOfNode({ name: `n${9 - at}`, status } as ShownNode, instances),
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
    summaryOfService('c', [usable, instance('critical')]),
    summaryOfService('b', [instance('warning')]),
    summaryOfService('a', [instance('passing', 'maintenance')]),
    summaryOfService('0', [usable]),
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
  ].map((node) => summaryOfNode(node as ShownNode, []));
  const sorted = summaries.toReversed().toSorted((a, b) => worstNodeFirst(a, b, longGoneMs));
  expect(sorted).toEqual(summaries);
  expect(nodeBadges(summaries, longGoneMs)).toEqual([{ count: 1, text: 'failed', tone: 'bad' }]);
});

it.each([
  {},
  { nodeStatus: 'suspect' },
  { nodeStatus: 'leaving' },
  { nodeStatus: 'failed' },
  { nodeStatus: 'failed', isLongGone: true },
  { isStale: true },
  { mode: 'draining' },
  { nodeHealth: 'warning', status: 'warning' },
  { avoidance: { text: 'avoided' } },
])('counting the healthy instances gives the same summary as reading them, beside %o', (state) => {
  const odd = { ...usable, ...state } as JudgedInstance;
  for (const instances of [[odd], [odd, usable]]) {
    const read = conditionOf('web', instances, instances.filter(isHealthy).length);
    expect(summaryOfService('web', instances)).toEqual({ ...read, tags: [] });
  }
});
