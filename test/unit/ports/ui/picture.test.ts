import { expect, it } from 'vitest';
import { Journal } from '../../../../src/journal/journal.ts';
import { Picture } from '../../../../src/ports/ui/picture.ts';
import type { PictureSources } from '../../../../src/ports/ui/picture.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';
import { instanceAt } from '../../../support/fakes/fake-registry.ts';
import { arrival, fact } from '../../../support/engine/facts.ts';

const web = (node: string, port: number): ServiceInstance =>
  instanceAt({ service: 'web', node, address: '10.0.0.1', port });

it('the live feed sends only the changed and the removed instances of a service', () => {
  const instances = Array.from({ length: 1_000 }, (_, index) => web(`n${index}`, 80));
  const sources = {
    node: { name: 'n0', members: new Map(), journal: new Journal() },
    registry: {
      listed: (service: string) => (service === 'web' ? instances : []),
      services: new Map([['Web', {}]]),
      freeze: { isFrozen: false },
    },
    datacenter: 'dc1',
    now: () => 7,
  } as unknown as PictureSources;
  const picture = new Picture(sources);
  expect(picture.all().instances).toHaveLength(1_000);

  const changes = [
    { before: instances[0], now: undefined },
    { before: undefined, now: web('n0', 81) },
    { before: instances[999], now: undefined },
  ];
  picture.touchServices(new Map([['web', changes]]));
  expect(picture.touchedSize).toBe(0);
  const { instances: changed, goneInstances } = picture.changes();
  expect(changed.map(({ node, address }) => [node, address])).toEqual([['n0', '10.0.0.1:81']]);
  expect(goneInstances).toEqual([['web', 'n999', 'web']]);

  expect(picture.changes()).toMatchObject({ instances: [], goneInstances: [] });
});

it('the live feed names a node that is no member any more', () => {
  const registry = { listed: () => [], services: new Map(), freeze: { isFrozen: false } };
  const node = { name: 'n0', members: new Map(), journal: new Journal() };
  const sources = { node, registry, datacenter: 'dc1', now: () => 7 };
  const picture = new Picture(sources as unknown as PictureSources);
  picture.touchNode('n1');
  expect(picture.changes()).toMatchObject({ nodes: [], goneNodes: ['n1'] });
});

it('the live feed tells since when a node is leaving', () => {
  const journal = new Journal();
  for (const each of arrival()) journal.append(each);
  journal.append(fact({ kind: 'member-leaving', at: 5, statusTime: 5 }));
  const registry = { listed: () => [], services: new Map(), freeze: { isFrozen: false } };
  const sources = {
    node: { name: 'n0', members: journal.replay(), journal },
    registry,
    now: () => 7,
  };
  const { nodes } = new Picture(sources as unknown as PictureSources).all();
  expect(nodes).toMatchObject([{ status: 'leaving', since: 5 }]);
});
