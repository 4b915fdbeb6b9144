/**
 * The formats of the registrations file and of its log of changes. Does no I/O.
 *
 * Each line of the log holds one save, and names the `generation` of the file that it applies to. So a log that a crash
 * has left beside a newer file changes nothing.
 */

import { errorMessage } from '../../utils/error-message.ts';
import { isObject } from '../../utils/is-object.ts';
import { checkStatuses } from '../../registry/options/check-options.ts';
import { isText } from '../../registry/options/service-values.ts';
import { parseJson } from '../../system/files/parse-json.ts';
import { TextFault } from '../../system/files/read-text.ts';
import type { StoredService } from './stored-services.ts';

/** A marker that distinguishes the registrations file from other JSON files. */
const format = 'folkmoot-registrations';

/** The version of the file format. */
const version = 1;

export interface StoredState {
  /** When the last change was written, in milliseconds since the Unix epoch. */
  readonly savedAt: number;
  readonly services: readonly StoredService[];
}

interface Stamp {
  readonly generation: string;
  readonly savedAt: number;
}

/** `services` has the JSON of each service. */
export function fileText({ generation, savedAt }: Stamp, services: Iterable<string>): string {
  const head = JSON.stringify({ format, version, generation, savedAt }).slice(0, -1);
  return `${head},"services":[\n${[...services].join(',\n')}\n]}\n`;
}

/** `changed` has the JSON of each new or changed service, and `removed` has ids. */
export function changeLine(
  stamp: Stamp,
  changed: readonly string[],
  removed: readonly string[],
): string {
  return `${JSON.stringify({ ...stamp, removed }).slice(0, -1)},"changed":[${changed.join(',')}]}\n`;
}

/**
 * Parses the file, and applies the log to it. `damagedLine` is the number of the first line of the log that cannot be
 * read. That line and the later ones are left out.
 *
 * @throws TextFault if the file itself cannot be used.
 */
export function parseStored(
  text: string,
  log: string,
): StoredState & { readonly damagedLine?: number } {
  const file = parseFile(text);
  const byId = new Map(file.services.map((service) => [service.input.id, service]));
  let { savedAt } = file;
  const stored = (): StoredState => ({ savedAt, services: [...byId.values()] });
  const lines = log.split('\n');
  for (const [index, line] of lines.entries()) {
    const change = parseChange(line);
    if (change === undefined) {
      // A crash can cut off the last line. The agent has not confirmed that change to anyone.
      if (line.trim() === '' || index === lines.length - 1) continue;
      return { ...stored(), damagedLine: index + 1 };
    }
    if (change.generation !== file.generation) continue;
    for (const id of change.removed) byId.delete(id);
    for (const service of change.changed) byId.set(service.input.id, service);
    ({ savedAt } = change);
  }
  return stored();
}

function parseFile(text: string): StoredState & { readonly generation: unknown } {
  let value: unknown;
  try {
    value = parseJson(text);
  } catch (fault) {
    throw new TextFault(`it is damaged (${errorMessage(fault)})`);
  }
  if (!isObject(value) || value['format'] !== format) {
    throw new TextFault('it is damaged, or not a file of registrations');
  }
  const { version: found, generation, savedAt, services } = value;
  if (typeof found === 'number' && found > version) {
    throw new TextFault(`it has version ${found}, of a later release; this one reads ${version}`);
  }
  if (found !== version || typeof savedAt !== 'number' || !isListOf(services, isStoredService)) {
    throw new TextFault('it is damaged (a field is missing, or has the wrong type)');
  }
  return { generation, savedAt, services };
}

interface Change extends Stamp {
  readonly removed: readonly string[];
  readonly changed: readonly StoredService[];
}

function parseChange(line: string): Change | undefined {
  let value: unknown;
  try {
    value = parseJson(line);
  } catch {
    return undefined;
  }
  const { generation, savedAt, removed, changed } = isObject(value) ? value : {};
  if (!isText(generation) || typeof savedAt !== 'number') return undefined;
  if (!isListOf(removed, isText) || !isListOf(changed, isStoredService)) return undefined;
  return { generation, savedAt, removed, changed };
}

function isListOf<T>(value: unknown, is: (item: unknown) => item is T): value is readonly T[] {
  return Array.isArray(value) && value.every(is);
}

/** Whether a value has the shape of a stored service. The registry validates the `input` field later. */
function isStoredService(value: unknown): value is StoredService {
  if (!isObject(value) || !isObject(value['input'])) return false;
  const { id, checks = [] } = value['input'];
  const { added, maintenance = '', reports, statuses = [], chosenIds = [] } = value;
  return (
    isText(id) &&
    isListOf(checks, isObject) &&
    isListOf(added, isText) &&
    isListOf(chosenIds, isObject) &&
    chosenIds.every((chosen) => isText(chosen['name']) && isText(chosen['id'])) &&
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
