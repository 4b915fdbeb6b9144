/** The metrics of a node as observable instruments of OpenTelemetry. */

import { metrics as api } from '@opentelemetry/api';
import type { BatchObservableCallback, Meter, Observable } from '@opentelemetry/api';

import type { MetricDescription, MetricValues, Sample } from '../metrics/metric.ts';
import { metricsOf } from '../metrics/node-metrics.ts';
import { metrics } from '../metrics/table.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { disposableFunction } from '../../utils/disposable-function.ts';
import type { DisposableFunction } from '../../utils/disposable-function.ts';

/**
 * Exports the metrics of a node through a meter, until you call the returned function. After the node has shut down, one
 * last collection sets its gauges to 0.
 *
 * @param meter Default: a meter from the global provider.
 * @throws FolkmootError `ERR_OPTION` if `node` is not a node.
 * @example
 * ```ts
 * const stopExporting = exportMetrics(node); // Start the OpenTelemetry SDK first.
 * ```
 */
export function exportMetrics(
  node: FolkmootNode,
  meter: Meter = api.getMeter('folkmoot'),
): DisposableFunction {
  const source = metricsOf(node);
  const instruments = metrics.flatMap((metric) => instrumentsOf(metric, meter));
  let previous = new Map<string, MetricValues>();
  const collect: BatchObservableCallback = async (result) => {
    const isLast = node.state === 'shutdown';
    // The SDK never forgets a series, so those of ended instances would use up its limit.
    const values = new Map(
      (await source.read()).map((metric) => [metric.name, { ...metric, ...metric.byService }]),
    );
    for (const { metric, instrument, valueOf } of instruments) {
      const current = values.get(metric) as MetricValues; // `instruments` has only known metrics.
      for (const sample of [...current.samples, ...vanished(previous.get(metric), current)]) {
        const attributes = Object.fromEntries(
          current.labels.map((label, index) => [label, sample.labels[index]]),
        );
        result.observe(instrument, valueOf(sample), { ...attributes, 'folkmoot.node': node.name });
      }
    }
    previous = values;
    if (isLast) stop();
  };
  const observables = instruments.map(({ instrument }) => instrument);
  meter.addBatchObservableCallback(collect, observables);
  const stop = (): void => meter.removeBatchObservableCallback(collect, observables);
  return disposableFunction(stop);
}

/** The SDK repeats the last value of a gauge for ever, so a series that has gone gets a final 0. */
function vanished(previous: MetricValues | undefined, current: MetricValues): readonly Sample[] {
  if (previous?.type !== 'gauge') return [];
  const keys = new Set(current.samples.map(({ labels }) => JSON.stringify(labels)));
  return previous.samples
    .filter(({ labels }) => !keys.has(JSON.stringify(labels)))
    .map(({ labels }) => ({ labels, value: 0 }));
}

interface Instrument {
  /** The metric's name, as it is defined in `metrics/table.ts`. */
  readonly metric: string;
  readonly instrument: Observable;
  readonly valueOf: (sample: Sample) => number;
}

/**
 * Creates the instruments for a metric. OpenTelemetry has no observable histogram, so a histogram becomes two counters:
 * the count and the sum.
 */
function instrumentsOf(metric: MetricDescription, meter: Meter): readonly Instrument[] {
  const { name, type, help: description } = metric;
  const base = baseName(name);
  const unit = unitOf(name);
  if (type === 'histogram') {
    const count = meter.createObservableCounter(`${base}.count`, { description });
    const sum = meter.createObservableCounter(`${base}.sum`, { description, ...unit });
    return [
      { metric: name, instrument: count, valueOf: countOf },
      { metric: name, instrument: sum, valueOf: sumOf },
    ];
  }
  const create = type === 'counter' ? 'createObservableCounter' : 'createObservableGauge';
  const instrument = meter[create](base, { description, ...unit });
  return [{ metric: name, instrument, valueOf: sumOf }];
}

/** Turns `folkmoot_received_bytes_total` into `folkmoot.received`. A Prometheus exporter restores the suffixes. */
function baseName(name: string): string {
  return name
    .replace(/_total$/, '')
    .replace(/_(?:seconds|bytes)$/, '')
    .replace('_', '.');
}

function unitOf(name: string): { readonly unit?: string } {
  const [, word] = /_(?<unit>seconds|bytes)(?:_total)?$/.exec(name) ?? [];
  if (word === undefined) return {};
  return { unit: word === 'seconds' ? 's' : 'By' };
}

function countOf({ value }: Sample): number {
  if (typeof value === 'number') return value;
  return value.counts.reduce((count, inside) => count + inside, 0);
}

function sumOf({ value }: Sample): number {
  return typeof value === 'number' ? value : value.sum;
}
