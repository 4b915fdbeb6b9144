/** Reads, validates and writes the file in which an agent stores what clients have registered. */

import {
  accessSync,
  chmodSync,
  constants,
  copyFileSync,
  mkdirSync,
  renameSync,
  statSync,
} from 'node:fs';
import { dirname } from 'node:path';

import { errorMessage } from '../../model/error-message.ts';
import { isObject } from '../../model/is-object.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { checkStatuses } from '../../registry/options/check-options.ts';
import { isText } from '../../registry/options/service-values.ts';
import { parseJson } from '../../system/parse-json.ts';
import { readTextFile, TextFault } from '../../system/read-text.ts';
import { replaceFile } from '../../system/replace-file.ts';
import { configError } from '../config/config-error.ts';
import type { StatePlace } from '../config/resolve-registry.ts';
import type { KeptService } from './kept-services.ts';

/** A marker that distinguishes the registrations file from other JSON files. */
const format = 'folkmoot-registrations';

/** The version of the file format. Version 1 was introduced in release 0.3.0. */
const version = 1;

export const registrationsFileBytesMax = 128 * 1024 * 1024;

export interface Kept {
  /** When the file was written, in milliseconds since the Unix epoch. */
  readonly savedAt: number;
  readonly services: readonly KeptService[];
}

const nothing: Kept = { savedAt: 0, services: [] };

export class RegistrationsFile {
  readonly path: string;
  /** Whether a usable registrations file existed when the agent started. */
  readonly exists: boolean;
  readonly #log: NodeLogger;
  /** Caches each service's JSON. Encoding is the slowest part of a save, and most services do not change. */
  readonly #lines = new WeakMap<KeptService, string>();
  #kept: Kept;
  /** The services as they were last written. */
  #written: string | undefined;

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

  private constructor(path: string, kept: Kept, log: NodeLogger) {
    this.path = path;
    this.exists = kept !== nothing;
    this.#kept = kept;
    this.#log = log;
  }

  /** Returns the registrations that were read at start-up, and then forgets them. Later calls return no services. */
  take(): Kept {
    const kept = this.#kept;
    this.#kept = nothing;
    return kept;
  }

  /**
   * Replaces the file, unless the services are unchanged. Resolves once the data is on disk, and rejects if the file
   * system reports an error. Calls must not overlap.
   */
  async save(services: readonly KeptService[]): Promise<void> {
    const lines = services.map((service) => {
      const line = this.#lines.get(service) ?? JSON.stringify(service);
      this.#lines.set(service, line);
      return line;
    });
    const body = lines.join(',\n');
    if (body === this.#written) return;
    const head = `"format":"${format}","version":${version},"savedAt":${Date.now()}`;
    const text = `{${head},"services":[\n${body}\n]}\n`;
    if (Buffer.byteLength(text) > registrationsFileBytesMax) {
      throw new Error(`it would have more than ${registrationsFileBytesMax} bytes`);
    }
    await replaceFile(this.path, text);
    this.#written = body;
  }

  /** Backs up the file. Without a backup, the next save would lose the services that could not be restored. */
  keepCopy(): void {
    const copy = `${this.path}.refused`;
    try {
      copyFileSync(this.path, copy);
      this.#log.warn({}, `The services that are not restored are still in ${copy}`);
    } catch (error) {
      this.#log.warn({}, `${copy} cannot be written (${errorMessage(error)})`);
    }
  }
}

function read(path: string, log: NodeLogger): Kept {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return nothing;
  if (!stats.isFile()) throw new Error('it is not a regular file');
  try {
    const kept = parseKept(readTextFile(path, registrationsFileBytesMax));
    // The file may hold credentials. Make it private again if a tool such as Kubernetes has widened its permissions.
    if ((stats.mode & 0o077) !== 0) closeToOthers(path, log);
    return kept;
  } catch (error) {
    if (!(error instanceof TextFault)) throw error;
    const aside = `${path}.damaged-${Date.now()}`;
    renameSync(path, aside);
    const text = `${path} cannot be used: ${error.message}. It is set aside as ${aside}, and the services in it have to be registered again.`;
    log.error({}, text);
    return nothing;
  }
}

function closeToOthers(path: string, log: NodeLogger): void {
  try {
    chmodSync(path, 0o600);
  } catch (error) {
    log.warn({}, `Other users can read ${path} (${errorMessage(error)}). Give it the mode 0600.`);
  }
}

/** @throws TextFault */
function parseKept(text: string): Kept {
  let value: unknown;
  try {
    value = parseJson(text);
  } catch (fault) {
    throw new TextFault(`it is damaged (${errorMessage(fault)})`);
  }
  if (!isObject(value) || value['format'] !== format) {
    throw new TextFault('it is damaged, or not a file of registrations');
  }
  const { version: found, savedAt, services } = value;
  if (typeof found === 'number' && found > version) {
    throw new TextFault(`it has version ${found}, of a later release; this one reads ${version}`);
  }
  if (found !== version || typeof savedAt !== 'number' || !isListOf(services, isKeptService)) {
    throw new TextFault('it is damaged (a field is missing, or has the wrong type)');
  }
  return { savedAt, services };
}

function isListOf<T>(value: unknown, is: (item: unknown) => item is T): value is readonly T[] {
  return Array.isArray(value) && value.every(is);
}

/** Whether a value has the shape of a stored service. The registry validates the `input` field later. */
function isKeptService(value: unknown): value is KeptService {
  if (!isObject(value) || !isObject(value['input'])) return false;
  const { id, checks = [] } = value['input'];
  const { added, maintenance = '', reports, statuses = [] } = value;
  return (
    isText(id) &&
    isListOf(checks, isObject) &&
    isListOf(added, isText) &&
    typeof maintenance === 'string' &&
    isListOf(statuses, isStatus) &&
    isListOf(reports, isStatus) &&
    reports.every(({ output, at }) => typeof output === 'string' && Number.isFinite(at))
  );
}

function isStatus(value: unknown): value is Readonly<Record<string, unknown>> {
  if (!isObject(value)) return false;
  return isText(value['check']) && checkStatuses.some((status) => status === value['status']);
}
