/** Draws fleets for which nobody has tuned a rule. Taking turns works in each, until its fault begins. */

import { randomInteger } from '../../../src/utils/random.ts';
import type { Random } from '../../../src/utils/random.ts';
import { defaults, even, logNormal } from './scenes.ts';
import type { Scene } from './scenes.ts';

type OneOf = <const Value>(...values: Value[]) => Value;
type ByInstance = (instance: number) => number;

const callsPerScene = 10_000;
/** A status that the balancer takes for a success, and the benchmark for a wrong answer. */
const wrongAnswer = 203;

export function drawScene(random: Random): Scene {
  const oneOf: OneOf = (...values) => values[randomInteger(random, values.length)] as never;
  const [count, workers] = [oneOf(2, 2, 3, 3, 4, 5, 6, 8, 12, 20), oneOf(1, 1, 4, 16)];
  const some = 1 + randomInteger(random, count - 1);
  const machines = drawMachines(oneOf, some);
  // The fault hits the first instances, and must be able to hit any kind of machine.
  const shift = randomInteger(random, count);
  const calls = drawCalls(oneOf, oneOf(0.05, 0.2, 0.5, 0.7, 0.85) * count * workers);
  const { factor, delay, ...fault } = drawFault(oneOf, some, calls.seconds);
  return {
    ...defaults,
    ...calls,
    ...fault,
    count,
    workers,
    clients: oneOf(1, 1, 2, 4, 10, 20),
    factor: (one, now) => machines.factor((one + shift) % count) * factor(one, now),
    delay: (one, now) => machines.delay((one + shift) % count) + delay(one, now),
  };
}

function drawMachines(oneOf: OneOf, some: number): { factor: ByInstance; delay: ByInstance } {
  const [newer, stronger, farMs] = [oneOf(1.5, 2, 3), oneOf(4, 8), oneOf(5, 40)];
  const kind = oneOf('equal', 'equal', 'equal', 'generations', 'one strong', 'far zone');
  return {
    factor: (instance) => {
      if (kind === 'generations' && instance >= some) return 1 / newer;
      return kind === 'one strong' && instance === 0 ? 1 / stronger : 1;
    },
    delay: (instance) => (kind === 'far zone' && instance < some ? farMs : 0),
  };
}

/** The calls keep `busyWorkers` of the slowest kind busy. */
function drawCalls(
  oneOf: OneOf,
  busyWorkers: number,
): Pick<Scene, 'rate' | 'seconds' | 'timeoutMs' | 'cost' | 'poll' | 'body' | 'streams'> {
  const kind = oneOf('one', 'one', 'mixed', 'mixed', 'changing', 'polls', 'streams', 'flushed');
  const isMixed = kind === 'mixed' || kind === 'changing';
  const sigma = isMixed ? 0.25 : oneOf(0.25, 0.5, 1);
  // This share of the calls are long polls, or cost `ratio` times as much as the others.
  const [share, ratio] = [oneOf(0.02, 0.1, 0.3, 0.5, 0.8), isMixed ? oneOf(10, 100, 400) : 1];
  const meanRatio = 1 + share * (ratio - 1);
  const rate = Math.min(250, (1_000 * busyWorkers) / (oneOf(5, 20, 100) * meanRatio));
  const cheapMs = (1_000 * busyWorkers) / rate / meanRatio;
  const seconds = callsPerScene / rate;
  const holdMs = Math.min(oneOf(2_000, 20_000), 100 * seconds);
  const shareAt = (now: number): number =>
    kind === 'changing' && Math.floor((6 * now) / (1_000 * seconds)) % 2 === 0 ? share / 20 : share;
  const timeoutMs = Math.max(1_000, oneOf(5, 15, 60) * cheapMs * ratio * Math.exp(sigma));
  return {
    rate,
    seconds,
    timeoutMs: timeoutMs + (kind === 'polls' ? holdMs : 0),
    cost: (random, now) =>
      logNormal(cheapMs * (random() < shareAt(now) ? ratio : 1), sigma)(random),
    streams: kind === 'flushed',
    ...(kind === 'polls' && { poll: (random) => (random() < share ? holdMs * random() : 0) }),
    ...(kind === 'streams' && { body: even(holdMs) }),
  };
}

/** The fault lasts from 25 to 60 % of the run. */
function drawFault(
  oneOf: OneOf,
  some: number,
  seconds: number,
): Required<Pick<Scene, 'factor' | 'delay' | 'refuses' | 'hangs'>> {
  const [kind, victims] = oneOf(
    ['none', 0],
    ['none', 0],
    ['slow', 1],
    ['slow', 1],
    ['slow', some],
    ['slow', Infinity],
    ['late', 1],
    ['pauses', 1],
    ['hangs', 1],
    ['fails', 1],
    ['flaky', 1],
    ['flaky', Infinity],
    ['wrong', 1],
  );
  const slower = victims === Infinity ? 1.5 : oneOf(3, 10);
  const has = (meant: typeof kind, instance: number, now: number): boolean =>
    kind === meant && instance < victims && now >= 250 * seconds && now < 600 * seconds;
  return {
    factor: (one, now) => (has('slow', one, now) ? slower : 1),
    delay: (one, now) => {
      if (has('late', one, now)) return 500;
      return has('pauses', one, now) ? Math.max(0, 300 - (now % 2_000)) : 0;
    },
    refuses: (one, now, luck) =>
      (has('fails', one, now) && 503) ||
      (has('flaky', one, now) && luck < 0.3 && 500) ||
      (has('wrong', one, now) && wrongAnswer),
    hangs: (one, now) => has('hangs', one, now),
  };
}
