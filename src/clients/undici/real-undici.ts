import * as undici from 'undici';

import { FolkmootError } from '../../model/error.ts';

/** @throws FolkmootError `ERR_OPTION` if Bun has replaced undici with its own module. */
export function demandRealUndici(): void {
  const { cacheStores } = undici as { readonly cacheStores?: object };
  if (!('bun' in process.versions) || cacheStores !== undefined) return;
  const message =
    'folkmoot/undici does not work on Bun, which replaces undici with a module of its own. Use folkmoot/http.';
  throw new FolkmootError('ERR_OPTION', message, { option: 'undici', value: undefined });
}
