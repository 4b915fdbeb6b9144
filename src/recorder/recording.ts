/** Defines the contents of recordings, and encodes and decodes them. */

// Import from `msgpackr/pack`, because that entry point loads no native code.
import { Packr } from 'msgpackr/pack';

import type { Input } from '../core/input.ts';
import type { EngineOptions } from '../core/options.ts';
import { FolkmootError } from '../model/error.ts';
import type { Fact } from '../model/members/fact.ts';
import type { Member } from '../model/members/member.ts';
import { lengthBytes, Tape } from './tape.ts';

/** The version of the format. Increase the version if a change would make Folkmoot misread older recordings. */
export const recordingVersion = 1;

/** The parameters with which the engine was created. */
export interface RecordingStart {
  readonly options: EngineOptions;
  /** The seed of the engine's random number generator, `seededRandom`. */
  readonly seed: number;
  /** When the engine was created, in Unix milliseconds by the engine's clock. */
  readonly at: number;
  /** Whether the engine had a keyring. The keys themselves are not recorded. */
  readonly hasKeyring: boolean;
}

/** The keyring's answer to one call. */
export type KeyringReply = string | readonly string[] | boolean | undefined;

/** One input to the engine, and the results of that input. */
export interface RecordedStep {
  /** The time that was passed to the engine with this input, in Unix milliseconds. */
  readonly at: number;
  readonly input: Input;
  readonly facts: readonly Fact[];
  /** A hash of the engine's outputs, without the `facts` and the log entries. See {@link ./digest.ts}. */
  readonly digest: number;
  readonly keyring: readonly KeyringReply[];
  /** The error message, if the engine threw. A step with an error is the last step. */
  readonly error: string | undefined;
}

export interface Recording {
  readonly start: RecordingStart;
  /** The number of earlier inputs that were dropped. */
  readonly dropped: number;
  /** All nodes known before the first recorded step. */
  readonly base: readonly Member[];
  readonly steps: readonly RecordedStep[];
}

/** The header of an encoded recording. `steps` is a count. `structures` holds the field names for msgpackr. */
interface Header extends Omit<Recording, 'steps'> {
  readonly steps: number;
  readonly structures: readonly (readonly string[])[];
}

const packing = {
  // Preserves `Uint8Array`s and `Map`s.
  moreTypes: true,
  // Copy decoded bytes, because a view of a few bytes would keep the whole recording in memory.
  copyBuffers: true,
};

/** Encodes steps one by one, so that each can be appended to a {@link Tape} (a queue of byte strings). */
export class StepEncoder {
  readonly #structures: string[][] = [];
  readonly #packr = new Packr({ ...packing, structures: this.#structures });

  /** Encodes a step. Copy the result if you keep it: the result is a view that keeps a much larger buffer alive. */
  encode(step: RecordedStep): Uint8Array {
    return this.#packr.pack(step);
  }

  /** Encodes a whole recording. `pieces` holds the encoded steps, which must come from this same encoder. */
  recording(
    parts: Omit<Header, 'structures'>,
    pieces: readonly Uint8Array[],
  ): Uint8Array<ArrayBuffer> {
    const structures = this.#structures.map((keys) => [...keys]);
    const head = new Tape();
    head.append(new Packr(packing).pack({ ...parts, structures } satisfies Header));
    return new Uint8Array(Buffer.concat([prefix, ...head.pieces, ...pieces]));
  }
}

/**
 * Reads a recording.
 *
 * @throws FolkmootError `ERR_OPTION` if the bytes are not a recording, or if the recording has another format version.
 */
export function readRecording(bytes: Uint8Array): Recording {
  const hasMagic = magic.every((byte, index) => bytes[index] === byte);
  if (!hasMagic) throw recordingError('These bytes are no recording of a node.');
  const version = bytes[magic.length];
  if (version !== recordingVersion) {
    const text = `This is a recording of version ${version}, and this package reads version ${recordingVersion}: replay it with the package that made it.`;
    throw recordingError(text);
  }
  try {
    return readParts(partsOf(bytes));
  } catch (cause) {
    throw recordingError('The recording is cut off or damaged.', cause);
  }
}

const magic = new TextEncoder().encode('folkmoot recording\n');
const prefix = Uint8Array.of(...magic, recordingVersion);

function* partsOf(bytes: Uint8Array): Generator<Uint8Array> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = prefix.length; at < bytes.length;) {
    const begin = at + lengthBytes;
    const end = begin + view.getUint32(at);
    if (end === begin || end > bytes.length) throw new RangeError('a part is empty or cut off');
    yield bytes.subarray(begin, end);
    at = end;
  }
}

function readParts([head, ...parts]: Iterable<Uint8Array>): Recording {
  if (head === undefined) throw new RangeError('the header is missing');
  const { structures, steps, ...rest } = new Packr(packing).unpack(head) as Header;
  if (steps !== parts.length) throw new RangeError('steps are missing');
  const packr = new Packr({ ...packing, structures: structures.map((keys) => [...keys]) });
  return { ...rest, steps: parts.map((part) => packr.unpack(part) as RecordedStep) };
}

function recordingError(text: string, cause?: unknown): FolkmootError {
  const details = { option: 'recording', value: undefined };
  return new FolkmootError('ERR_OPTION', text, details, { cause });
}
