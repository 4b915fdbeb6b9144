/** One client of a service with simulated instances: what its users see when one of them is not well. */

import { Router } from '../../../src/clients/routing/router.ts';
import type { Upstream } from '../../../src/clients/routing/upstream.ts';
import { resolveClientOptions } from '../../../src/clients/client-options.ts';
import type { ClientOptions } from '../../../src/clients/client-options.ts';
import { randomInteger, seededRandom } from '../../../src/utils/random.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { DeadlineQueue } from '../../../src/core/deadline-queue.ts';
import { FakeRegistry, instanceAt } from '../fakes/fake-registry.ts';

/** How an instance answers one request: after which time, and whether with an error. */
export interface Answer {
  readonly afterMs: number;
  readonly isError?: boolean;
}

export interface Load {
  readonly instances: number;
  readonly requestsPerSecond: number;
  readonly seconds: number;
  /** The client gives up after this time, and the request counts as lost. */
  readonly timeoutMs: number;
  /** `undefined`: as a healthy instance answers, in 10 to 30 ms. */
  readonly answer: (port: number, now: number) => Answer | undefined;
  readonly options?: ClientOptions;
}

export interface Outcome {
  readonly lost: number;
  readonly p99: number;
  /** The number of requests by the port of the instance. */
  readonly asked: ReadonlyMap<number, number>;
}

const host = 'log.service.folkmoot';

export function simulateClient(load: Load): Outcome {
  const random = seededRandom(16);
  let now = 0;
  const registry = new FakeRegistry();
  registry.set(
    Array.from({ length: load.instances }, (_, index) => instanceAt({ port: index + 1 })),
  );
  registry.random = random;
  const options = resolveClientOptions(load.options ?? {});
  const upstream = new Router(registry.asRegistry(), options, () => now).upstreamOf(
    host,
  ) as Upstream;
  const events = new DeadlineQueue<() => void>();
  const at = (time: number, run: () => void): void => {
    events.arm(time, run);
  };
  const times: number[] = [];
  const asked = new Map<number, number>();
  let lost = 0;

  const ask = (instance: ServiceInstance): void => {
    const { port } = instance;
    asked.set(port, (asked.get(port) ?? 0) + 1);
    const trial = upstream.balancer.begin(instance);
    const healthy: Answer = { afterMs: 10 + randomInteger(random, 21) };
    const { afterMs, isError = false } = load.answer(port, now) ?? healthy;
    const isLost = isError || afterMs > load.timeoutMs;
    const takesMs = Math.min(afterMs, load.timeoutMs);
    at(now + takesMs, () => {
      trial?.end(isLost ? 'failure' : 'success');
      times.push(takesMs);
      if (isLost) lost += 1;
    });
  };
  const betweenMs = 1_000 / load.requestsPerSecond;
  const arrive = (): void => {
    if (now + betweenMs < load.seconds * 1_000) at(now + betweenMs, arrive);
    const instance = upstream.first();
    if (instance !== undefined) ask(instance);
  };
  at(0, arrive);
  while (events.size > 0) {
    now = events.next;
    events.takeDue(now)?.();
  }
  times.sort((a, b) => a - b);
  return { lost, p99: times[Math.floor(times.length * 0.99)] ?? 0, asked };
}
