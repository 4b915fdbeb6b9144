/** The codes of errors, as the comments at their type describe them. */

import { commentsOf } from './comments.ts';
import { code, tableOf } from './markdown.ts';

export function errorsTable(): string {
  const rows = [...commentsOf('model/error.ts', 'ErrorCode')].map(([name, comment]) => {
    const [when = '', details = ''] = comment.split(/\.? `details`:? /);
    return [code(name), when.replace(/\.$/, ''), details.replace(/\.$/, '')];
  });
  return tableOf(['code', 'meaning', '`details`'], rows);
}
