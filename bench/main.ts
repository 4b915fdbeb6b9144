/** Runs the requested benchmarks and records their results. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { newestPeer } from '../test/support/peer-records.ts';
import { parseBenchArguments, usage } from './arguments.ts';
import type { BenchArguments } from './arguments.ts';
import { writeDocument } from './document.ts';
import type { Documented } from './document.ts';
import { environmentOf } from './environment.ts';
import { runScenario } from './results.ts';
import type { Scenario } from './scenario.ts';
import { tableOf } from './table.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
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
  if (!plan.isFromCache) return run(plan);
  const path = await writeDocument(documents, plan.scenarios.flatMap(kept));
  console.log(`Written: ${path}`);
  return 0;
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
    const result = await runScenario(scenario, { ...plan, peer, say });
    const documented = { scenario, result, environment };
    // The figures of a quick run are not kept.
    if (!plan.isQuick) keep(documented);
    console.log(`\n${scenario.title}\n\n${tableOf(scenario, result)}\n`);
    // Written after each scenario, so that an interrupted run keeps its results so far.
    const isWhole = plan.cases === undefined && plan.kinds === undefined;
    if (plan.isWritten && isWhole) await writeDocument(documents, [documented]);
    hasFailures ||= result.failures.length > 0;
  }
  return hasFailures ? 1 : 0;
}

function keep(documented: Documented): void {
  mkdirSync(cache, { recursive: true });
  const { scenario, ...rest } = documented;
  writeFileSync(fileOf(scenario), `${JSON.stringify(rest, undefined, 2)}\n`);
}

/** The saved result of a scenario, if there is one. */
function kept(scenario: Scenario): readonly Documented[] {
  const file = fileOf(scenario);
  if (!existsSync(file)) return [];
  const rest = JSON.parse(readFileSync(file, 'utf8')) as Omit<Documented, 'scenario'>;
  return [{ scenario, ...rest }];
}

function fileOf({ name }: Scenario): string {
  return join(cache, `${name}.json`);
}
