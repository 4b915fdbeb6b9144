/** The fields of a service's record, as they travel. */

import { commentsOf } from './comments.ts';
import { code, tableOf } from './markdown.ts';

export function serviceRecordTable(): string {
  const fields = [...commentsOf('wire/service-record.ts', 'record')];
  const rows = fields.map(([name, what], item) => [item, code(name), what.replace(/\.$/, '')]);
  return tableOf(['index', 'field', 'encoding'], rows);
}
