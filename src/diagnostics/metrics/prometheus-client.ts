/** Adapts the metrics of a node to a registry of `@prometheus-io/client`, without importing that package. */

import { flatSamples } from './flat-samples.ts';
import type { MetricDescription, MetricValues } from './metric.ts';
import type { NodeMetrics } from './node-metrics.ts';
import { metrics } from './table.ts';
import type { Metric } from './table.ts';

/**
 * The part of the client's `Registry` that Folkmoot uses. The parameter has the type `never`, so that Folkmoot does
 * not have to import the metric types of the client.
 */
export interface PromRegistry {
  registerMetric(metric: never): void;
}

/** Further methods of the client's `Registry`. A user's own {@link PromRegistry} may lack them. */
interface ReplacingRegistry extends PromRegistry {
  getSingleMetric?(name: string): Partial<Collector> | undefined;
  removeSingleMetric?(name: string): void;
}

/** The part of a metric's interface that the client's registry uses. */
class Collector {
  /** The metric's name. It must be writable: in OpenMetrics mode, the client strips `_total` from this field. */
  name: string;
  readonly help: string;
  readonly type: MetricDescription['type'];
  /** How the client combines the values from the processes of a Node.js cluster. */
  readonly aggregator: 'sum' | 'max';
  readonly #own: string;
  readonly #source: NodeMetrics;

  constructor({ name, help, type, isOfProcess }: Metric, source: NodeMetrics, isShared: boolean) {
    // Some values are the same in all processes: gauges about the cluster, and the counters of a shared node. Use `max`
    // for these values, because `sum` would count them once per process.
    this.aggregator = isOfProcess !== true && (type === 'gauge' || isShared) ? 'max' : 'sum';
    this.name = name;
    this.help = help;
    this.type = type;
    this.#own = name;
    this.#source = source;
  }

  get hasNodeEnded(): boolean {
    return this.#source.hasEnded;
  }

  async get(): Promise<object> {
    // The client calls `get` on all metrics at once. All these calls share one read of the node's statistics.
    const values = await this.#source.read();
    const own = values.find(({ name }) => name === this.#own);
    const { name, help, type, aggregator } = this;
    return { name, help, type, aggregator, values: own === undefined ? [] : this.#valuesOf(own) };
  }

  /** Does nothing, so that `register.resetMetrics()` leaves the node's counters unchanged. */
  reset(): void {
    // There is no state to reset.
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

export function collectInto(
  register: ReplacingRegistry,
  source: NodeMetrics,
  isShared: boolean,
): void {
  for (const { name } of metrics) {
    // The client refuses a name twice, and its registry outlives the reloads of a development server.
    if (register.getSingleMetric?.(name)?.hasNodeEnded) register.removeSingleMetric?.(name);
  }
  // The cast is safe, because the client uses only the properties and methods that `Collector` implements.
  for (const metric of metrics)
    register.registerMetric(new Collector(metric, source, isShared) as never);
}
