/** Writes docs/internals/BENCHMARKS.md, with a section for each scenario, and the pictures of docs/internals/benchmarks. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'prettier';
import type { Environment } from './environment.ts';
import { numberText } from './numbers.ts';
import { plotOf } from './plot.ts';
import type { Result } from './results.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { spreadOf } from './statistics.ts';
import { pageTableOf } from './table.ts';

export interface Documented {
  readonly scenario: Scenario;
  readonly result: Result;
  readonly environment: Environment;
}

/** Writes the sections and pictures of what was run; the others stay. */
export async function writeDocument(folder: string, run: readonly Documented[]): Promise<string> {
  const path = join(folder, 'BENCHMARKS.md');
  const before = existsSync(path) ? readFileSync(path, 'utf8') : '';
  const setting =
    before.split('\n').find((line) => line.startsWith(settingHead)) ?? run.map(settingOf)[0] ?? '';
  mkdirSync(join(folder, 'benchmarks'), { recursive: true });
  const sections: string[] = [];
  for (const scenario of scenarios) {
    const documented = run.find((candidate) => candidate.scenario === scenario);
    if (documented === undefined) {
      sections.push(...sectionsOf(before).filter((text) => text.startsWith(headOf(scenario))));
    } else {
      const { result } = documented;
      writeFileSync(join(folder, pictureOf(scenario)), plotOf(scenario, result));
      sections.push(sectionOf(documented, setting));
    }
  }
  const text = [introduction, '', setting, '', ...sections].join('\n');
  // As `.prettierrc.json` has it for pages: no line is wrapped, no cell is padded.
  const options = { parser: 'markdown', printWidth: 1, proseWrap: 'never' } as const;
  writeFileSync(path, await format(text, options));
  return path;
}

const introduction = `# Benchmarks

This page compares Folkmoot with HashiCorp Serf, which is written in Go. If a row has an arrow (↑), a higher figure is better. In all other rows, a lower figure is better.

The Go agents are \`serf agent\` processes, and the Folkmoot agents are \`folkmoot agent\` processes. All agents run on loopback with the same flags, and the same client observes them over RPC. A "mixed" cluster has half Go agents and half Folkmoot agents. The runs alternate between the kinds of cluster (Go, Folkmoot, mixed, Go, …), because the speed of a shared machine changes from minute to minute.

In the tables, N is the number of agents, and \`lan\` and \`local\` are [timing profiles](../operations/LIMITS.md#timing). If a cell holds several figures, the top left cell of the table names them in the same order. Each figure is the median of its samples. The pictures show the range from the lowest sample to the highest sample. If a benchmark includes Go agents, its picture shows each figure divided by the median of the Go agents. The paragraph below each picture says how and when the benchmark was run. That paragraph also gives the load average of the machine, which is read just before each run.

\`\`\`
npm run bench # everything; takes hours
npm run bench -- detection --repeats 5 # one benchmark, whose section it replaces
npm run bench -- --quick # only checks that the benchmarks run; writes nothing here
\`\`\`

When you run a benchmark, it writes all its samples to \`.cache/bench/<benchmark>.json\`.`;

const settingHead = 'Unless a section says otherwise, the benchmarks ran with ';

/** The page keeps the line of its first run; a section says what is otherwise. */
function settingOf({ environment: { machine, versions } }: Documented): string {
  return `${settingHead}${versions.replace(/^Folkmoot [\w.]+, /, '')}, ${machine}.`;
}

function sectionOf(documented: Documented, setting: string): string {
  const { scenario, result, environment } = documented;
  const { loads, failures, repeats, filters = [], startedAt } = result;
  const load = spreadOf(loads);
  const { versions, command } = environment;
  const own = settingOf(documented);
  const otherwise = own === setting ? '' : ` This run used ${own.slice(settingHead.length)}`;
  return [
    headOf(scenario) + scenario.about,
    pageTableOf(scenario, result),
    `![Ranges](${pictureOf(scenario)})`,
    `This was measured on ${startedAt.slice(0, 10)} with a build of ${versions.split(',', 1)[0]}, by \`${[command, scenario.name, ...filters].join(' ')} --repeats ${repeats}\`. The load average was between ${numberText(load.min)} and ${numberText(load.max)}.${otherwise}`,
    ...(failures.length === 0
      ? []
      : [`Broke off, and not counted: ${failures.map((text) => `\`${text}\``).join('; ')}.`]),
    '',
  ].join('\n\n');
}

function headOf({ title }: Scenario): string {
  return `## ${title}\n\n`;
}

function sectionsOf(page: string): readonly string[] {
  return page.split(/^(?=## )/m);
}

function pictureOf({ name }: Scenario): string {
  return `benchmarks/${name}.svg`;
}
