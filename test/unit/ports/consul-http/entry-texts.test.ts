import { afterEach, expect, it, vi } from 'vitest';

import type { Member } from '../../../../src/model/members/member.ts';
import { joined } from '../../../../src/ports/consul-http/entry-texts.ts';
import type { EntryText } from '../../../../src/ports/consul-http/entry-texts.ts';
import { listTexts } from '../../../../src/ports/consul-http/list-texts.ts';
import type { ShapeContext } from '../../../../src/ports/consul-http/shapes.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

afterEach(() => vi.restoreAllMocks());

/** A service on 300 members. Each look at the clock takes 10 ms, so that a slice has two steps at most. */
async function crowded() {
  const node = new FakeNode();
  const registry = await node.open();
  for (let index = 100; index < 400; index += 1) {
    node.setMember(`m${index}`, 'alive');
    node.offer(`m${index}`, 'log');
  }
  let now = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => (now += 10));
  const made: string[] = [];
  const context = {
    datacenter: 'dc1',
    member: () => undefined,
    index: () => 1,
    indexOf: (instance: { node: string }) => made.push(instance.node),
    own: { node: 'self' },
  } as unknown as ShapeContext;
  const instances = () => registry.resolve('log', { healthy: false });
  return { node, made, instances, context, texts: listTexts(context).health };
}

const lengthOf = (entries: readonly EntryText[]): number =>
  JSON.parse(joined(entries).bytes.toString()).length;

it('the serialiser of entries makes a long list in slices, and answers with the instances of one moment', async () => {
  const { node, made, instances, texts } = await crowded();
  const list = texts.of(instances);
  expect(new Set(made).size).toBe(100);
  node.setMember('m100', 'left');
  node.setMember('m399', 'left');
  expect(lengthOf(await list)).toBe(298);
});

it('the serialiser of entries makes each text once for requests that come meanwhile', async () => {
  const { made, instances, texts } = await crowded();
  await texts.of(() => instances().slice(0, 1));
  const callsPerText = made.length;
  const lists = await Promise.all([1, 2, 3].map(() => texts.of(instances)));
  expect(lists.map(lengthOf)).toEqual([300, 300, 300]);
  expect(made).toHaveLength(300 * callsPerText);
});

it.each(['health', 'catalog'] as const)(
  'the serialiser of entries serialises only the changed entry of the list %s',
  async (list) => {
    const { node, made, instances, context } = await crowded();
    const texts = listTexts(context)[list];
    await texts.of(instances);
    made.length = 0;
    node.setMember('m200', 'suspect');
    expect(lengthOf(await texts.of(instances))).toBe(300);
    expect(new Set(made)).toEqual(new Set(['m200']));
  },
);

it('the serialiser of entries shows a failed member as critical once its services are no longer listed', async () => {
  const { context } = await crowded();
  let isStale = true;
  const { checks } = listTexts({
    ...context,
    nodeRecord: () => undefined,
    hasStaleServices: () => isStale,
  });
  const failed = [{ name: 'm100', status: 'failed' } as Member];
  expect(await checks.of(() => failed)).toMatchObject([{ status: 'passing' }]);
  isStale = false;
  expect(await checks.of(() => failed)).toMatchObject([{ status: 'critical' }]);
});

it('the serialiser of entries rejects the request that fails, and answers the next', async () => {
  const { instances, texts } = await crowded();
  const before = texts.of(instances);
  const failing = texts.of(() => {
    throw new Error('no registry');
  });
  const after = texts.of(instances);
  await expect(failing).rejects.toThrow('no registry');
  expect((await Promise.all([before, after])).map(lengthOf)).toEqual([300, 300]);
});

it('cached entries and lists keep no slab of the buffer pool alive', async () => {
  const { instances, texts } = await crowded();
  const entries = await texts.of(() => instances().slice(0, 3));
  for (const { bytes } of [...entries, joined(entries), joined([])])
    expect(bytes.buffer.byteLength).toBe(bytes.length);
});
