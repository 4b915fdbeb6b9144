/** Saves the note: one call of `saveNote` at a time, with all changes since the call before. */

import { Deferred } from '../../../utils/deferred.ts';
import { codeOf, hangCode, saveNoteCall } from '../claims/claim.ts';
import { encodeNote } from './disk-note.ts';
import type { Note } from './disk-note.ts';
import type { OwnContext } from './own-context.ts';

export interface NoteWriterOptions extends OwnContext {
  noteNow(): Note;
  saved(note: Note): void;
}

const retryMs = 5_000;
const warnEveryFailures = 60;

export class NoteWriter {
  /** The latest note that is known to have reached the disk. */
  saved: Note | undefined;
  /** Set while `saveNote` hangs or keeps failing, as in `saveNote-ENOSPC`. */
  failure: string | undefined;
  readonly #options: NoteWriterOptions;
  /** The text that the disk has or is getting, if that is known. */
  #text: string | undefined;
  /** Set while a save is due. */
  #next: Deferred | undefined;
  #isSaving = false;
  #failures = 0;

  constructor(options: NoteWriterOptions) {
    this.#options = options;
    this.saved = options.note;
    this.#text = options.note && encodeNote(options.note);
  }

  /** Whether a save is due or running, and is not known to be in vain. */
  get isBusy(): boolean {
    return this.failure === undefined && (this.#next !== undefined || this.#isSaving);
  }

  /** Makes a save due. */
  change(): Deferred {
    return (this.#next ??= new Deferred());
  }

  /** Resolves when the disk has the note as it is now, or a later one. */
  flush(): Promise<void> {
    this.#options.wake();
    return this.change().promise;
  }

  /** The disk has failed, and may come back empty. */
  distrust(): void {
    this.#text = undefined;
    this.change();
  }

  saveIfDue(): void {
    const due = this.#next;
    if (due === undefined || this.#isSaving) return;
    this.#next = undefined;
    this.#save().then(due.resolve, due.reject);
  }

  async #save(): Promise<void> {
    const options = this.#options;
    const { service, stuckAfterMs, clock, log } = options;
    this.#isSaving = true;
    const cancelWatch = clock.after(stuckAfterMs, () => {
      log.warn({ service }, 'saveNote has not ended within stuckAfterMs');
      this.failure = `${saveNoteCall}-${hangCode}`;
      options.wake();
    });
    try {
      const note = options.noteNow();
      const text = encodeNote({ ...note, service: options.noteFile && service });
      const isNew = text !== this.#text;
      // `distrust` may be called during the save.
      this.#text = text;
      if (isNew) await (options.noteFile?.save(text) ?? options.calls.saveNote?.(text));
      this.saved = note;
      options.saved(note);
      [this.#failures, this.failure] = [0, undefined];
    } catch (error) {
      this.#failed(error);
      throw error;
    } finally {
      cancelWatch();
      this.#isSaving = false;
      options.wake();
    }
  }

  #failed(err: unknown): void {
    const { service, clock, log } = this.#options;
    // The call may have failed after it had replaced the text.
    this.#text = undefined;
    const failures = (this.#failures += 1);
    const level = failures % warnEveryFailures === 1 ? 'warn' : 'debug';
    log[level]({ service, failures, err }, 'saveNote failed, and will be retried');
    this.failure = `${saveNoteCall}-${codeOf(err)}`;
    clock.after(retryMs, () => {
      if (this.#failures !== failures) return;
      this.change();
      this.#options.wake();
    });
  }
}
