import { experimental } from '@grpc/grpc-js';

import { FolkmootError } from '../../model/error.ts';

/**
 * grpc-js 1.14 changed the interface of resolvers. An older one would throw in a callback, where no program can catch
 * the error. A bundled program has no `package.json` of grpc-js, so this function looks for an export of 1.14.
 *
 * @throws FolkmootError `ERR_OPTION`
 */
export function assertGrpcVersion(): void {
  if ('statusOrFromValue' in experimental) return;
  const message =
    'folkmoot/grpc needs @grpc/grpc-js 1.14 or later, but an older version is installed. Run: npm install @grpc/grpc-js@latest';
  throw new FolkmootError('ERR_OPTION', message, { option: '@grpc/grpc-js', value: undefined });
}
