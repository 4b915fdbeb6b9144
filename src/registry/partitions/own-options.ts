/** Validates the options of `own`. */

import { FolkmootError } from '../../model/error.ts';
import { fieldsOf } from '../../model/known-options.ts';
import { optionError } from '../../model/option-error.ts';
import { parseInteger } from '../../model/parse-option.ts';
import { timerMsMax } from '../../model/timer.ts';
import { parseChoice } from '../../node/options/option-values.ts';
import type { OwnOptions } from './api.ts';
import { countMax } from './claim.ts';

export interface OwnSettings {
  readonly id: string | undefined;
  readonly concurrency: number;
  readonly stuckAfterMs: number;
  /** `undefined` if the program does not say what is on its disk. */
  readonly stored: readonly number[] | undefined;
  readonly startEmpty: NonNullable<OwnOptions['startEmpty']>;
}

const concurrencyDefault = 4;
const stuckAfterMsDefault = 60_000;
const functions = ['acquire', 'sync', 'release'] as const;
const known = [
  ...functions,
  'concurrency',
  'id',
  'stored',
  'storedCount',
  'startEmpty',
  'stuckAfterMs',
] as const;
const startEmptyChoices = ['always', 'if-new', 'never'] as const;

export function parseOwnOptions(options: OwnOptions, count: number): OwnSettings {
  const given = fieldsOf('options', options, { known, example: '{ acquire, release }' });
  for (const name of functions) {
    if (typeof given[name] === 'function' || (name === 'sync' && given.sync === undefined))
      continue;
    throw optionError(name, given[name], 'Give a function.');
  }
  const {
    id,
    concurrency = concurrencyDefault,
    stuckAfterMs = stuckAfterMsDefault,
    startEmpty = 'always',
    storedCount = count,
  } = given;
  if (id !== undefined && typeof id !== 'string') {
    throw optionError('id', id, 'Give the id with which the instance is registered.');
  }
  const stored = given.stored === undefined ? undefined : parseStored(given.stored);
  if (stored !== undefined && given.sync === undefined) {
    throw optionError(
      'sync',
      undefined,
      'With stored, give a function that sends the stored data.',
    );
  }
  demandCount(count, parseInteger('storedCount', storedCount, { min: 1, max: countMax }), stored);
  return {
    id,
    concurrency: parseInteger('concurrency', concurrency, { min: 1, max: countMax }),
    stuckAfterMs: parseInteger('stuckAfterMs', stuckAfterMs, { min: 1, max: timerMsMax }),
    stored,
    startEmpty: parseChoice('startEmpty', startEmpty, startEmptyChoices),
  };
}

function parseStored(stored: unknown): readonly number[] {
  if (typeof stored !== 'object' || stored === null || !(Symbol.iterator in stored)) {
    throw optionError(
      'stored',
      stored,
      'Give the numbers of the partitions on the disk, as [0, 7].',
    );
  }
  const rule = { min: 0, max: Number.MAX_SAFE_INTEGER };
  const numbers = Array.from(stored as Iterable<unknown>, (one) =>
    parseInteger('stored', one, rule),
  );
  return [...new Set(numbers)];
}

/** With another `count`, most keys have another partition, so their stored data would never be found. */
function demandCount(count: number, storedCount: number, stored: readonly number[] = []): void {
  const beyond = stored.find((partition) => partition >= count);
  if (beyond === undefined && storedCount === count) return;
  const found =
    storedCount === count ? `has partition ${beyond}` : `was written with count ${storedCount}`;
  const message = `count is ${count}, but the disk ${found}. Keep the earlier count. To change it, copy the data to a new service.`;
  throw new FolkmootError('ERR_OPTION', message, { option: 'count', value: count });
}
