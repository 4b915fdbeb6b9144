/** The reasons for which input is refused, and the counters of `stats()` that have them. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { commentsOf } from './comments.ts';
import { code, tableOf } from './markdown.ts';
import { root } from './root.ts';

/** Where each counter rises: the folder below `src`, and the call that names the reason. */
const calls = {
  wireDrops: [
    ['workers', 'countDrop\\('],
    ['wire', 'new WireError\\(\\s*'],
  ],
  drops: [['core', '\\bdrop\\(\\s*']],
} as const;

export function dropReasonsTable(): string {
  const rows = [...commentsOf('core/codec.ts', 'DropReason')].map(([reason, comment]) => {
    const counters = Object.entries(calls)
      .filter(([, places]) => places.some(([folder, call]) => isNamed(reason, folder, call)))
      .map(([counter]) => code(counter));
    return [code(reason), counters.join(', '), comment.replace(/\.$/, '')];
  });
  return tableOf(['reason', 'counted in', 'what was refused'], rows);
}

function isNamed(reason: string, folder: string, call: string): boolean {
  return sourceOf(folder).some((text) => new RegExp(`${call}'${reason}'`).test(text));
}

function sourceOf(folder: string): readonly string[] {
  return globSync('**/*.ts', { cwd: join(root, 'src', folder) }).map((path) =>
    readFileSync(join(root, 'src', folder, path), 'utf8'),
  );
}
