/** The folders of the builds of Folkmoot that are compared. `npm run setup` builds the released one. */

import { fileURLToPath } from 'node:url';

export const builds = {
  released: fileURLToPath(new URL('../../.cache/release', import.meta.url)),
  folkmoot: fileURLToPath(new URL('../..', import.meta.url)),
};

export type Build = keyof typeof builds;
