/** The folders of the builds of Folkmoot that are compared. `npm run setup` builds the released one. */

import { fileURLToPath } from 'node:url';

export const builds = {
  released: fileURLToPath(new URL('../../../.cache/0.2.0', import.meta.url)),
  folkmoot: fileURLToPath(new URL('../../..', import.meta.url)),
};

export type Build = keyof typeof builds;
