/** Runs the requested benchmarks and records their results. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { newestPeer } from '../../test/support/machine/peer-records.ts';
import { parseBenchArguments, usage } from './arguments.ts';
import type { BenchArguments } from './arguments.ts';
import { writeDocument } from './document.ts';
import type { Documented } from './document.ts';
import { environmentOf } from './environment.ts';
import { runScenario } from './results.ts';
import { tableOf } from './table.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const documents = join(root, 'docs', 'internals');
const cache = join(root, '.cache', 'bench');

/** Returns the exit code, which is 1 if a benchmark failed. */
export async function main(args: readonly string[]): Promise<number> {
  let plan: BenchArguments | undefined;
  try {
    plan = parseBenchArguments(args);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return 2;
  }
  if (plan === undefined) {
    console.log(usage);
    return 0;
  }
  return run(plan);
}

async function run(plan: BenchArguments): Promise<number> {
  const peer = newestPeer();
  if (peer === undefined) {
    console.error('There is no Go agent to compare with: npm run setup says why.');
    return 1;
  }
  const say = (line: string): void => console.log(`${new Date().toISOString()} ${line}`);
  const environment = environmentOf(peer);
  let hasFailures = false;
  for (const scenario of plan.scenarios) {
    const published = plan.isForPage ? scenario.published : {};
    const result = await runScenario(scenario, { ...plan, ...published, peer, say });
    const documented = { scenario, result, environment };
    // The figures of a quick run are not kept.
    if (!plan.isQuick) keep(documented);
    const table = scenario.table?.(result) ?? tableOf(scenario, result);
    console.log(`\n${scenario.title}\n\n${scenario.about}\n\n${table}\n`);
    // Written after each scenario, so that an interrupted run keeps its results so far.
    if (plan.isForPage) await writeDocument(documents, documented);
    hasFailures ||= result.failures.length > 0;
  }
  return hasFailures ? 1 : 0;
}

function keep(documented: Documented): void {
  mkdirSync(cache, { recursive: true });
  const { scenario, ...rest } = documented;
  writeFileSync(join(cache, `${scenario.name}.json`), `${JSON.stringify(rest, undefined, 2)}\n`);
}
