/**
 * Manages the snapshot file for one engine instance: opens it before the engine starts, records facts, and
 * closes it in bounded time. The members in the file are used to rejoin the cluster.
 */

import type { Checkpoint, Clocks } from '../core/options.ts';
import type { Note } from '../core/output.ts';
import type { JoinTarget } from '../core/input.ts';
import { errorMessage } from '../model/error-message.ts';
import type { Fact } from '../model/fact.ts';
import { noSamples } from '../model/samples.ts';
import type { Disk } from '../snapshot/disk.ts';
import { nodeDisk } from '../snapshot/node-disk.ts';
import { rejoinTargets } from '../snapshot/rejoin.ts';
import { openSnapshot, recoveryIntervalMs } from '../snapshot/snapshot-file.ts';
import type { SnapshotFile, SnapshotStats } from '../snapshot/snapshot-file.ts';
import { decodeText, encodeText } from '../wire/text.ts';
import { within } from '../system/within.ts';

/** Settings of the snapshot file, from which a node restores its clocks and members after a restart. Plain data. */
export interface SnapshotSettings {
  readonly path: string;
  /** Whether to rejoin even if the file says that this node left gracefully. */
  readonly rejoinAfterLeave: boolean;
  /** The longest time that a line is buffered before it is written. */
  readonly flushIntervalMs: number;
}

export interface SnapshotKeeperOptions extends SnapshotSettings {
  /** The local node's name. */
  readonly self: string;
  readonly nodesMax: number;
  /** The state that the engine resumes from, if it replaces one that crashed. */
  readonly resume: Checkpoint | undefined;
  /** The clock that {@link SnapshotKeeper.expire} is called with. */
  now(): number;
  /** The engine's clocks. */
  clocks(): Clocks;
  /** The engine's current state; `undefined` before it was created. */
  checkpoint(): Checkpoint | undefined;
  note(note: Note): void;
  readonly disk?: Disk;
}

/** How long closing, or the restart of an engine, waits for a disk that does not respond. */
export const snapshotPatienceMs = 1_500;

export class SnapshotKeeper {
  readonly #options: SnapshotKeeperOptions;
  #file: SnapshotFile | undefined;
  #opening: Promise<void> | undefined;
  #openAt = Infinity;
  /** Attempts to open the file that failed. */
  #failures = 0;
  #hasLeft = false;
  /** Log entries that are buffered until the engine runs; `undefined` from then on. */
  #notes: Note[] | undefined = [];
  #closed: Promise<void> | undefined;

  constructor(options: SnapshotKeeperOptions) {
    this.#options = options;
  }

  /**
   * Opens the file, and returns the initial values of the clocks. Rejects with `ERR_OPTION` if the file
   * cannot be opened when the node first starts. A restarted engine runs without the file, and retries
   * opening it.
   */
  async open(): Promise<Clocks | undefined> {
    if (this.#options.resume === undefined) await this.#open();
    else await within(snapshotPatienceMs, this.#openAtLeisure());
    if (this.#file === undefined) return undefined;
    const { memberTime, eventTime, queryTime } = this.#file.state;
    // The file holds the latest Lamport times seen. Each clock starts one higher.
    return {
      memberTime: memberTime + 1,
      eventTime: eventTime + 1,
      queryTime: queryTime + 1,
    };
  }

  /** The members through which the node can rejoin its cluster, in the order in which to try them. */
  remembered(): readonly JoinTarget[] {
    const state = this.#file?.state;
    if (state === undefined) return [];
    return rejoinTargets(state, { self: this.#options.self, random: Math.random });
  }

  /** Called when the engine runs. From then on, log entries are passed to the listener. */
  begin(): void {
    const notes = this.#notes ?? [];
    this.#notes = undefined;
    for (const note of notes) this.#options.note(note);
  }

  fact(fact: Fact): void {
    this.#file?.fact(fact);
  }

  /** Records that this node starts to leave. */
  leave(): void {
    this.#hasLeft = true;
    this.#file?.leave();
  }

  /** The latest time at which to call {@link expire}. */
  get deadline(): number {
    return this.#file?.deadline ?? this.#openAt;
  }

  /** Starts whatever is due, without waiting for it. Never throws. */
  expire(now: number): void {
    this.#file?.expire(now);
    if (now < this.#openAt) return;
    this.#openAt = Infinity;
    void this.#openAtLeisure(); // Never rejects.
  }

  get stats(): SnapshotStats {
    const stats = this.#file?.stats ?? noFile;
    return { ...stats, errors: stats.errors + this.#failures };
  }

  /** Writes buffered lines, unless the disk does not respond in time. Never rejects. Idempotent. */
  close(): Promise<void> {
    this.#closed ??= within(
      snapshotPatienceMs,
      this.#file?.close() ?? this.#opening ?? Promise.resolve(),
    );
    return this.#closed;
  }

  async #open(): Promise<void> {
    const { path, rejoinAfterLeave, flushIntervalMs, nodesMax, disk = nodeDisk } = this.#options;
    const file = await openSnapshot({
      path,
      rejoinAfterLeave,
      flushIntervalMs,
      nodesMax,
      disk,
      text,
      now: () => this.#options.now(),
      note: (note) => this.#note(note),
      clocks: () => lastSeen(this.#options.clocks()),
    });
    if (this.#closed !== undefined) return file.close();
    // The file has missed the facts reported before it was open.
    const known = this.#options.checkpoint() ?? this.#options.resume;
    file.resume(known?.members ?? []);
    if (this.#hasLeft) file.leave();
    this.#file = file;
    return undefined;
  }

  /** Tries to open the file, and schedules a retry if that fails. Never rejects. */
  #openAtLeisure(): Promise<void> {
    this.#opening = this.#open().catch((error: unknown) => {
      this.#failures += 1;
      this.#openAt = this.#options.now() + recoveryIntervalMs;
      const { path } = this.#options;
      const reason = errorMessage(error);
      const text = 'the node goes on without its snapshot file, until that can be opened';
      this.#note({ level: 'warn', text, fields: { path, reason } });
    });
    return this.#opening;
  }

  #note(note: Note): void {
    if (this.#notes === undefined) this.#options.note(note);
    else this.#notes.push(note);
  }
}

const text = {
  encode: encodeText,
  decode: (bytes: Uint8Array): string => decodeText(bytes, 0, bytes.length),
};

const noFile: SnapshotStats = {
  bytes: 0,
  nodes: 0,
  compactions: 0,
  errors: 0,
  refused: 0,
  isBehind: true,
  appendMs: noSamples,
  compactMs: noSamples,
};

/**
 * Converts Lamport clocks to the latest times seen, which Serf writes to the file. Each is one lower than its clock.
 */
function lastSeen({ memberTime, eventTime, queryTime }: Clocks): Clocks {
  return { memberTime: memberTime - 1, eventTime: eventTime - 1, queryTime: queryTime - 1 };
}
