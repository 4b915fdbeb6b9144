import * as undici from 'undici';

import { FolkmootError } from '../../model/error.ts';

/**
 * With undici 6, some requests would hang, and a destroyed dispatcher would end the process. A bundled program has no
 * `package.json` of undici, so this function looks for an export of undici 7.
 *
 * @throws FolkmootError `ERR_OPTION`
 */
export function demandUndiciVersion(): void {
  if ((undici as { readonly cacheStores?: object }).cacheStores !== undefined) return;
  const message =
    'bun' in process.versions
      ? 'folkmoot/undici does not work on Bun, which replaces undici with a module of its own. Use folkmoot/http.'
      : 'folkmoot/undici needs undici 7 or later, but an older version is installed. Run: npm install undici@7';
  throw new FolkmootError('ERR_OPTION', message, { option: 'undici', value: undefined });
}
