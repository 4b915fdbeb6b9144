/** Writes docs/internals/BENCHMARKS.md, with a section for each published scenario. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'prettier';
import type { Result } from './results.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from '../scenarios.ts';
import { pageTableOf } from './table.ts';

export interface Documented {
  readonly scenario: Scenario;
  readonly result: Result;
  readonly environment: string;
}

const introduction = `# Benchmarks

Folkmoot detects a dead process and spreads an event much sooner than HashiCorp Serf. It starts more slowly, needs more memory, and spends more CPU time on joins and on streams of events. [Costs](../operations/COSTS.md) says why.

\`\`\`sh
npm run bench -- --page # measures and rewrites this page, in about an hour
npm run bench -- detection # runs one benchmark in all its sizes, and prints the result
npm run bench -- --help # lists all benchmarks, also those that this page leaves out
\`\`\`

"Go agents" are \`serf agent\` processes, and "Folkmoot" are \`folkmoot agent\` processes. They run on loopback with the same flags, the same client observes them over RPC, and their runs alternate. N is the number of agents, and \`lan\` is their [timing profile](../operations/LIMITS.md#timing). A cell gives the median of all samples, with the lowest and the highest in brackets. Lower is better, except in rows with ↑.`;

const settingHead = 'The benchmarks ran with ';

/** Replaces the section of one scenario, and returns the path of the page. */
export async function writeDocument(folder: string, documented: Documented): Promise<string> {
  const path = join(folder, 'BENCHMARKS.md');
  const before = existsSync(path) ? readFileSync(path, 'utf8') : '';
  // The page keeps the setting of its first run. Delete the page to measure it on another machine.
  // Further sentences in that line stay too, so they can name the machine of older sections.
  const setting =
    before.split('\n').find((line) => line.startsWith(settingHead)) ?? settingOf(documented);
  const kept = before.split(/^(?=## )/m);
  const sections = scenarios.flatMap((scenario) =>
    scenario === documented.scenario
      ? [sectionOf(documented, setting)]
      : kept.filter((text) => text.startsWith(headOf(scenario))),
  );
  const text = [introduction, setting, ...sections].join('\n\n');
  // As `.prettierrc.json` has it for pages: no line is wrapped, no cell is padded.
  const options = { parser: 'markdown', printWidth: 1, proseWrap: 'never' } as const;
  writeFileSync(path, await format(text, options));
  return path;
}

function settingOf({ environment }: Documented): string {
  return `${settingHead}${environment}.`;
}

function sectionOf(documented: Documented, setting: string): string {
  const { scenario, result, environment } = documented;
  const otherwise = differenceOf(environment, setting);
  return [
    `${headOf(scenario)}${scenario.about} (\`${scenario.name}\`, ${result.repeats} run${result.repeats === 1 ? '' : 's'}${otherwise})`,
    scenario.table?.(result) ?? pageTableOf(scenario, result),
    ...result.failures.map((text) => `This run broke off, and is not counted: \`${text}\`.`),
  ].join('\n\n');
}

/** Says how a run differs from the page's setting. If only Folkmoot's version differs, it names only that. */
function differenceOf(environment: string, setting: string): string {
  if (setting.includes(environment)) return '';
  const [version, ...machine] = environment.split(', ');
  return `, with ${setting.includes(`, ${machine.join(', ')}.`) ? version : environment}`;
}

function headOf({ title }: Scenario): string {
  return `## ${title}\n\n`;
}
