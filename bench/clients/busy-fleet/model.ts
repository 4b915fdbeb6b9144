/** The requests and the servers of a scene, on a real or a virtual clock. */

import { randomInteger, seededRandom } from '../../../src/utils/random.ts';
import { percentile } from '../../harness/statistics.ts';
import type { Scene } from './scenes.ts';

export interface Clock {
  now(this: void): number;
  after(this: void, ms: number, run: () => void): void;
}

export interface Arrival {
  readonly at: number;
  readonly cost: number;
  readonly pollMs: number;
  readonly bodyMs: number;
  readonly luck: number;
  readonly client: number;
}

export interface Response {
  head(status: number): void;
  end(isWhole: boolean): void;
}

export type Serve = (instance: number, arrival: Arrival, response: Response) => void;

export interface Outcome {
  /** Of the successful requests, until the end of the body, without the length of a long poll or a stream. */
  readonly p99: number;
  readonly mean: number;
  /** In per cent. A wrong answer counts as an error. */
  readonly errors: number;
}

export function arrivalsOf(scene: Scene, seed: number): readonly Arrival[] {
  const random = seededRandom(seed);
  const arrivals: Arrival[] = [];
  for (
    let at = 0;
    at < scene.seconds * 1_000;
    at -= (Math.log(1 - random()) * 1_000) / scene.rate
  ) {
    arrivals.push({
      at,
      cost: scene.cost(random, at),
      pollMs: scene.poll?.(random) ?? 0,
      bodyMs: scene.body?.(random) ?? 0,
      luck: random(),
      client: randomInteger(random, scene.clients),
    });
  }
  return arrivals;
}

/** The servers also finish the requests whose callers have gone. */
export function serversOf(scene: Scene, { now, after }: Clock): Serve {
  const lanes: { busy: number; readonly queue: (() => void)[] }[] = [];
  const later = (ms: number, run: () => void): void => (ms > 0 ? after(ms, run) : run());
  return (instance, { cost, pollMs, bodyMs, luck }, response) => {
    if (scene.hangs?.(instance, now())) return;
    const lane = (lanes[instance] ??= { busy: 0, queue: [] });
    const refusal =
      scene.refuses?.(instance, now(), luck) || (lane.queue.length >= scene.queueMax && 503);
    const answer = (): void => {
      if (refusal || !scene.streams) response.head(refusal || 200);
      later(refusal ? 0 : bodyMs, () => response.end(scene.breaks?.(instance) !== true));
    };
    const work = (): void => {
      lane.busy += 1;
      after(cost * (scene.factor?.(instance, now()) ?? 1), () => {
        lane.busy -= 1;
        lane.queue.shift()?.();
        later(pollMs + (scene.delay?.(instance, now()) ?? 0), answer);
      });
    };
    if (refusal) return after(1, answer);
    if (scene.streams) response.head(200);
    if (lane.busy < scene.workers) work();
    else lane.queue.push(work);
  };
}

/** The time of a request that has failed is `undefined`. */
export function outcomeOf(times: readonly (number | undefined)[]): Outcome {
  const good = times.filter((ms) => ms !== undefined);
  return {
    p99: percentile(good, 0.99),
    mean: good.reduce((sum, ms) => sum + ms, 0) / good.length,
    errors: 100 * (1 - good.length / times.length),
  };
}

/** Times cover only successful requests, so they do not count against a rule that has clearly fewer errors. */
export function isClearlyWorse(one: Outcome, other: Outcome): boolean {
  const isLonger = (time: 'p99' | 'mean', factor: number): boolean =>
    one[time] > Math.max(factor * other[time], other[time] + 5);
  const isSlower = isLonger('p99', 1.5) || isLonger('mean', 1.25);
  return one.errors > 1.1 * other.errors + 1 || (isSlower && one.errors > other.errors - 1);
}
