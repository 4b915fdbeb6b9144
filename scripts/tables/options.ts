/** The options of functions, as the comments of their types describe them. */

import { commentsOf, describe } from './comments.ts';
import { code, tableOf } from './markdown.ts';

/** Makes the table of interfaces below `src`, each given by its file and name. */
export function optionsTable(...types: readonly (readonly [path: string, type: string])[]): string {
  const rows = types.flatMap(([path, type]) => {
    const comments = commentsOf(path, `interface ${type}`);
    return [...comments.keys()].map((name) => {
      const { summary, initial, page } = describe(comments, name);
      return [page === undefined ? code(name) : `[${code(name)}](${page})`, initial, summary];
    });
  });
  return tableOf(['option', 'default', 'description'], rows);
}
