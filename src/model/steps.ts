/** Divides a burst of changes into small steps, between which the main thread can yield to the event loop. */

import type { OwnerDelta } from './catalogue-message.ts';
import type { Fact } from './fact.ts';

/** Approximate number of facts in a step. */
const factsPerStep = 16;

/** The same for service records and their owners. Each step costs every watcher a pass over its service's instances. */
const recordsPerStep = 64;

/** Consecutive facts about one member stay together, so that new tags and their `member-update` event arrive at once. */
export function* stepsOfFacts(facts: readonly Fact[]): Generator<readonly Fact[]> {
  for (let from = 0; from < facts.length;) {
    let to = from + factsPerStep;
    while (to < facts.length && facts[to]?.name === facts[to - 1]?.name) to += 1;
    yield facts.slice(from, to);
    from = to;
  }
}

export function* stepsOfDeltas(deltas: readonly OwnerDelta[]): Generator<readonly OwnerDelta[]> {
  let step: OwnerDelta[] = [];
  let records = 0;
  for (const delta of deltas) {
    if (records >= recordsPerStep) {
      yield step;
      step = [];
      records = 0;
    }
    step.push(delta);
    records += 1 + delta.entries.length;
  }
  if (step.length > 0) yield step;
}
