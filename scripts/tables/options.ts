/** The options of functions, as the comments of their types describe them. */

import { posix } from 'node:path';
import { commentsOf, describe } from './comments.ts';
import { code, tableOf } from './markdown.ts';

/** Makes the table of interfaces below `src`, each given by its file and name, for a page in docs/reference. */
export function optionsTable(...types: readonly (readonly [path: string, type: string])[]): string {
  const rows = types.flatMap(([path, type]) => {
    const comments = commentsOf(path, type);
    return [...comments.keys()].map((name) => {
      const { summary, initial, page } = describe(comments, name);
      const link = page && `[${code(name)}](${posix.relative('reference', page)})`;
      return [link ?? code(name), initial, summary];
    });
  });
  return tableOf(['option', 'default', 'description'], rows);
}
