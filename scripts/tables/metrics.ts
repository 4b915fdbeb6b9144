/** The metrics of a node. */

import { metrics } from '../../src/diagnostics/metrics/table.ts';
import { code, tableOf } from './markdown.ts';

export function metricsTable(): string {
  const rows = metrics.map(({ name, type, help, labels }) => [
    code(labels.length === 0 ? name : `${name}{${labels.join()}}`),
    type,
    help,
  ]);
  return tableOf(['metric', 'type', ''], rows);
}
