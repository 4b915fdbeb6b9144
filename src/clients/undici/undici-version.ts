import * as undici from 'undici';

import { FolkmootError } from '../../model/error.ts';

/**
 * A bundled program has no `package.json` of undici, so this function looks for an export of undici 8.
 *
 * @throws FolkmootError `ERR_OPTION` if undici is older, or if Bun has replaced it with its own module.
 */
export function assertUndiciVersion(): void {
  if ('Dispatcher1Wrapper' in undici) return;
  const message =
    'bun' in process.versions
      ? 'folkmoot/undici does not work on Bun, which replaces undici with a module of its own. Use folkmoot/http.'
      : 'folkmoot/undici needs undici 8 or later, but an older version is installed. Run: npm install undici@latest';
  throw new FolkmootError('ERR_OPTION', message, { option: 'undici', value: undefined });
}
