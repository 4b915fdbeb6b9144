import { expect, it } from 'vitest';

import type { InstanceKey, LiveMessage, ShownInstance } from '../../../src/ports/ui/protocol.ts';
import { ViewInstances } from '../../../ui/view-instances.ts';

const instance = (node: string, status = 'passing', service = 'web') =>
  ({ service, node, id: service, status }) as ShownInstance;

const changes = (instances: ShownInstance[], goneInstances: InstanceKey[] = []) =>
  ({ kind: 'changes', instances, goneInstances }) as unknown as LiveMessage;

const shown = (view: ViewInstances) =>
  view.all.map(({ node, status }) => `${node} ${status}`).toSorted();

it('a list does not undo the changes that have overtaken it', () => {
  const view = new ViewInstances({ service: 'web' });
  view.apply(changes([instance('a', 'critical'), instance('d')], [['web', 'b', 'web']]));
  expect(view.isLoaded).toBe(false);
  view.load([instance('a'), instance('b'), instance('c')]);
  expect(shown(view)).toEqual(['a critical', 'c passing', 'd passing']);
});

it('a view keeps its instances over a new connection, until the new list replaces them', () => {
  const view = new ViewInstances({ service: 'web' });
  view.apply(changes([instance('a', 'critical')]));
  view.load([instance('b')]);
  view.apply({ kind: 'all' } as LiveMessage);
  expect(shown(view)).toEqual(['a critical', 'b passing']);
  const list = [instance('a')];
  view.load(list);
  expect(shown(view)).toEqual(['a passing']);
  view.apply(changes([instance('a', 'warning')]));
  view.load(list);
  expect(shown(view)).toEqual(['a warning']);
});

it.each([
  [{ service: 'WEB' }, ['a passing', 'b passing']],
  [{ node: 'a' }, ['a passing', 'a warning']],
])('the view of %o takes only its own changes, and the record of the node', (scope, expected) => {
  const view = new ViewInstances(scope);
  const record = instance('a', 'critical', '');
  view.load([]);
  view.apply(changes([instance('a'), instance('b'), instance('a', 'warning', 'db'), record]));
  expect([shown(view), view.nodeRecord('a')]).toEqual([expected, record]);
});
