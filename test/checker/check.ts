/** Checks a subject: round after round of drawn scripts, until the time is over or an invariant is violated. */

import { errorMessage } from '../../src/utils/error-message.ts';
import { Dice } from '../support/runner/dice.ts';
import { drawScript, formatScript, shrinkScript } from './script.ts';
import type { Step } from './script.ts';
import { instancesOf } from './subject.ts';
import type { Subject } from './subject.ts';
import { subjects } from './subjects/index.ts';
import { Trial } from './trial.ts';

export interface CheckOptions {
  readonly seed: number;
  /** No round begins after this time; the first one always does. */
  readonly durationMs: number;
  /** A quick round has short faults, and does not wait for a TTL after them. */
  readonly isQuick?: boolean;
  /** Played in each round instead of a drawn one. */
  readonly script?: readonly Step[] | undefined;
  /** How long to look for a shorter script that fails too. */
  readonly shrinkMs?: number;
}

export interface Outcome {
  readonly rounds: number;
  readonly calls: number;
  /** How often each fault has struck. */
  readonly faults: ReadonlyMap<string, number>;
  /** How many losses were allowed, by reason. */
  readonly allowed: ReadonlyMap<string, number>;
  /** The lines that describe the violation; none if both invariants held. */
  readonly failure: readonly string[];
}

const faultsPerRound = 3;
/** How many violations a failure lists: one cause often has many. */
const violationsMax = 8;

export async function check(name: string, options: CheckOptions): Promise<Outcome> {
  const subject = subjects[name];
  if (subject === undefined) throw new Error(`there is no subject '${name}'`);
  const { seed, isQuick = false, shrinkMs = 0 } = options;
  const quietMs = isQuick ? 0 : 1.25 * subject.ttlMs;
  const play = async () => {
    await using trial = new Trial(subject);
    return await playRounds(trial, dealer(subject, options), options.durationMs, quietMs);
  };
  const { failed, ...outcome } = await play();
  if (failed === undefined) return outcome;
  const shrinkUntil = performance.now() + shrinkMs;
  const script = await shrinkScript(failed, async (steps) => {
    if (performance.now() >= shrinkUntil) return undefined;
    await using trial = new Trial(subject);
    const violations = await violationsOf(trial, steps, quietMs);
    return violations.length > 0;
  });
  const failure = [
    `${name} fails with seed ${seed} in round ${outcome.rounds}:`,
    ...outcome.failure,
    `npm run stress -- checker --subjects=${name} --minutes=0 --script='${formatScript(script)}'`,
  ];
  return { ...outcome, failure };
}

async function playRounds(
  trial: Trial,
  draw: () => readonly Step[],
  durationMs: number,
  quietMs: number,
): Promise<Outcome & { readonly failed?: readonly Step[] }> {
  const endAt = performance.now() + durationMs;
  for (let rounds = 1; ; rounds += 1) {
    const violations = await violationsOf(trial, draw(), quietMs);
    const counts = {
      rounds,
      calls: trial.calls,
      faults: trial.faults,
      allowed: trial.history.allowed,
    };
    if (violations.length > 0) {
      const excerpt = trial.log.filter(isAmongFirstViolations());
      return { ...counts, failed: trial.played, failure: [...excerpt, ...trial.lastWords] };
    }
    if (performance.now() >= endAt) return { ...counts, failure: [] };
  }
}

/** A fault that cannot be struck or repaired fails the round too, with its script. */
async function violationsOf(trial: Trial, script: readonly Step[], quietMs: number) {
  try {
    return await trial.play(script, quietMs);
  } catch (error) {
    trial.violated(`the round could not be played: ${errorMessage(error)}`);
    return trial.history.violations;
  }
}

function isAmongFirstViolations(): (line: string) => boolean {
  let count = 0;
  return (line) => !line.includes('VIOLATION') || (count += 1) <= violationsMax;
}

/** Deals the faults as from a shuffled deck, so that each comes equally often. */
function dealer(
  subject: Subject,
  { seed, isQuick = false, script }: CheckOptions,
): () => readonly Step[] {
  if (script !== undefined) return () => script;
  const dice = new Dice(seed);
  const all = Object.entries(subject.faults).filter(([, fault]) => fault.isPreparation !== true);
  const instances = instancesOf(subject);
  // In a long run a fault may outlast the TTL.
  const faultMsMax = subject.ttlMs * (isQuick ? 0.25 : 2);
  const deck: typeof all = [];
  return () => {
    if (deck.length < faultsPerRound) deck.push(...dice.some(all, all.length));
    return drawScript(dice, { faults: deck.splice(0, faultsPerRound), instances, faultMsMax });
  };
}
