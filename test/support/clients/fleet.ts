/** Clients of a real registry, which call simulated instances with workers and queues, in virtual time. */

import { vi } from 'vitest';

import type { Upstream } from '../../../src/clients/routing/upstream.ts';
import { resolveClientOptions } from '../../../src/clients/client-options.ts';
import type { ClientOptions } from '../../../src/clients/client-options.ts';
import { Router } from '../../../src/clients/routing/router.ts';
import { reportStatus } from '../../../src/clients/balancing/measurement.ts';
import { seededRandom } from '../../../src/utils/random.ts';
import type { Random } from '../../../src/utils/random.ts';
import type { ServiceRecord } from '../../../src/model/services/service.ts';
import { DeadlineQueue } from '../../../src/core/deadline-queue.ts';
import { FakeNode } from '../fakes/fake-node.ts';

export interface Scenario {
  readonly seconds: number;
  /** The requests of all clients together. Default 200. */
  readonly perSecond?: number;
  /** Whether a request is sent only after the last one has ended. */
  readonly isOneAtATime?: boolean;
  readonly clients?: number;
  /** The instances, which are known by their index. Default: five equal ones. */
  readonly instances?: readonly Partial<ServiceRecord>[];
  /** How long a request takes on a normal instance. Default: 10 to 30 ms. */
  readonly cost?: (random: Random, index: number) => number;
  /** How long the instance takes for a request of this cost. */
  readonly takes?: (instance: number, cost: number, now: number) => number;
  /** How long the body of a response streams after that. */
  readonly streams?: (instance: number, random: Random) => number;
  /** Whether the instance sends its headers before a request waits for a worker. */
  readonly flushes?: (instance: number) => boolean;
  /** The status of an answer that comes at once, or `undefined` if the instance does the work. */
  readonly refuses?: (instance: number, now: number, random: Random) => number | undefined;
  /** Whether the instance refuses the connection. The call then has the status 502. */
  readonly isClosed?: (instance: number, now: number) => boolean;
  readonly workers?: (instance: number) => number;
  /** A request that finds this many in the queue gets 503. */
  readonly queueMax?: number;
  /** The client gives up after this time, with the status 504. The instance still does the work. */
  readonly timeoutMs?: number | ((random: Random) => number);
  /** Like `timeoutMs`, but only until the response begins. */
  readonly headersTimeoutMs?: number;
  /** Whether the caller's own timer aborts the request, so that the client cannot tell that it is a timeout. */
  readonly isAborted?: boolean;
  /** The share of `perSecond` that is sent at a time. Default 1. */
  readonly loadAt?: (now: number) => number;
  readonly keyOf?: (index: number) => string | undefined;
  /** What happens to the cluster, by time. */
  readonly events?: Readonly<Record<number, (node: FakeNode) => void>>;
  readonly seed?: number;
}

export interface Call {
  readonly at: number;
  readonly instance: number;
  readonly ms: number;
  readonly status: number;
  readonly key: string | undefined;
}

export function offer(node: FakeNode, index: number, record: Partial<ServiceRecord> = {}): void {
  node.setMember(`n${index}`, 'alive');
  node.offer(`n${index}`, 'web', { port: index + 1, ...record });
}

