/** New instances get few requests at first. */

import { expect, it } from 'vitest';

import { Router } from '../../../../src/clients/routing/router.ts';
import type { Upstream } from '../../../../src/clients/routing/upstream.ts';
import { resolveClientOptions } from '../../../../src/clients/client-options.ts';
import { seededRandom } from '../../../../src/utils/random.ts';
import { FakeRegistry, instanceAt } from '../../../support/fakes/fake-registry.ts';

const host = 'log.service.folkmoot';
const [one, two, three, four] = [1, 2, 3, 4].map((port) => instanceAt({ port })) as [
  ReturnType<typeof instanceAt>,
  ReturnType<typeof instanceAt>,
  ReturnType<typeof instanceAt>,
  ReturnType<typeof instanceAt>,
];

class Client {
  now = 0;
  readonly registry = new FakeRegistry();
  readonly #upstream: Upstream;

  constructor() {
    const random = seededRandom(4);
    this.registry.random = random;
    const options = resolveClientOptions({ slowStart: true });
    const clock = (): number => this.now;
    this.#upstream = new Router(this.registry.asRegistry(), options, clock, random).upstreamOf(
      host,
    ) as Upstream;
  }

  /** The percentage of 4,000 requests that the instance gets at this time. */
  shareOf(port: number, now: number): number {
    this.now = now;
    const ports = Array.from({ length: 4_000 }, () => this.#upstream.first()?.port);
    return Math.round((ports.filter((chosen) => chosen === port).length / 4_000) * 100);
  }
}

it('the share of a new instance grows within half a minute', () => {
  const client = new Client();
  client.registry.set([one, two, three]);
  expect(client.shareOf(1, 0)).toBeGreaterThan(30);
  client.registry.add(four);
  const shares = [0, 10_000, 20_000, 30_000].map((now) => client.shareOf(4, now));
  // A tenth, a third, two thirds and all of a quarter.
  expect(shares.map((share) => Math.round(share / 4))).toEqual([1, 2, 4, 6]);
});

it('an instance is new again after it was away, or when another process took its place', () => {
  const client = new Client();
  client.registry.set([one, two, three, four]);
  expect(client.shareOf(4, 0)).toBeGreaterThan(20);
  client.registry.remove(4);
  client.shareOf(4, 1);
  client.registry.add(four);
  expect(client.shareOf(4, 2)).toBeLessThan(5);
  client.registry.set([{ ...one, epoch: 2 }, two, three, four]);
  expect(client.shareOf(4, 60_000)).toBeGreaterThan(20);
  expect(client.shareOf(1, 60_000)).toBeLessThan(5);
});
