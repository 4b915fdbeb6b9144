/** Writes metrics as text: in Prometheus's format 0.0.4, and in OpenMetrics 1.0.0. */

import { flatSamples } from './flat-samples.ts';
import type { FlatSample } from './flat-samples.ts';
import type { MetricValues } from './metric.ts';

export type TextFormat = 'prometheus' | 'openmetrics';

export const contentTypes: Readonly<Record<TextFormat, string>> = {
  prometheus: 'text/plain; version=0.0.4; charset=utf-8',
  openmetrics: 'application/openmetrics-text; version=1.0.0; charset=utf-8',
};

export function textOf(metrics: readonly MetricValues[], format: TextFormat): string {
  const families = metrics
    .filter(({ samples }) => samples.length > 0)
    .map((metric) => familyText(metric, format));
  return families.join('') + (format === 'openmetrics' ? '# EOF\n' : '');
}

function familyText(metric: MetricValues, format: TextFormat): string {
  const { name, type, help } = metric;
  // OpenMetrics omits a counter's suffix `_total` in the HELP and TYPE lines, but keeps it in the sample lines.
  const family = format === 'openmetrics' ? name.replace(/_total$/, '') : name;
  const lines = flatSamples(metric).map((sample) => lineOf(name, sample, format));
  return `# HELP ${family} ${helpText(help, format)}\n# TYPE ${family} ${type}\n${lines.join('')}`;
}

function lineOf(name: string, { suffix, labels, value }: FlatSample, format: TextFormat): string {
  const pairs = labels.map(([label, of]) => `${label}="${labelText(of, format)}"`).join(',');
  return `${name}${suffix}${pairs === '' ? '' : `{${pairs}}`} ${numberText(value)}\n`;
}

function labelText(value: string | number, format: TextFormat): string {
  if (typeof value === 'string') return escaped(value).replaceAll('"', String.raw`\"`);
  // OpenMetrics requires integer bucket limits to be written with `.0`.
  return format === 'openmetrics' && Number.isInteger(value) ? `${value}.0` : numberText(value);
}

/** Escapes a help text. Quotation marks are escaped only in OpenMetrics. */
function helpText(help: string, format: TextFormat): string {
  return format === 'openmetrics' ? labelText(help, format) : escaped(help);
}

function escaped(text: string): string {
  return text.replaceAll('\\', String.raw`\\`).replaceAll('\n', String.raw`\n`);
}

function numberText(value: number): string {
  if (Number.isFinite(value)) return String(value);
  if (Number.isNaN(value)) return 'NaN';
  return value > 0 ? '+Inf' : '-Inf';
}
