/** Writes the keyring file in the background, so that a slow disk does not stall gossip. */

import type { Command } from '../../core/input.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { within } from '../../system/time/within.ts';
import { codec } from '../../wire/codec.ts';
import { saveKeyringFile } from './keyring-file.ts';

/** Maximum time for which a node that closes waits for its keyring file. */
const closeMsMax = 1_500;

export class KeyringWriter {
  readonly #path: string;
  /** The keys for the write that has not begun yet. */
  #next: readonly Uint8Array[] | undefined;
  #written: Promise<string | undefined> = Promise.resolve(undefined);

  constructor(path: string) {
    this.#path = path;
  }

  /** Resolves when the latest keys are on disk, or to the reason why they are not. Never rejects. */
  get written(): Promise<string | undefined> {
    return this.#written;
  }

  /** Writes the keys after any write in progress. All changes during one write share the following write. */
  write(keys: readonly Uint8Array[]): void {
    if (this.#next === undefined) this.#written = this.#written.then(() => this.#writeNext());
    this.#next = keys;
  }

  /** Waits for the file, and returns the command that answers the query for a key change. Never rejects. */
  async responseTo(query: number): Promise<Command> {
    const failure = await this.#written;
    const outcome = { result: failure === undefined, message: failure ?? '' };
    const payload = codec.encodeSerf({
      kind: 'key-response',
      keys: null,
      primaryKey: '',
      ...outcome,
    });
    return { kind: 'respond', query, payload };
  }

  close(): Promise<void> {
    return within(closeMsMax, this.#written);
  }

  async #writeNext(): Promise<string | undefined> {
    const keys = this.#next ?? [];
    this.#next = undefined;
    return saveKeyringFile(this.#path, keys).then(() => undefined, errorMessage);
  }
}
