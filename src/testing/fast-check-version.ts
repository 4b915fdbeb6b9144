import * as fc from 'fast-check';

import { FolkmootError } from '../model/error.ts';

/** @throws FolkmootError `ERR_OPTION` if fast-check lacks `noShrink`, which came with version 3.20. */
export function demandFastCheckVersion(): void {
  if ((fc as Partial<typeof fc>).noShrink !== undefined) return;
  const message =
    'folkmoot/testing/fast-check needs fast-check 3.20 or later, but an older version is installed. Run: npm install --save-dev fast-check@4';
  throw new FolkmootError('ERR_OPTION', message, { option: 'fast-check', value: undefined });
}
