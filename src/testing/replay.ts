/** Replays a node's recording: a new engine gets the same inputs at the same times as the recorded engine. */

import { publicTime } from '../utils/public-time.ts';
import { Engine } from '../core/engine.ts';
import type { Input } from '../core/input.ts';
import type { KeyringAccess } from '../core/messaging/keyring.ts';
import type { Output } from '../core/output.ts';
import { Causes } from '../journal/causes.ts';
import { errorMessage } from '../utils/error-message.ts';
import { evolve } from '../model/members/evolve.ts';
import type { Members } from '../model/members/evolve.ts';
import type { Fact } from '../model/members/fact.ts';
import type { Member } from '../model/members/member.ts';
import { refuseUnknown } from '../options/known-options.ts';
import { seededRandom } from '../utils/random.ts';
import { digestOf } from '../recorder/digest.ts';
import { KeyGuard } from '../recorder/key-guard.ts';
import { digestOutputs } from '../recorder/recorder.ts';
import { readRecording } from '../recorder/recording.ts';
import type { KeyringReply, RecordedStep, Recording } from '../recorder/recording.ts';
import { serializableFact } from '../streams/json.ts';
import { codec } from '../wire/codec.ts';

/** One input of a replay, and its effects. */
export interface ReplayStep {
  /** The sequence number of the input, counted from 1 since the recorded engine started. */
  readonly number: number;
  /** The time on the clock of the recorded engine, as Unix time in ms. */
  readonly at: number;
  readonly input: Input;
  readonly facts: readonly Fact[];
  /** All outputs of the engine, including facts. Empty if the replay runs without an engine. */
  readonly outputs: readonly Output[];
  /** All nodes that the engine knows after this input. Every step reuses this map, so copy it if you need it later. */
  readonly members: ReadonlyMap<string, Member>;
}

/** The options of `replay`. */
export interface ReplayOptions {
  /** Called after each input. Use it to inspect the effects or to set a breakpoint. */
  readonly onStep?: (step: ReplayStep) => void;
}

/** The facts and the members that `replay` has derived from a recording. */
export interface ReplayResult {
  /**
   * How the result was produced.
   * - `engine`: a new engine processed all inputs.
   * - `facts`: the membership changes were copied from the recording. Folkmoot copies them if the first inputs are
   *   missing from the recording, or if the new engine behaves differently from the recorded engine.
   */
  readonly by: 'engine' | 'facts';
  /** All facts, in order. */
  readonly facts: readonly Fact[];
  /** All nodes known at the end of the replay, by name. Includes nodes that only the SWIM layer knows. */
  readonly members: ReadonlyMap<string, Member>;
  /** The number of inputs in the recording. */
  readonly inputs: number;
  /** The position of the first input whose effects differ from the recording. Positions start at 1. */
  readonly mismatchAt: number | undefined;
  /** What differed from the recording at the input `mismatchAt`. */
  readonly mismatch: 'facts' | 'outputs' | 'error' | undefined;
  /** The error that the engine threw at the last input, if the recording ends with a crash. */
  readonly error: string | undefined;
}

/**
 * Replays a recording from `node.recording()`. The replay is exact if the same Folkmoot version made the recording. If
 * the running version behaves differently, the membership changes are copied from the recording, and `mismatchAt` says
 * where the difference starts.
 *
 * @throws FolkmootError `ERR_OPTION` if the bytes are not a recording.
 */
export function replay(recording: Uint8Array, options: ReplayOptions = {}): ReplayResult {
  refuseUnknown('', options, ['onStep']);
  const read = readRecording(recording);
  if (read.dropped > 0) return byFacts(read, options);
  const dryRun = byEngine(read, {});
  const { mismatchAt, mismatch } = dryRun;
  // After a mismatch, the remaining inputs are useless, because they answer messages that the new engine never sent.
  // So copy the membership changes from the recording instead.
  if (mismatch === 'facts' || mismatch === 'outputs')
    return { ...byFacts(read, options), mismatchAt, mismatch };
  return options.onStep === undefined ? dryRun : byEngine(read, options);
}

