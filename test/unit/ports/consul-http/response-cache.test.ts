/** Requests that ask the same share one answer, so that memory does not grow with their number. */

import { expect, it } from 'vitest';
import { RouteResponse } from '../../../../src/ports/consul-http/route-response.ts';
import { Indexes } from '../../../../src/ports/consul-http/indexes.ts';
import type { OutputCache } from '../../../../src/ports/consul-http/output-cache.ts';
import { ResponseCache, sharedUrl } from '../../../../src/ports/consul-http/response-cache.ts';

it('the response cache reuses a response that is sorted by distance until the coordinates change', async () => {
  const answers = new ResponseCache(new Indexes('a', () => 0), { revision: 0 } as OutputCache);
  let view = new Map();
  const asked = { url: '/v1/list?near=a', key: 'nodes', coordinates: () => view };
  const ask = () => answers.get(asked, async () => new RouteResponse(200, ''));
  const first = await ask();
  expect(await ask()).toBe(first);
  view = new Map();
  expect(await ask()).not.toBe(first);
});

it.each(['checks', 'all'])('one answer is made for all who ask for %s at once', async (key) => {
  const indexes = new Indexes('a', () => 0);
  const answers = new ResponseCache(indexes, { revision: 0 } as OutputCache);
  const ask = () =>
    answers.get({ url: '/v1/list', key }, async (index) => new RouteResponse(200, `${index}`));
  const before = Array.from({ length: 100 }, ask);
  indexes.touch([key]);
  const after = Array.from({ length: 100 }, ask);
  const bodies = (await Promise.all([...before, ...after])).map(({ body }) => body);
  expect([new Set(bodies.slice(0, 100)).size, new Set(bodies).size]).toEqual([1, 2]);
  expect(bodies[0]).toHaveProperty('bytes');
});

it.each([
  ['/v1/a?index=7&wait=1s&token=t', '/v1/a'],
  ['/v1/a?filter=A%20b&%69ndex=7&passing', '/v1/a?filter=A%20b&passing'],
  ['/v1/a?tag=index%3D7', '/v1/a?tag=index%3D7'],
])('%s is answered as %s', (url, shared) => {
  expect(sharedUrl(url)).toBe(shared);
});

it.each(['before', 'after'])(
  'the response cache lets the event loop run between answers that compute %s an await',
  async (when) => {
    const answers = new ResponseCache(new Indexes('a', () => 0), { revision: 0 } as OutputCache);
    const order: string[] = [];
    const make = async (): Promise<RouteResponse> => {
      if (when === 'after') await Promise.resolve();
      order.push('answer');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
      return new RouteResponse(200, '');
    };
    const made = ['a', 'b', 'c', 'd'].map((url) => answers.get({ url, key: 'all' }, make));
    setImmediate(() => order.push('others'));
    await Promise.all(made);
    expect(order.at(-1)).toBe('answer');
    expect(order).toHaveLength(5);
  },
);

it('an answer that waits or fails does not hold up the next one', async () => {
  const answers = new ResponseCache(new Indexes('a', () => 0), { revision: 0 } as OutputCache);
  const get = (url: string, make: () => Promise<RouteResponse>) =>
    answers.get({ url, key: 'all' }, make);
  void get('waits', () => new Promise(() => {}));
  await expect(get('fails', () => Promise.reject(new Error('no')))).rejects.toThrow('no');
  expect(await get('next', async () => new RouteResponse(200, ''))).toMatchObject({ status: 200 });
});