/** Returns all calls in the order in which they ended. */
export async function play(
  scenario: Scenario,
  options: ClientOptions = {},
): Promise<readonly Call[]> {
  const { perSecond = 200, queueMax = Infinity, seed = 1 } = scenario;
  const [arrivals, costs, chance] = [
    seededRandom(seed),
    seededRandom(seed + 1),
    seededRandom(seed + 2),
  ];
  // The registry's own strategies draw from `Math.random`.
  using _seeded = vi.spyOn(Math, 'random').mockImplementation(seededRandom(seed + 3));
  const node = new FakeNode();
  await using registry = await node.open();
  for (const [index, record] of (scenario.instances ?? [{}, {}, {}, {}, {}]).entries()) {
    offer(node, index, record);
  }
  let now = 0;
  const upstreams = Array.from({ length: scenario.clients ?? 1 }, () => {
    const router = new Router(registry, resolveClientOptions(options), () => now, chance);
    return { router, upstream: router.upstreamOf('web.service.folkmoot') as Upstream };
  });
  const events = new DeadlineQueue<() => void>();
  const after = (ms: number, run: () => void): void => events.arm(now + ms, run);
  const lanes = new Map<number, { busy: number; queue: (() => void)[] }>();
  const calls: Call[] = [];

  const serve = (instance: number, cost: number, answer: (status: number) => void): void => {
    const lane = lanes.get(instance) ?? { busy: 0, queue: [] };
    lanes.set(instance, lane);
    const isFull = lane.busy >= (scenario.workers?.(instance) ?? Infinity);
    const refusal =
      isFull && lane.queue.length >= queueMax ? 503 : scenario.refuses?.(instance, now, chance);
    const work = (): void => {
      lane.busy += 1;
      after(scenario.takes?.(instance, cost, now) ?? cost, () => {
        lane.busy -= 1;
        lane.queue.shift()?.();
        answer(200);
      });
    };
    if (refusal !== undefined) after(1, () => answer(refusal));
    else if (isFull) lane.queue.push(work);
    else work();
  };
  const send = (index: number): void => {
    if (now >= scenario.seconds * 1_000) return;
    const [at, key] = [now, scenario.keyOf?.(index)];
    const { router, upstream } = upstreams[Math.floor(arrivals() * upstreams.length)]!;
    const chosen = upstream.first(key);
    if (chosen === undefined) throw new Error(`No instance was chosen at ${now} ms.`);
    const measurement = upstream.balancer.begin(chosen);
    const instance = chosen.port - 1;
    let isOver = false;
    const end = (status: number): void => {
      if (isOver) return;
      isOver = true;
      if (status === 504) measurement?.end(scenario.isAborted ? 'unknown' : 'unanswered');
      else if (status !== 200) reportStatus(measurement, status);
      measurement?.end('success');
      if (status === 502) router.ejections.add(chosen);
      else router.ejections.delete(chosen);
      calls.push({ at, instance, ms: now - at, status, key });
      if (scenario.isOneAtATime)
        after(Math.max(0, at + 1_000 / perSecond - now), () => send(index + 1));
    };
    const isFlushed = scenario.flushes?.(instance) === true;
    if (isFlushed) after(1, () => reportStatus(measurement, 200));
    let hasBegun = false;
    if (scenario.headersTimeoutMs !== undefined)
      after(scenario.headersTimeoutMs, () => (hasBegun ? undefined : end(504)));
    const answer = (status: number): void => {
      hasBegun = true;
      if (status === 200 && !isOver && !isFlushed) reportStatus(measurement, status);
      if (status === 200 && scenario.streams)
        after(scenario.streams(instance, costs), () => end(status));
      else end(status);
    };
    if (scenario.isClosed?.(instance, now)) end(502);
    else serve(instance, scenario.cost?.(costs, index) ?? 10 + 20 * costs(), answer);
    const { timeoutMs } = scenario;
    if (timeoutMs !== undefined)
      after(typeof timeoutMs === 'number' ? timeoutMs : timeoutMs(costs), () => end(504));
    const rate = perSecond * (scenario.loadAt?.(now) ?? 1);
    if (!scenario.isOneAtATime)
      after((-Math.log(1 - arrivals()) * 1_000) / rate, () => send(index + 1));
  };

  for (const [at, happen] of Object.entries(scenario.events ?? {}))
    after(Number(at), () => happen(node));
  send(0);
  while (events.size > 0) {
    now = events.next;
    events.takeDue(now)?.();
  }
  return calls;
}

/** The median of a figure over 15 seeds, for scenarios in which a run of bad luck can decide a single result. */
export async function medianOf(figureWith: (seed: number) => Promise<number>): Promise<number> {
  const figures: number[] = [];
  // A scenario also uses the three seeds after its own.
  for (let run = 0; run < 15; run += 1) figures.push(await figureWith(1 + 10 * run));
  return figures.toSorted((a, b) => a - b)[7] ?? NaN;
}

/** The percentage of the calls that meet the condition. */
export function percent(calls: readonly Call[], isMeant: (call: Call) => boolean): number {
  return (100 * calls.filter(isMeant).length) / calls.length;
}

export const shareOf = (calls: readonly Call[], index: number): number =>
  percent(calls, ({ instance }) => instance === index);

export const errorsOf = (calls: readonly Call[]): number =>
  percent(calls, ({ status }) => status !== 200);

/** A percentile of the latency of the successful calls. */
export function latencyOf(calls: readonly Call[], percentile: number): number {
  const times = calls.filter(({ status }) => status === 200).map(({ ms }) => ms);
  return times.toSorted((a, b) => a - b)[Math.floor((times.length * percentile) / 100)] ?? NaN;
}

export const firstTakes = (factor: number) => (instance: number, cost: number) =>
  instance === 0 ? cost * factor : cost;

export const since = (calls: readonly Call[], ms: number) => calls.filter(({ at }) => at >= ms);
