/**
 * Stores what clients have registered. A save appends its changes to a log beside the file. When the log would outgrow
 * the file, the file is written anew. So the bytes written grow only with the changes.
 */

import { randomBytes } from 'node:crypto';
import {
  accessSync,
  chmodSync,
  constants,
  copyFileSync,
  existsSync,
  mkdirSync,
  renameSync,
  statSync,
} from 'node:fs';
import { appendFile, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

import { errorMessage } from '../../utils/error-message.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { readBytes, readTextFile, TextFault } from '../../system/files/read-text.ts';
import { replaceFile } from '../../system/files/replace-file.ts';
import { configError } from '../config/config-error.ts';
import type { StatePlace } from '../config/resolve-registry.ts';
import type { StoredService } from './stored-services.ts';
import { changeLine, fileText, parseStored } from './registrations-format.ts';
import type { StoredState } from './registrations-format.ts';

export const registrationsFileBytesMax = 128 * 1024 * 1024;

/** A file that fits into one block of the disk needs no log, because an append writes a block too. */
const blockBytes = 4_096;

/** What is on the disk. */
interface Written {
  readonly generation: string;
  /** The JSON of each service, by its id. */
  readonly services: ReadonlyMap<string, string>;
  readonly fileBytes: number;
  readonly logBytes: number;
}

const logOf = (path: string): string => `${path}.changes`;

const nothing: StoredState = { savedAt: 0, services: [] };

export class RegistrationsFile {
  readonly path: string;
  /** Whether a usable registrations file existed when the agent started. */
  readonly exists: boolean;
  readonly #log: NodeLogger;
  /** Caches each service's JSON. Encoding is the slowest part of a save, and most services do not change. */
  readonly #lines = new WeakMap<StoredService, string>();
  #stored: StoredState;
  /** `undefined` before the first save, and after a failed one. The next save then writes the whole file. */
  #written: Written | undefined;
  /** Whether the file has ever been too large to do without a log. */
  usesLog = false;

  /**
   * Opens the file. If the file is damaged or has a newer format version, renames the file and logs an error.
   *
   * Returns `undefined` if there is no `place`. Also returns `undefined` if the file cannot be accessed and `data_dir`
   * is not set.
   *
   * @throws FolkmootError `ERR_OPTION` if `data_dir` is not writable, or if the file in `data_dir` is not readable.
   */
  static open(place: StatePlace | undefined, log: NodeLogger): RegistrationsFile | undefined {
    if (place === undefined) return undefined;
    const { path, dataDirOrigin } = place;
    try {
      if (dataDirOrigin !== undefined) mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      accessSync(dirname(path), constants.W_OK);
      return new RegistrationsFile(path, read(path, log), log);
    } catch (cause) {
      const text = `registrations cannot be kept in ${path} (${errorMessage(cause)}).`;
      if (dataDirOrigin !== undefined) {
        const remedy = 'Give a folder that this user can write to, and whose files it can read.';
        throw configError(dataDirOrigin, `${text} ${remedy}`, cause);
      }
      // `data_dir` is not set, so the file is in the snapshot's folder.
      // Only warn here, because the agent must start even if that folder is read-only.
      log.warn({}, `${text} Give -data-dir.`);
      return undefined;
    }
  }

  private constructor(path: string, stored: StoredState, log: NodeLogger) {
    this.path = path;
    this.exists = stored !== nothing;
    this.#stored = stored;
    this.#log = log;
  }

  /** Returns the registrations that were read at start-up, and then forgets them. Later calls return no services. */
  take(): StoredState {
    const stored = this.#stored;
    this.#stored = nothing;
    return stored;
  }

  /**
   * Stores the services, unless they are unchanged. With `isLast`, leaves no log behind, so that the file alone
   * is a whole backup. Resolves once the data is on disk, and rejects if the file system reports an error. Calls must
   * not overlap.
   */
  async save(stored: readonly StoredService[], { isLast = false } = {}): Promise<void> {
    const lineOf = (one: StoredService) => this.#lines.getOrInsertComputed(one, JSON.stringify);
    const services = new Map(stored.map((service) => [service.input.id, lineOf(service)]));
    const before = this.#written;
    this.#written = undefined;
    const appended = before && !isLast ? await this.#append(before, services) : undefined;
    this.#written = appended ?? (await this.#replace(services));
  }

  /** Resolves to `undefined` if the whole file has to be written instead. */
  async #append(before: Written, services: Written['services']): Promise<Written | undefined> {
    const { generation, fileBytes } = before;
    const changed = [...services].filter(([id, line]) => before.services.get(id) !== line);
    const removed = [...before.services.keys()].filter((id) => !services.has(id));
    if (changed.length + removed.length === 0) return before;
    const lines = changed.map(([, line]) => line);
    const text = changeLine({ generation, savedAt: Date.now() }, lines, removed);
    const logBytes = before.logBytes + Buffer.byteLength(text);
    const bytesMax = Math.min(fileBytes, registrationsFileBytesMax - fileBytes);
    if (fileBytes <= blockBytes || logBytes > bytesMax) return undefined;
    this.usesLog = true;
    // Someone may have removed or replaced one of the files.
    const sizes = await Promise.all([this.path, logOf(this.path)].map(sizeOf));
    if (sizes[0] !== fileBytes || sizes[1] !== before.logBytes) return undefined;
    if (before.logBytes === 0) await replaceFile(logOf(this.path), text);
    else await appendFile(logOf(this.path), text, { mode: 0o600, flush: true });
    return { generation, services, fileBytes, logBytes };
  }

  async #replace(services: Written['services']): Promise<Written> {
    const generation = randomBytes(6).toString('hex');
    const text = fileText({ generation, savedAt: Date.now() }, services.values());
    const fileBytes = Buffer.byteLength(text);
    if (fileBytes > registrationsFileBytesMax) {
      throw new Error(`it would have more than ${registrationsFileBytesMax} bytes`);
    }
    await replaceFile(this.path, text);
    await rm(logOf(this.path), { force: true });
    return { generation, services, fileBytes, logBytes: 0 };
  }

  /** Backs up the file. Without a backup, the next save would lose the services that could not be restored. */
  keepCopy(): void {
    const copy = `${this.path}.refused`;
    try {
      copyFileSync(this.path, copy);
      if (existsSync(logOf(this.path))) copyFileSync(logOf(this.path), logOf(copy));
      this.#log.warn({}, `The services that are not restored are still in ${copy}`);
    } catch (error) {
      this.#log.warn({}, `${copy} cannot be written (${errorMessage(error)})`);
    }
  }
}

