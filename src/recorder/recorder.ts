/**
 * A flight recorder. It keeps the latest inputs of the protocol engine and their results, for replay on a new engine.
 * Old inputs are dropped to limit memory. The recorder also keeps the member list as it was before the oldest input
 * that remains.
 */

import type { EngineDependencies } from '../core/engine.ts';
import type { Input } from '../core/input.ts';
import type { KeyringAccess } from '../core/messaging/keyring.ts';
import type { EngineOptions } from '../core/options.ts';
import type { Output } from '../core/output.ts';
import { evolve } from '../model/members/evolve.ts';
import type { Members } from '../model/members/evolve.ts';
import type { Fact } from '../model/members/fact.ts';
import type { Member } from '../model/members/member.ts';
import { seededRandom } from '../utils/random.ts';
import type { RecorderBounds } from './bounds.ts';
import { digestOf } from './digest.ts';
import { KeyGuard } from './key-guard.ts';
import { StepEncoder } from './recording.ts';
import type { KeyringReply, RecordedStep } from './recording.ts';
import { Tape } from './tape.ts';

/** A recorded step that changed the members. */
interface Change {
  /** The number of the step. The engine's first step has the number 1. */
  readonly number: number;
  readonly facts: readonly Fact[];
  /** All members after the step. Set only for a start from saved state. The restored members are not in `facts`. */
  readonly members: readonly Member[] | undefined;
}

export interface StepOutcome {
  readonly outputs: readonly Output[];
  /** All known members. Set only when the engine starts from saved state. */
  readonly members: readonly Member[] | undefined;
  readonly error: string | undefined;
}

export interface RecorderOptions {
  readonly bounds: RecorderBounds;
  /** The seed of the engine's random number generator: 32 bits. */
  readonly seed: number;
  readonly options: EngineOptions;
  readonly dependencies: Omit<EngineDependencies, 'random'>;
  /** The time at which the engine is created. */
  readonly now: number;
}

/** Maximum number of obsolete items in `#changes`. They are removed in bulk, because a removal copies the array. */
const movedUpAfter = 1_024;

export class Recorder {
  readonly dependencies: EngineDependencies;
  readonly #parts: RecorderOptions;
  readonly #guard: KeyGuard;
  readonly #encoder = new StepEncoder();
  readonly #base: Members = new Map();
  readonly #tape = new Tape();
  #dropped = 0;
  #changes: Change[] = [];
  /** Number of items at the start of `#changes` that are already applied to `#base`, and can be removed. */
  #slack = 0;
  #replies: KeyringReply[] = [];

  constructor(parts: RecorderOptions) {
    const { seed, dependencies } = parts;
    const { codec, keyring } = dependencies;
    this.#parts = parts;
    this.#guard = new KeyGuard(codec);
    this.dependencies = {
      ...dependencies,
      random: seededRandom(seed),
      ...(keyring !== undefined && { keyring: this.#watched(keyring) }),
    };
  }

  /** Begins a step. Call `begin` before the engine gets `input`. Pass the result to {@link Recorder.record}. */
  begin(input: Input): Input {
    this.#replies = [];
    return this.#guard.inspect(input);
  }

  /** Records a step. `input` is what {@link Recorder.begin} returned. */
  record(input: Input, at: number, { outputs, members, error }: StepOutcome): void {
    const facts = outputs.flatMap((output) => (output.kind === 'fact' ? [output.fact] : []));
    const step: RecordedStep = {
      at,
      input,
      facts,
      digest: digestOutputs(outputs, this.#guard),
      keyring: this.#replies,
      error,
    };
    const tape = this.#tape;
    tape.append(this.#guard.bytes(this.#encoder.encode(step)));
    if (facts.length > 0 || members !== undefined) {
      this.#changes.push({ number: this.#dropped + tape.length, facts, members });
    }
    const { inputsMax, bytesMax } = this.#parts.bounds;
    while (tape.length > inputsMax || tape.bytes > bytesMax) this.#drop();
  }

  /** Returns the recording so far, in a new buffer. */
  recording(): Uint8Array<ArrayBuffer> {
    const { seed, options, now, dependencies } = this.#parts;
    const start = { options, seed, at: now, hasKeyring: dependencies.keyring !== undefined };
    const { length, pieces } = this.#tape;
    const parts = { start, dropped: this.#dropped, base: [...this.#base.values()], steps: length };
    // Scan the whole recording for encryption keys again. An old step might contain a key that the guard did not know
    // when the step was recorded.
    return new Uint8Array(this.#guard.bytes(this.#encoder.recording(parts, pieces)));
  }

  #drop(): void {
    this.#tape.dropOldest();
    this.#dropped += 1;
    const change = this.#changes[this.#slack];
    if (change?.number !== this.#dropped) return;
    const { facts, members } = change;
    if (members === undefined) for (const fact of facts) evolve(this.#base, fact);
    else for (const member of members) this.#base.set(member.name, member);
    this.#slack += 1;
    if (this.#slack < movedUpAfter) return;
    this.#changes = this.#changes.slice(this.#slack);
    this.#slack = 0;
  }

  /** Wraps the keyring to record its return values. A replay has no keyring, and uses the recorded values. */
  #watched(keyring: KeyringAccess): KeyringAccess {
    const guard = this.#guard;
    const replied = <T extends KeyringReply>(reply: T): T => {
      this.#replies.push(reply);
      return reply;
    };
    const list = (): readonly string[] => {
      const keys = keyring.list();
      for (const key of keys) guard.learn(Buffer.from(key, 'base64'));
      return keys;
    };
    list();
    return {
      install: (key) => replied(keyring.install(key)),
      use: (key) => replied(keyring.use(key)),
      remove: (key) => replied(keyring.remove(key)),
      list: () => replied(list()),
      wasStartedWith: (fingerprint) => replied(keyring.wasStartedWith(fingerprint)),
    };
  }
}

/**
 * Returns a hash of the engine's outputs. Facts are omitted, because they are compared separately. Log
 * entries are omitted, because their wording may change.
 */
export function digestOutputs(outputs: readonly Output[], guard: KeyGuard): number {
  const actions = outputs.filter(({ kind }) => kind !== 'fact' && kind !== 'note');
  return actions.length === 0 ? 0 : digestOf(actions, guard);
}
