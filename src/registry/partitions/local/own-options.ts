/** Validates the options of `own`. */

import { FolkmootError } from '../../../model/error.ts';
import { nameKey } from '../../../model/services/service.ts';
import { fieldsOf } from '../../../options/known-options.ts';
import { optionError } from '../../../options/option-error.ts';
import {
  callable,
  checked,
  oneOf,
  optional,
  orDefault,
  orFalse,
  readOptions,
  string,
  wholeNumber,
} from '../../../options/option-table.ts';
import type { OptionTable } from '../../../options/option-table.ts';
import { isObject } from '../../../utils/is-object.ts';
import { timerMsMax } from '../../../utils/timer.ts';
import type { OwnOptions } from '../api.ts';
import { countMax } from '../claims/claim.ts';
import { parseNote } from './disk-note.ts';
import type { Note } from './disk-note.ts';
import type { FolderNote } from './note-file.ts';

export interface OwnSettings {
  readonly id: string | undefined;
  readonly concurrency: number;
  readonly stuckAfterMs: number;
  readonly restartMs: number;
  /** `undefined` if the program has no disk. */
  readonly stored: readonly number[] | undefined;
  readonly note: Note | undefined;
  readonly noteFile: FolderNote | undefined;
  readonly startEmpty: NonNullable<OwnOptions['startEmpty']>;
}

const parseCount = wholeNumber({ min: 1, max: countMax });
const parseIndex = wholeNumber({ min: 0, max: Number.MAX_SAFE_INTEGER });

const syncRemedy =
  'Give a function that sends other holders the writes that they lack, or false if a move may lose writes, as in a cache.';

const isOpenNote = (file: unknown): boolean => isObject(file) && file['isClosed'] === false;

const ownOptions = {
  acquire: { parse: callable() },
  sync: { parse: orFalse(callable(syncRemedy)) },
  release: { parse: callable() },
  concurrency: { parse: orDefault(4, parseCount) },
  id: { parse: optional(string('Give the id with which the instance is registered.')) },
  stored: { parse: optional(parseStored) },
  note: { parse: optional(parseNote) },
  saveNote: { parse: optional(callable()) },
  noteFile: {
    parse: optional(
      checked<FolderNote>(
        isOpenNote,
        'Give await openNote(folder), and open it anew for each start.',
      ),
    ),
  },
  storedCount: { parse: optional(parseCount) },
  startEmpty: { parse: optional(oneOf(['always', 'if-new', 'never'])) },
  stuckAfterMs: { parse: orDefault(60_000, wholeNumber({ min: 1, max: timerMsMax })) },
  restartMs: { parse: orDefault(0, wholeNumber({ min: 0, max: timerMsMax })) },
} satisfies OptionTable<OwnOptions>;

export function parseOwnOptions(options: OwnOptions, service: string, count: number): OwnSettings {
  const known = Object.keys(ownOptions);
  const given = fieldsOf('options', options, { known, example: '{ acquire, sync, release }' });
  const { sync, storedCount, ...settings } = readOptions(ownOptions, given);
  const { id, concurrency, stuckAfterMs, restartMs, stored, noteFile } = settings;
  const note = noteFile ? optional(parseNote)('note', noteFile.text) : settings.note;
  assertDisk(options, sync !== false);
  if (noteFile && note?.service !== undefined && nameKey(note.service) !== nameKey(service)) {
    const remedy = `It has the note of ${note.service}. Give ${service} a folder of its own.`;
    throw optionError('noteFile', noteFile.folder, remedy);
  }
  assertCount(count, note?.count ?? storedCount ?? count, stored);
  const startEmpty = settings.startEmpty ?? startEmptyOf(stored, note, storedCount);
  return { id, concurrency, stuckAfterMs, restartMs, stored, note, noteFile, startEmpty };
}

/** Without groups, the data does not return after a crash, or may be lost. Then any copy serves. */
export function keepsGroups(settings: Pick<OwnSettings, 'stored' | 'startEmpty'>): boolean {
  return settings.stored !== undefined && settings.startEmpty !== 'always';
}

/** An option that is left out must not hide data. A program that lacks one is told at its first start, with an empty disk. */
function assertDisk(options: OwnOptions, hasSync: boolean): void {
  const { stored } = options;
  if (stored === undefined && hasSync) {
    const remedy = 'Give the numbers of the partitions on the disk, or false for data in memory.';
    throw optionError('stored', stored, remedy);
  }
  if (stored === undefined || stored === false) {
    const remedy = 'It is for data on a disk. Give stored too, or leave it out.';
    if (options.noteFile) throw optionError('noteFile', options.noteFile, remedy);
    if (options.restartMs) throw optionError('restartMs', options.restartMs, remedy);
    return;
  }
  if (!hasSync) {
    throw optionError('sync', false, 'With stored, give a function that sends the stored data.');
  }
  if (options.noteFile) {
    if (options.saveNote === undefined && options.note === undefined) return;
    throw optionError('noteFile', options.noteFile, 'Give either it, or note and saveNote.');
  }
  if (options.saveNote === undefined) {
    const remedy =
      'With stored, give noteFile, or a function that writes a short text to the same disk. Let stored list empty partitions too, or they wait after a restart of all servers.';
    throw optionError('saveNote', undefined, remedy);
  }
  if (!('note' in options)) {
    const remedy = 'With stored, give the text that saveNote has written: undefined until then.';
    throw optionError('note', undefined, remedy);
  }
}

/** Data on a disk can return. A used disk proves that the cluster is not new, even if it has handed everything over. */
function startEmptyOf(
  stored: OwnSettings['stored'],
  note: Note | undefined,
  storedCount: number | undefined,
): OwnSettings['startEmpty'] {
  if (stored === undefined) return 'always';
  if (note !== undefined) return note.isUsed ? 'never' : 'if-new';
  if (stored.length === 0 && storedCount === undefined) return 'if-new';
  // Only the program knows whether a partition without a file is away, or has never had a record.
  const remedy =
    "This disk has been used, but has no note. Give 'never' if even empty partitions are in stored. Otherwise give 'always' until each server has started once, so that acquire can create the missing ones. Then stop all servers, and drop it.";
  throw optionError('startEmpty', undefined, remedy);
}

function parseStored(option: string, stored: unknown): readonly number[] | undefined {
  if (stored === false) return undefined;
  if (typeof stored !== 'object' || stored === null || !(Symbol.iterator in stored))
    throw optionError(option, stored, 'Give the numbers of the partitions on the disk, as [0, 7].');
  return Array.from(new Set(stored as Iterable<unknown>), (one) => parseIndex(option, one));
}

/** With another `count`, most keys have another partition, so their stored data would never be found. */
function assertCount(count: number, storedCount: number, stored: readonly number[] = []): void {
  const beyond = stored.find((partition) => partition >= count);
  if (beyond === undefined && storedCount === count) return;
  const found =
    storedCount === count ? `has partition ${beyond}` : `was written with count ${storedCount}`;
  const message = `count is ${count}, but the disk ${found}. Keep the earlier count. To change it, copy the data to a new service.`;
  throw new FolkmootError('ERR_OPTION', message, { option: 'count', value: count });
}
