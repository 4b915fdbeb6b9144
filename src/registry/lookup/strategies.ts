/** Implements the strategies that order instances. None of them modifies its input list. */

import { nearestFirst } from '../../coordinates/proximity.ts';
import type { CoordinateView } from '../../coordinates/proximity.ts';
import { randomInteger } from '../../model/random.ts';
import type { Random } from '../../model/random.ts';
import { weightOf } from '../../model/service.ts';
import type { ServiceInstance } from '../api.ts';
import { byRendezvous } from './rendezvous.ts';
import type { Strategy } from './strategy.ts';

/** The inputs of the strategies, apart from the instances. */
export interface OrderContext {
  readonly random: Random;
  /** The number of earlier `round-robin` calls for the same service and filters. */
  readonly roundRobinCount: number;
  /** The key for the strategy `rendezvous`. */
  readonly key: string;
  /** The preferred zone for the strategy `zone-first`. */
  readonly zone: string;
  /** The member from which round-trip times are measured. `undefined` if the order does not depend on these times. */
  readonly near: string | undefined;
  readonly coordinates: CoordinateView;
}

/** Returns the instances in the order of the strategy, as a new array. The input must be ordered by node and id. */
export function inOrder<T extends ServiceInstance<unknown>>(
  strategy: Strategy,
  instances: readonly T[],
  context: OrderContext,
): readonly T[] {
  switch (strategy) {
    case 'random':
      return atRandom(instances, context.random);
    case 'round-robin':
      return rotated(instances, context.roundRobinCount);
    case 'weighted':
      return byWeight(instances, context.random);
    case 'least-rtt':
      return byRoundTrip(instances, context);
    case 'rendezvous':
      return byRendezvous(instances, context.key);
    case 'zone-first':
      return zoneFirst(instances, context);
    default:
      return strategy satisfies never;
  }
}

/** Returns the first instance that {@link inOrder} would return. Some strategies find it without sorting. */
export function firstInOrder<T extends ServiceInstance<unknown>>(
  strategy: Strategy,
  instances: readonly T[],
  context: OrderContext,
): T | undefined {
  switch (strategy) {
    case 'random':
      return instances[randomInteger(context.random, instances.length)];
    case 'round-robin':
      return instances[context.roundRobinCount % instances.length];
    case 'weighted':
      return drawnByWeight(instances, context.random);
    case 'least-rtt':
    case 'rendezvous':
    case 'zone-first':
      return inOrder(strategy, instances, context)[0];
    default:
      return strategy satisfies never;
  }
}

/** Picks a random instance, with a probability proportional to its weight. Picks uniformly if all weights are 0. */
function drawnByWeight<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  random: Random,
): T | undefined {
  let sum = 0;
  for (const instance of instances) sum += weightOf(instance);
  if (sum === 0) return instances[randomInteger(random, instances.length)];
  let drawn = random() * sum;
  return (
    instances.find((instance) => (drawn -= weightOf(instance)) < 0) ??
    // Rounding errors can leave `drawn` at 0 or above. In that case, use the last instance with a positive weight.
    instances.findLast((instance) => weightOf(instance) > 0)
  );
}

/**
 * Returns a shuffled copy (inside-out Fisher–Yates). `random()` is slow, so each random number serves two steps.
 * The integer part of `drawn` is the position for the current step.
 * The fractional part of `drawn` is the random number for the next step.
 */
function atRandom<T>(instances: readonly T[], random: Random): T[] {
  const order = [...instances];
  let fraction = 0;
  for (let next = 1; next < order.length; next += 1) {
    const drawn = (next % 2 === 1 ? random() : fraction) * (next + 1);
    const position = Math.floor(drawn);
    fraction = drawn - position;
    order[next] = order[position] as T;
    order[position] = instances[next] as T;
  }
  return order;
}

function rotated<T>(instances: readonly T[], roundRobinCount: number): readonly T[] {
  const first = instances.length === 0 ? 0 : roundRobinCount % instances.length;
  return [...instances.slice(first), ...instances.slice(0, first)];
}

/**
 * Shuffles by weight. An instance's probability of coming next is proportional to its weight. The function draws a sort
 * key (`time`) for each instance from an exponential distribution (Efraimidis and Spirakis 2006).
 */
function byWeight<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  random: Random,
): readonly T[] {
  // `1 - random()` is never 0, so its logarithm is always finite.
  const timeOf = (weight: number): number =>
    weight > 0 ? -Math.log(1 - random()) / weight : Infinity;
  // Shuffle before sorting, so that instances with the same sort key end up in random order.
  // This matters for instances of weight 0, which all have the sort key `Infinity`.
  return atRandom(instances, random)
    .map((instance) => ({ instance, time: timeOf(weightOf(instance)) }))
    .sort((a, b) => (a.time === b.time ? 0 : a.time - b.time))
    .map(({ instance }) => instance);
}

/**
 * Orders instances by round-trip time. Instances with equal or unknown times are shuffled, so that no single instance
 * gets all requests.
 */
function byRoundTrip<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  { near, coordinates, random }: OrderContext,
): readonly T[] {
  const shuffled = atRandom(instances, random);
  return near === undefined
    ? shuffled
    : nearestFirst(coordinates, near, shuffled, ({ node }) => node);
}

function zoneFirst<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  context: OrderContext,
): readonly T[] {
  const ordered = byRoundTrip(instances, context);
  const isHere = ({ zone }: T): boolean => zone === context.zone;
  return [...ordered.filter(isHere), ...ordered.filter((instance) => !isHere(instance))];
}
