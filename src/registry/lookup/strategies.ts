/** Implements the strategies that order instances. None of them modifies its input list. */

import { randomInteger } from '../../utils/random.ts';
import type { Random } from '../../utils/random.ts';
import { weightOf } from '../../model/services/service.ts';
import type { ServiceInstance } from '../api.ts';
import { highestFirst } from './highest-first.ts';
import { perList } from './per-list.ts';
import { byRendezvous, ownersOf } from './rendezvous.ts';
import type { Strategy } from './strategy.ts';
import { tiersOf } from './tiers.ts';
import type { Vantage } from './tiers.ts';

/** The inputs of the strategies, apart from the instances. */
export interface OrderContext extends Vantage {
  readonly random: Random;
  /** The number of earlier `round-robin` calls for the same service and filters. */
  readonly roundRobinCount: number;
  /** The key for the strategy `rendezvous`. */
  readonly key: string;
  /** The preferred zone for the strategy `zone-first`. */
  readonly zone: string;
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
      return tierByTier(tiersOf(instances, context), context.random);
    case 'rendezvous':
      return byRendezvous(instances, context.key);
    case 'zone-first':
      return tierByTier(tiersOf(instances, context, context.zone), context.random);
    default:
      return strategy satisfies never;
  }
}

/** Returns the first instance that {@link inOrder} would return, without ordering the others. */
export function firstInOrder<T extends ServiceInstance<unknown>>(
  strategy: Strategy,
  instances: readonly T[],
  context: OrderContext,
): T | undefined {
  switch (strategy) {
    case 'random':
      return drawn(instances, context.random);
    case 'round-robin':
      return instances[context.roundRobinCount % instances.length];
    case 'weighted':
      return drawnByWeight(instances, context.random);
    case 'least-rtt':
      return drawn(tiersOf(instances, context)[0] ?? [], context.random);
    case 'rendezvous': {
      const [owner] = ownersOf(instances, context.key);
      return owner;
    }
    case 'zone-first':
      return drawn(tiersOf(instances, context, context.zone)[0] ?? [], context.random);
    default:
      return strategy satisfies never;
  }
}

/** Yields the instances in the order of the strategy, for a caller that mostly needs only the first few. */
export function* lazilyInOrder<T extends ServiceInstance<unknown>>(
  strategy: Strategy,
  instances: readonly T[],
  context: OrderContext,
): Generator<T> {
  if (strategy === 'rendezvous') {
    yield* ownersOf(instances, context.key);
  } else if (strategy === 'least-rtt' || strategy === 'zone-first') {
    const zone = strategy === 'zone-first' ? context.zone : undefined;
    for (const tier of tiersOf(instances, context, zone))
      yield* lazilyInOrder('random', tier, context);
  } else {
    // Draws with replacement follow the same distribution as the whole order, until one repeats.
    const seen = new Set<T>();
    for (;;) {
      const next = firstInOrder(strategy, instances, context);
      if (next === undefined || seen.has(next)) break;
      seen.add(next);
      yield next;
    }
    yield* inOrder(strategy, instances, context).filter((instance) => !seen.has(instance));
  }
}

function drawn<T>(instances: readonly T[], random: Random): T | undefined {
  return instances[randomInteger(random, instances.length)];
}

const cumulativeWeightsOf = perList((instances: readonly ServiceInstance<unknown>[]): number[] => {
  let sum = 0;
  return instances.map((instance) => (sum += weightOf(instance)));
});

/** Picks a random instance, with a probability proportional to its weight. Picks uniformly if all weights are 0. */
function drawnByWeight<T extends ServiceInstance<unknown>>(
  instances: readonly T[],
  random: Random,
): T | undefined {
  const sums = cumulativeWeightsOf(instances);
  const total = sums.at(-1) ?? 0;
  if (total === 0) return drawn(instances, random);
  const point = random() * total;
  let [low, high] = [0, sums.length - 1];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sums[middle] as number) > point) high = middle;
    else low = middle + 1;
  }
  return instances[low];
}

/**
 * Returns a shuffled copy (inside-out Fisher–Yates). `random()` is slow, so each random number serves two steps.
 * The integer part of `scaled` is the position for the current step.
 * The fractional part of `scaled` is the random number for the next step.
 */
function atRandom<T>(instances: readonly T[], random: Random): T[] {
  const order = [...instances];
  let fraction = 0;
  for (let next = 1; next < order.length; next += 1) {
    const scaled = (next % 2 === 1 ? random() : fraction) * (next + 1);
    const position = Math.floor(scaled);
    fraction = scaled - position;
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
  const shuffled = atRandom(instances, random);
  const scores = new Float64Array(shuffled.map((instance) => -timeOf(weightOf(instance))));
  return [...highestFirst(shuffled, scores)];
}

/** Shuffles each tier, so that no single instance gets all requests. */
function tierByTier<T>(tiers: readonly (readonly T[])[], random: Random): readonly T[] {
  const order: T[] = [];
  for (const tier of tiers) for (const instance of atRandom(tier, random)) order.push(instance);
  return order;
}
