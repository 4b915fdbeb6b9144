/** The script of one round: drawn from a seed, and written as one line that can be played again. Pure. */

import type { Dice } from '../support/runner/dice.ts';

/** What an owner can do with an instance, and the state that this asks for. */
export const calls = {
  register: 'serving',
  change: 'serving',
  maintain: 'maintenance',
  deregister: 'gone',
} as const;

/** A call with its instance (`change a1`), `wait` with milliseconds, a fault with its target, or `repair`. */
export type Step = readonly [verb: string, argument?: string];

/** What has to be known of a fault to draw it. */
export interface FaultShape {
  /** What it can strike; default: it takes no argument. */
  readonly targets?: readonly string[];
  /** Whether it lasts until `repair`. */
  readonly lasts?: boolean;
  /** The step that has to come a while before it. */
  readonly after?: string;
}

export interface Deal {
  readonly faults: readonly (readonly [name: string, shape: FaultShape])[];
  /** The names of all instances. All are registered when a script begins. */
  readonly instances: readonly string[];
  /** The longest that a fault lasts. */
  readonly faultMsMax: number;
}

/** A script with these faults in this order, and calls before, during and after each. */
export function drawScript(dice: Dice, { faults, instances, faultMsMax }: Deal): readonly Step[] {
  const gone = new Set<string>();
  const call = (): Step => {
    // Instances that are gone come back soon, or a long list would hardly see a registration.
    const instance = dice.one(gone.size > 0 && dice.next() < 0.3 ? [...gone] : instances);
    if (gone.delete(instance)) return ['register', instance];
    const verb = dice.one(['change', 'change', 'deregister', 'deregister', 'maintain']);
    if (verb === 'deregister') gone.add(instance);
    return [verb, instance];
  };
  const some = (min: number, max: number): Step[] =>
    Array.from({ length: Math.floor(dice.between(min, max + 1)) }, call);
  // The square makes short waits common: most races need one step soon after another.
  const wait = (msMax: number): Step => [
    'wait',
    `${50 * Math.ceil((dice.next() ** 2 * msMax) / 50)}`,
  ];
  return faults.flatMap(([name, { targets, lasts = false, after }]): Step[] => [
    ...some(1, 2),
    ...(after === undefined ? [] : [wait(500), [after] as const, ...some(2, 4)]),
    wait(faultMsMax / 4),
    targets === undefined ? [name] : [name, dice.one(targets)],
    ...some(0, 2),
    ...(lasts ? [wait(faultMsMax), ...some(0, 1), ['repair'] as const] : []),
  ]);
}

export function formatScript(steps: readonly Step[]): string {
  return steps.map((step) => step.join(' ')).join('; ');
}

export function parseScript(text: string): readonly Step[] {
  return text
    .split(';')
    .map((step) => step.trim().split(/\s+/))
    .filter(([verb]) => verb !== '')
    .map(([verb = '', argument]): Step => (argument === undefined ? [verb] : [verb, argument]));
}

/** Leaves out ever smaller parts of a script while it still fails. `fails` ends the search by `undefined`. */
export async function shrinkScript(
  script: readonly Step[],
  fails: (steps: readonly Step[]) => Promise<boolean | undefined>,
): Promise<readonly Step[]> {
  let steps = script;
  for (let size = Math.ceil(steps.length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let at = 0; at < steps.length;) {
      const shorter = steps.toSpliced(at, size);
      const hasFailed = await fails(shorter);
      if (hasFailed === undefined) return steps;
      if (hasFailed) steps = shorter;
      else at += size;
    }
  }
  return steps;
}
