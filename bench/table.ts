/** A scenario's results as tables in Markdown. */

import { numberText } from './numbers.ts';
import type { Result, Row } from './results.ts';
import type { Figure, Kind, Scenario } from './scenario.ts';
import { median, spreadOf } from './statistics.ts';

export const kindNames: Readonly<Record<Kind, string>> = {
  go: 'Go agents',
  ours: 'Folkmoot',
  mixed: 'mixed',
  embedded: 'embedded',
  plain: 'plain',
  hedged: 'hedged',
  floor: 'floor',
  bare: 'bare Node',
};

/**
 * For the page: medians alone, since its picture has the ranges and the ratios. One case has a
 * column for each kind; of several each has one, with the kinds side by side.
 */
export function pageTableOf(scenario: Scenario, { rows }: Result): string {
  const kinds = kindsOf(scenario, rows);
  const cases = [...new Set(rows.map(({ caseLabel }) => caseLabel))];
  const names = kinds.map((kind) => kindNames[kind]);
  const figures = [...new Set(rows.map(({ figure }) => figure))];
  const lines = figures.map((name) => {
    const figure = scenario.figures[name];
    const cells = cases.map((label) => {
      const row = rows.find(({ caseLabel, figure: of }) => caseLabel === label && of === name);
      return kinds.map((kind) => {
        const samples = row?.samples[kind];
        return samples === undefined ? '–' : valueText(median(samples), figure);
      });
    });
    const [only = []] = cells;
    const shown = cases.length === 1 ? only : cells.map((texts) => texts.join(' / '));
    return [figureText(name, figure), ...shown];
  });
  const [onlyCase = ''] = cases;
  return cases.length === 1
    ? linesOf([onlyCase, ...names], lines)
    : linesOf([names.join(' / '), ...cases], lines);
}

/** For whoever runs it: medians with min–max, and ratios to the Go agent. */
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
export function ratioOf({ samples }: Row, kind: Kind): number | undefined {
  const [ours, go] = [samples[kind], samples.go];
  return ours && go ? median(ours) / median(go) : undefined;
}

export function figureText(name: string, figure: Figure | undefined): string {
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
