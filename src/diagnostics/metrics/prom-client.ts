/** The metrics of a node for a registry of the package `prom-client`, which is not needed here. */

import { flatSamples } from './flat-samples.ts';
import type { MetricDescription, MetricValues } from './metric.ts';
import type { NodeMetrics } from './node-metrics.ts';
import { metrics } from './table.ts';
import type { Metric } from './table.ts';

/** A `Registry` of prom-client. Its metrics are classes with private members, so their type is left open. */
export interface PromRegistry {
  registerMetric(metric: never): void;
}

/** What a registry of prom-client calls of a metric. */
class Collector {
  /** The registry removes `_total` for OpenMetrics, and expects the new name in the answer. */
  name: string;
  readonly help: string;
  readonly type: MetricDescription['type'];
  /** How prom-client combines the processes of a Node.js cluster. */
  readonly aggregator: 'sum' | 'max';
  readonly #own: string;
  readonly #source: NodeMetrics;

  constructor({ name, help, type, isOfProcess }: Metric, source: NodeMetrics, isShared: boolean) {
    // Each process sees the whole cluster, and those that share a node all report its counters.
    this.aggregator = isOfProcess !== true && (type === 'gauge' || isShared) ? 'max' : 'sum';
    this.name = name;
    this.help = help;
    this.type = type;
    this.#own = name;
    this.#source = source;
  }

  async get(): Promise<object> {
    // The registry asks all metrics at once, and so they share one reading.
    const values = await this.#source.read();
    const own = values.find(({ name }) => name === this.#own);
    const { name, help, type, aggregator } = this;
    return { name, help, type, aggregator, values: own === undefined ? [] : this.#valuesOf(own) };
  }

  /** The registry calls it for tests of its user. These counters are the node's, and only rise. */
  reset(): void {
    // Nothing is kept here.
  }

  #valuesOf(metric: MetricValues): readonly object[] {
    return flatSamples(metric).map(({ suffix, labels, value }) => ({
      labels: Object.fromEntries(
        labels.map(([label, of]) => [label, of === Infinity ? '+Inf' : of]),
      ),
      value,
      ...(suffix !== '' && { metricName: this.name + suffix }),
    }));
  }
}

export function collectInto(register: PromRegistry, source: NodeMetrics, isShared: boolean): void {
  // The registry uses only what a Collector has.
  for (const metric of metrics)
    register.registerMetric(new Collector(metric, source, isShared) as never);
}
