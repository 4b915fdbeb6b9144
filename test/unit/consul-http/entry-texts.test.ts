import { afterEach, expect, it, vi } from 'vitest';

import type { ReadyBody } from '../../../src/ports/consul-http/answer.ts';
import { EntryTexts } from '../../../src/ports/consul-http/entry-texts.ts';
import type { ShapeContext } from '../../../src/ports/consul-http/shapes.ts';
import { FakeNode } from '../registry/fake-node.ts';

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
  return { node, made, instances, texts: new EntryTexts(context) };
}

const lengthOf = ({ bytes }: ReadyBody): number => JSON.parse(bytes.toString()).length;

it('makes a long list in slices, and answers with the instances of one moment', async () => {
  const { node, made, instances, texts } = await crowded();
  const list = texts.listOf(instances, false);
  expect(new Set(made).size).toBe(100);
  node.setMember('m100', 'left');
  node.setMember('m399', 'left');
  expect(lengthOf(await list)).toBe(298);
});

it('makes each text once for requests that come meanwhile', async () => {
  const { made, instances, texts } = await crowded();
  await texts.listOf(() => instances().slice(0, 1), false);
  const callsPerText = made.length;
  const lists = await Promise.all([1, 2, 3].map(() => texts.listOf(instances, false)));
  expect(lists.map(lengthOf)).toEqual([300, 300, 300]);
  expect(made).toHaveLength(300 * callsPerText);
});

it('rejects the request that fails, and answers the next', async () => {
  const { instances, texts } = await crowded();
  const before = texts.listOf(instances, false);
  const failing = texts.listOf(() => {
    throw new Error('no registry');
  }, false);
  const after = texts.listOf(instances, false);
  await expect(failing).rejects.toThrow('no registry');
  expect((await Promise.all([before, after])).map(lengthOf)).toEqual([300, 300]);
});
