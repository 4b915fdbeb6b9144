/** Runs the shipped alert rules on recorded series, with `promtool test rules`. */

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { peerRecords } from '../../support/machine/peer-records.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { scrapeMs } from './recording.ts';

export const promtool = peerRecords.find(({ id }) => id === 'promtool');
export const packaging = fileURLToPath(new URL('../../../packaging/prometheus/', import.meta.url));
export const rules = join(packaging, 'alerts.yml');
export const asked = new RegExp(
  `^(${readFileSync(rules, 'utf8')
    .match(/\bfolkmoot_\w+/g)
    ?.join('|')})$`,
);

/** Evaluates each expression at the end of the recording, and returns what differs from the expected samples. */
export function judge(
  series: readonly object[],
  minutes: number,
  expected: Record<string, object[]>,
): string {
  // The stress runs import this file too, and their loader has no `using`.
  const folder = temporaryFolder();
  const promql_expr_test = Object.entries(expected).map(([expr, exp_samples]) => {
    return { expr, eval_time: `${Math.floor(minutes) - 1}m`, exp_samples };
  });
  const interval = `${scrapeMs}ms`;
  const tests = [{ interval, input_series: series, promql_expr_test }];
  const file = join(folder.path, 'test.yml');
  // YAML includes JSON.
  writeFileSync(
    file,
    JSON.stringify({ rule_files: [rules], evaluation_interval: interval, tests }),
  );
  // With Go's default, promtool spends much of its time on collecting garbage.
  const env = { ...process.env, GOGC: '800' };
  const run = spawnSync(promtool?.binary ?? '', ['test', 'rules', file], { encoding: 'utf8', env });
  folder[Symbol.dispose]();
  return run.status === 0 ? '' : `${run.status} ${run.stdout}${run.stderr}`;
}
