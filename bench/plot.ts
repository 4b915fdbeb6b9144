/** A scenario's results as a picture: for each row the range and the median of each kind, on a log scale. */

import { numberText } from './numbers.ts';
import type { Result, Row } from './results.ts';
import type { Kind, Scenario } from './scenario.ts';
import { spreadOf } from './statistics.ts';
import { figureText, kindNames } from './table.ts';

const colours: Readonly<Record<Kind, string>> = {
  go: '#6b7280',
  ours: '#2563eb',
  mixed: '#9333ea',
  embedded: '#0d9488',
  plain: '#6b7280',
  floor: '#be185d',
  hedged: '#0d9488',
  bare: '#78716c',
};

const labelWidth = 330;
const plotWidth = 440;
const width = labelWidth + plotWidth + 30;
const top = 46;
const laneHeight = 12;
const rowGap = 12;

interface Axis {
  /** Powers of ten between which everything lies. */
  readonly from: number;
  readonly to: number;
  /** Whether values are ratios to the median of the Go agents. */
  readonly isRelative: boolean;
}

export function plotOf(scenario: Scenario, { rows }: Result): string {
  const kinds = scenario.kinds.filter((kind) => rows.some(({ samples }) => samples[kind]));
  const isRelative = kinds.includes('go');
  const shown = rows.filter(
    ({ samples }) => !isRelative || (samples.go && referenceOf(samples) > 0),
  );
  const axis = axisOf(shown, isRelative);
  const rowHeight = laneHeight * kinds.length + rowGap;
  const height = top + shown.length * rowHeight + 24;
  const parts = [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" font-family="system-ui, sans-serif" font-size="11">`,
    `<rect width="${width}" height="${height}" fill="#ffffff"/>`,
    legend(kinds, isRelative),
    grid(axis, height - 24),
    ...shown.map((row, index) =>
      drawRow(scenario, row, { kinds, axis, y: top + index * rowHeight }),
    ),
    '</svg>',
  ];
  return `${parts.join('\n')}\n`;
}

function referenceOf(samples: Row['samples']): number {
  return samples.go ? spreadOf(samples.go).median : 1;
}

function axisOf(rows: readonly Row[], isRelative: boolean): Axis {
  const values = rows.flatMap(({ samples }) => {
    const reference = isRelative ? referenceOf(samples) : 1;
    return Object.values(samples).flatMap((all) => all.map((value) => value / reference));
  });
  const logs = values.filter((value) => value > 0).map(Math.log10);
  const from = Math.floor(Math.min(0, ...logs));
  return { from, to: Math.max(Math.ceil(Math.max(0, ...logs)), from + 1), isRelative };
}

function xOf(value: number, { from, to }: Axis): number {
  const share = (Math.log10(Math.max(value, 10 ** from)) - from) / (to - from);
  return labelWidth + share * plotWidth;
}

function legend(kinds: readonly Kind[], isRelative: boolean): string {
  const keys = kinds.map((kind, index) => {
    const x = labelWidth + index * 90;
    return `<circle cx="${x}" cy="12" r="4" fill="${colours[kind]}"/><text x="${x + 8}" y="16">${kindNames[kind]}</text>`;
  });
  const what = isRelative ? 'ratio to Go’s median' : 'value';
  return `${keys.join('')}<text x="4" y="16" fill="#374151">${what}; dot: median, line: range</text>`;
}

function grid(axis: Axis, bottom: number): string {
  const lines: string[] = [];
  for (let power = axis.from; power <= axis.to; power++) {
    const value = 10 ** power;
    const x = xOf(value, axis).toFixed(1);
    const isOne = axis.isRelative && power === 0;
    lines.push(
      `<line x1="${x}" x2="${x}" y1="36" y2="${bottom}" stroke="${isOne ? '#374151' : '#e5e7eb'}"/>`,
      `<text x="${x}" y="32" text-anchor="middle" fill="#374151">${numberText(value)}${axis.isRelative ? '×' : ''}</text>`,
    );
  }
  return lines.join('');
}

interface Place {
  readonly kinds: readonly Kind[];
  readonly axis: Axis;
  readonly y: number;
}

function drawRow(scenario: Scenario, row: Row, { kinds, axis, y }: Place): string {
  const label = `${row.caseLabel}: ${figureText(row.figure, scenario.figures[row.figure])}`;
  const reference = axis.isRelative ? referenceOf(row.samples) : 1;
  const marks = kinds.map((kind, lane) => {
    const samples = row.samples[kind];
    if (samples === undefined) return '';
    const { median, min, max } = spreadOf(samples);
    const [x, x1, x2] = [median, min, max].map((value) => xOf(value / reference, axis).toFixed(1));
    const cy = y + lane * laneHeight + laneHeight / 2;
    const colour = colours[kind];
    return `<line x1="${x1}" x2="${x2}" y1="${cy}" y2="${cy}" stroke="${colour}" stroke-width="2"/><circle cx="${x}" cy="${cy}" r="3.5" fill="${colour}"/>`;
  });
  const middle = y + (laneHeight * kinds.length) / 2 + 4;
  return `<text x="4" y="${middle}">${escaped(label)}</text>${marks.join('')}`;
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('`', '');
}
