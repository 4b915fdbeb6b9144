/** The folders of the builds of Folkmoot that are compared. `npm run setup` builds the released one. */

import { fileURLToPath } from 'node:url';

export const builds = {
  released: fileURLToPath(new URL('../../../.cache/released-917c1fb', import.meta.url)),
  ours: fileURLToPath(new URL('../../..', import.meta.url)),
};

export type Build = keyof typeof builds;