function byEngine({ start, steps }: Recording, { onStep }: ReplayOptions): ReplayResult {
  const keyring = new RecordedKeyring();
  const random = seededRandom(start.seed);
  const dependencies = { codec, random, ...(start.hasKeyring && { keyring }) };
  const engine = new Engine(start.options, dependencies, start.at);
  const guard = new KeyGuard(codec);
  const causes = new Causes();
  const facts: Fact[] = [];
  let difference: Pick<ReplayResult, 'mismatchAt' | 'mismatch'> = nothing;
  let error: string | undefined;
  for (const [index, step] of steps.entries()) {
    const taken = take(engine, step, keyring);
    ({ error } = taken);
    const serializableFacts = taken.facts.map((fact) => serializableFact(causes.complete(fact)));
    facts.push(...serializableFacts);
    const mismatch = mismatchOf(step, taken, guard);
    if (difference.mismatchAt === undefined && mismatch !== undefined) {
      difference = { mismatchAt: index + 1, mismatch };
    }
    const { members } = engine;
    const { outputs } = taken;
    onStep?.({
      number: index + 1,
      at: publicTime(step.at),
      input: step.input,
      facts: serializableFacts,
      outputs,
      members,
    });
    // Stop at the first error, because the engine's state might be corrupt.
    if (error !== undefined) break;
  }
  const members = new Map(engine.members);
  return { by: 'engine', facts, members, inputs: steps.length, error, ...difference };
}

function byFacts({ base, dropped, steps }: Recording, { onStep }: ReplayOptions): ReplayResult {
  const members: Members = new Map(base.map((member) => [member.name, member]));
  const causes = new Causes();
  const facts: Fact[] = [];
  for (const [index, { at, input, facts: recorded }] of steps.entries()) {
    const serializableFacts = recorded.map((fact) => serializableFact(causes.complete(fact)));
    for (const fact of serializableFacts) evolve(members, fact);
    facts.push(...serializableFacts);
    onStep?.({
      number: dropped + index + 1,
      at: publicTime(at),
      input,
      facts: serializableFacts,
      outputs: [],
      members,
    });
  }
  const error = steps.at(-1)?.error;
  return { by: 'facts', facts, members, inputs: steps.length, error, ...nothing };
}

const nothing = { mismatchAt: undefined, mismatch: undefined } as const;

interface Taken {
  readonly outputs: readonly Output[];
  readonly facts: readonly Fact[];
  readonly error: string | undefined;
}

function take(engine: Engine, { input, at, keyring }: RecordedStep, ring: RecordedKeyring): Taken {
  ring.expect(keyring);
  try {
    const outputs = engine.step(input, at);
    const facts = outputs.flatMap((output) => (output.kind === 'fact' ? [output.fact] : []));
    return { outputs, facts, error: undefined };
  } catch (cause) {
    const error = errorMessage(cause);
    return { outputs: [], facts: [], error };
  }
}

function mismatchOf(step: RecordedStep, taken: Taken, guard: KeyGuard): ReplayResult['mismatch'] {
  if (step.error !== taken.error) return 'error';
  if (digestOf(step.facts, guard) !== digestOf(taken.facts, guard)) return 'facts';
  return step.digest === digestOutputs(taken.outputs, guard) ? undefined : 'outputs';
}

/** A keyring that gives the same answers as the real keyring gave during the recording. */
class RecordedKeyring implements KeyringAccess {
  #replies: KeyringReply[] = [];

  expect(replies: readonly KeyringReply[]): void {
    this.#replies = [...replies];
  }

  install(): string | undefined {
    return this.#next();
  }

  use(): string | undefined {
    return this.#next();
  }

  remove(): string | undefined {
    return this.#next();
  }

  list(): readonly string[] {
    const reply = this.#replies.shift();
    return Array.isArray(reply) ? reply : [];
  }

  wasStartedWith(): boolean | undefined {
    const reply = this.#replies.shift();
    return typeof reply === 'boolean' ? reply : undefined;
  }

  #next(): string | undefined {
    const reply = this.#replies.shift();
    return typeof reply === 'string' ? reply : undefined;
  }
}