async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(() => undefined))?.size ?? 0;
}

/**
 * Reads the file and its log, and changes neither. Returns `undefined` if there is no file.
 *
 * @throws TextFault if the file is damaged. Other errors mean that it cannot be accessed.
 */
export function readRegistrations(path: string): ReturnType<typeof parseStored> | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  if (!stats.isFile()) throw new Error('it is not a regular file');
  // A crash can cut the log in the middle of a character, so its encoding is not checked.
  const log = existsSync(logOf(path)) ? readBytes(logOf(path), registrationsFileBytesMax) : '';
  return parseStored(readTextFile(path, registrationsFileBytesMax), log.toString());
}

function read(path: string, log: NodeLogger): StoredState {
  const suffix = `.damaged-${Date.now()}`;
  try {
    const found = readRegistrations(path);
    if (found === undefined) return nothing;
    const { damagedLine, ...stored } = found;
    if (damagedLine !== undefined) {
      const copy = logOf(path + suffix);
      copyFileSync(logOf(path), copy);
      const text = `${logOf(path)} is damaged in line ${damagedLine}. The changes from there on are not restored. A copy is in ${copy}.`;
      log.error({}, text);
    }
    // The files may hold credentials. Make them private again if a tool such as Kubernetes has widened the permissions.
    for (const file of [path, logOf(path)]) closeToOthers(file, log);
    return stored;
  } catch (error) {
    if (!(error instanceof TextFault)) throw error;
    const aside = path + suffix;
    renameSync(path, aside);
    if (existsSync(logOf(path))) renameSync(logOf(path), logOf(aside));
    const text = `${path} cannot be used: ${error.message}. It is set aside as ${aside}, and the services in it have to be registered again.`;
    log.error({}, text);
    return nothing;
  }
}

function closeToOthers(path: string, log: NodeLogger): void {
  try {
    const mode = statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
    if ((mode & 0o077) !== 0) chmodSync(path, 0o600);
  } catch (error) {
    log.warn({}, `Other users can read ${path} (${errorMessage(error)}). Give it the mode 0600.`);
  }
}
