/** What the live feed tells the web page. */

import { afterEach, beforeEach, expect, it } from 'vitest';

import { Journal } from '../../../../src/journal/journal.ts';
import { Picture } from '../../../../src/ports/ui/picture.ts';
import { listedIn } from '../../../../src/ports/ui/shown.ts';
import type { ServiceRegistry } from '../../../../src/registry/service-registry.ts';
import { arrival, fact } from '../../../support/engine/facts.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

let node: FakeNode;
let registry: ServiceRegistry;

const checked = (status: 'passing' | 'warning' | 'critical') => ({
  checks: [{ name: 'http', status }],
});

function follow(journal = new Journal(), members = node.members): Picture {
  const sources = {
    node: { name: 'n0', members, journal },
    registry,
    datacenter: 'dc1',
    now: () => 7,
  };
  const picture = new Picture(sources);
  registry.changed$.subscribe((services) => picture.touchServices(services));
  return picture;
}

function offer(name: string, ...services: readonly string[]): void {
  node.setMember(name, 'alive');
  for (const service of services) node.offer(name, service, checked('passing'));
}

beforeEach(async () => {
  node = new FakeNode();
  registry = (await node.open({ freezeShare: 1 })) as ServiceRegistry;
});

afterEach(() => registry.close());

it('the first message takes less than 300 bytes for a member with ten instances', () => {
  const services = Array.from({ length: 10 }, (_, at) => `service-${at}`);
  for (let at = 0; at < 100; at += 1) offer(`member-${at}`, ...services);
  const all = follow().all();
  expect(all.services[0]).toMatchObject({ usable: 100, total: 100, level: 'passing' });
  expect(all.nodes.at(-1)).toMatchObject({ services: 10, trouble: '' });
  expect(JSON.stringify(all).length).toBeLessThan(100 * 300);
});

it('a change brings only its instance, and the summaries that the full state has of its service and node', () => {
  offer('n1', 'Web', 'db');
  offer('n2', 'web', 'api');
  const picture = follow();
  node.offer('n2', 'web', checked('critical'));
  const { instances, services, nodes } = picture.changes();
  expect(instances).toMatchObject([{ node: 'n2', status: 'critical' }]);
  expect(services).toMatchObject([
    { service: 'Web', usable: 1, total: 2, trouble: 'n2: http critical' },
  ]);
  expect(nodes).toMatchObject([{ services: 2, critical: 1, trouble: 'web: http critical' }]);
  expect(picture.all().services).toContainEqual(services[0]);
  expect(picture.all().nodes).toContainEqual(nodes[0]);
  expect(picture.changes()).toMatchObject({ instances: [], services: [], nodes: [] });
});

it('the live feed names an instance and a service that have gone', () => {
  offer('n1', 'Web', 'db');
  const picture = follow();
  node.withdraw('n1', 'Web');
  expect(picture.changes()).toMatchObject({
    goneInstances: [['Web', 'n1', 'Web']],
    goneServices: ['web'],
    nodes: [{ services: 1 }],
  });
});

it('an avoided instance counts in the summaries until it is trusted again, and a cut list says so', () => {
  offer('n1', 'web', 'db');
  const picture = follow();
  const callers = [{ node: 'c', reason: 'slow', since: 1, unlisted: 4 } as const];
  picture.setAvoided([{ service: 'web', node: 'n1', id: 'web', callers }]);
  for (const message of [picture.changes(), picture.all()]) {
    expect(message.services.filter(({ level }) => level === 'warning')).toMatchObject([
      { service: 'web' },
    ]);
    expect(message.nodes.at(-1)?.trouble).toBe('web: passing, but avoided by 1 caller: slow');
    expect(message.unlisted).toContain('4 more by c');
  }
  expect([picture.avoidedIn('WEB').length, picture.avoidedIn('db').length]).toEqual([1, 0]);
  picture.setAvoided([]);
  expect(picture.changes()).toMatchObject({ services: [{ level: 'passing' }], unlisted: '' });
});

it('a view gets only its own instances', () => {
  offer('n1', 'web', 'db');
  offer('n2', 'web');
  expect(listedIn({ service: 'WEB' }, registry)).toMatchObject([{ node: 'n1' }, { node: 'n2' }]);
  expect(listedIn({ node: 'n1' }, registry)).toMatchObject([{ id: 'db' }, { id: 'web' }]);
});

it('the live feed names a node that is no member any more', () => {
  const picture = follow();
  picture.touchNode('n1');
  expect(picture.changes()).toMatchObject({ nodes: [], goneNodes: ['n1'] });
});

it('the live feed tells since when a node is leaving', () => {
  const journal = new Journal();
  for (const each of arrival()) journal.append(each);
  journal.append(fact({ kind: 'member-leaving', at: 5, statusTime: 5 }));
  const { nodes } = follow(journal, journal.replay()).all();
  expect(nodes).toMatchObject([{ node: { status: 'leaving', since: 5 } }]);
});
