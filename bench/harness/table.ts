/** A scenario's results as tables in Markdown. */

import { numberText } from './numbers.ts';
import type { Result, Row } from './results.ts';
import type { Figure, Kind, Scenario } from './scenario.ts';
import { median, spreadOf } from './statistics.ts';

export const kindNames: Readonly<Record<Kind, string>> = {
  go: 'Go agents',
  released: 'last release',
  folkmoot: 'Folkmoot',
  mixed: 'mixed',
  embedded: 'embedded',
  floor: 'floor',
  bare: 'bare Node',
};

/** Like {@link tableOf}, but a scenario with one kind and several figures gets a column for each case. */
export function pageTableOf(scenario: Scenario, result: Result): string {
  const { figures: shown = /./ } = scenario.published ?? {};
  const rows = result.rows.filter(({ figure }) => shown.test(figure));
  const [kind, ...others] = kindsOf(scenario, rows);
  const names = [...new Set(rows.map(({ figure }) => figure))];
  if (kind === undefined || others.length > 0 || names.length === 1)
    return tableOf(scenario, { ...result, rows });
  const cases = [...new Set(rows.map(({ caseLabel }) => caseLabel))];
  const lines = names.map((name) => {
    const figure = scenario.figures[name];
    const cells = cases.map((label) => {
      const row = rows.find(({ caseLabel, figure: of }) => caseLabel === label && of === name);
      return cellOf(row?.samples[kind], figure);
    });
    return [figureText(name, figure), ...cells];
  });
  return linesOf(['figure', ...cases], lines);
}

/** Medians with their ranges, and ratios to the Go agent. */
export function tableOf(scenario: Scenario, { rows }: Result): string {
  const kinds = kindsOf(scenario, rows);
  const compared = kinds.includes('go') ? kinds.filter((kind) => kind !== 'go') : [];
  const head = [
    'case',
    'figure',
    ...kinds.map((kind) => kindNames[kind]),
    ...compared.map((kind) => `${kindNames[kind]} ÷ Go`),
  ];
  const lines = rows.map((row) => {
    const figure = scenario.figures[row.figure];
    return [
      row.caseLabel,
      figureText(row.figure, figure),
      ...kinds.map((kind) => cellOf(row.samples[kind], figure)),
      ...compared.map((kind) => ratioText(row, kind)),
    ];
  });
  return linesOf(head, lines, 2);
}

function kindsOf({ kinds }: Scenario, rows: readonly Row[]): readonly Kind[] {
  return kinds.filter((kind) => rows.some(({ samples }) => samples[kind]));
}

function linesOf(
  head: readonly string[],
  lines: readonly (readonly string[])[],
  texts = 1,
): string {
  const rule = head.map((_, index) => (index < texts ? '---' : '--:'));
  return [head, rule, ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** The ratio of medians; `undefined` without both. */
function ratioOf({ samples }: Row, kind: Kind): number | undefined {
  const [folkmoot, go] = [samples[kind], samples.go];
  return folkmoot && go ? median(folkmoot) / median(go) : undefined;
}

function figureText(name: string, figure: Figure | undefined): string {
  const unit = figure === undefined || figure.unit === '' ? '' : `, ${figure.unit}`;
  return `${name}${unit}${figure?.better === 'higher' ? ' ↑' : ''}`;
}

function ratioText(row: Row, kind: Kind): string {
  const ratio = ratioOf(row, kind);
  return ratio === undefined || !Number.isFinite(ratio) ? '' : `**${numberText(ratio)}**`;
}

function cellOf(samples: readonly number[] | undefined, figure: Figure | undefined): string {
  if (samples === undefined) return '';
  const { median: middle, min, max, count } = spreadOf(samples);
  const text = (value: number): string => valueText(value, figure);
  return count === 1 || min === max ? text(middle) : `${text(middle)} (${text(min)}–${text(max)})`;
}

function valueText(value: number, figure: Figure | undefined): string {
  const ceiling = figure?.ceiling ?? Number.POSITIVE_INFINITY;
  return value >= ceiling ? `≥ ${numberText(ceiling)}` : numberText(value);
}
