/** Overloaded servers stay in service, and calling them by name costs at most 3 % of the answers. */

import { setTimeout as pause } from 'node:timers/promises';

import { registryDispatcher } from 'folkmoot/undici';
import { Agent, request } from 'undici';
import { expect, it } from 'vitest';

import { Resources } from '../../test/support/processes/resources.ts';
import { cluster } from '../../test/integration/serving/busy-cluster.ts';

/** Starts three servers and a client for them. Each server has answered once, so none is still starting. */
async function service(resources: Resources, calledBy: 'name' | 'list') {
  const all = resources.add(await cluster());
  for (const name of ['a', 'b', 'c']) all.start(name);
  const { statuses, origins } = await all.follow(3);
  const dispatcher = calledBy === 'name' ? registryDispatcher(all.registry) : new Agent();
  resources.add({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
  const urls = origins.map((url) => (calledBy === 'name' ? 'http://web.service.folkmoot' : url));
  const isAnswered = (url: string): Promise<boolean> =>
    request(url, { dispatcher, signal: AbortSignal.timeout(10_000) })
      .then(({ body }) => body.dump())
      .then(
        () => true,
        () => false,
      );
  for (const url of urls) expect(await isAnswered(url)).toBe(true);
  const calls: Promise<boolean>[] = [];
  return {
    statuses,
    call: () => calls.push(isAnswered(urls[calls.length % urls.length] as string)),
    answered: async () => (await Promise.all(calls)).filter(Boolean).length,
  };
}

it('three overloaded servers answer as many requests by name as by a fixed list', async () => {
  await using resources = new Resources();
  const byName = await service(resources, 'name');
  const byList = await service(resources, 'list');
  // One loop sends to both, because a short stall at the start of a rush costs a few percent of its answers.
  const began = performance.now();
  // 75 requests a second for 30 s, then 30 a second for 15 s. The servers can answer 60.
  for (let sent = 0; sent < 2_700; sent += 1) {
    const dueMs = sent < 2_250 ? sent / 0.075 : 30_000 + (sent - 2_250) / 0.03;
    if (began + dueMs > performance.now()) await pause(began + dueMs - performance.now());
    byName.call();
    byList.call();
  }
  const [answered, baseline] = await Promise.all([byName.answered(), byList.answered()]);
  expect(byName.statuses).toEqual(new Set(['passing']));
  expect(answered).toBeGreaterThan(0.97 * baseline);
});
