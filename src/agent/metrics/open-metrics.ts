/** Creates an agent's metrics. They have the same names as in Serf, and go to statsd or statsite. */

import { errorMessage } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import type { Metrics, MetricsOptions } from '../agent-parts.ts';
import type { MetricAddress, OpenConnection } from './connection.ts';
import { openStatsd, openStatsite } from './connection.ts';
import { InMemory } from './in-memory.ts';
import type { MetricKind } from './metric-line.ts';
import { metricLine } from './metric-line.ts';
import { MetricSink } from './metric-sink.ts';

/** The prefix of every metric name. It is the same as in Serf, so that existing dashboards keep working. */
const prefix = 'serf-agent';

/**
 * Creates the metrics without waiting for connections. Values recorded before a connection is open are lost.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid address.
 */
// oxlint-disable-next-line typescript/require-await -- The contract allows waiting.
export async function openMetrics(options: MetricsOptions): Promise<Metrics> {
  const { statsiteAddr, statsdAddr } = options;
  const sinks: MetricSink[] = [];
  if (statsiteAddr !== undefined) {
    const address = metricAddress('statsite_addr', statsiteAddr);
    sinks.push(sinkTo('statsite', address, openStatsite, options));
  }
  if (statsdAddr !== undefined) {
    const address = metricAddress('statsd_addr', statsdAddr);
    sinks.push(sinkTo('statsd', address, openStatsd, options));
  }
  return new RunningMetrics(options, sinks);
}

class RunningMetrics implements Metrics {
  readonly isSent: boolean;
  readonly #memory: InMemory;
  readonly #sinks: readonly MetricSink[];
  readonly #gaugePrefix: string;

  constructor({ hostName, now }: MetricsOptions, sinks: readonly MetricSink[]) {
    this.#memory = new InMemory(now, (kind, name) => this.#fullName(kind, name));
    this.#sinks = sinks;
    this.isSent = sinks.length > 0;
    // Put the host name into each gauge's name. Otherwise the gauges of several hosts would overwrite each other.
    this.#gaugePrefix = this.isSent ? `${prefix}.${hostName}` : prefix;
  }

  count(name: string, value = 1, times = 1): void {
    this.#add('count', name, value, times);
  }

  sample(name: string, value: number): void {
    this.#add('sample', name, value);
  }

  gauge(name: string, value: number): void {
    this.#add('gauge', name, value);
  }

  dump(): string {
    return this.#memory.dump();
  }

  async close(): Promise<void> {
    await Promise.all(this.#sinks.map((sink) => sink.close()));
  }

  #add(kind: MetricKind, name: string, value: number, times = 1): void {
    if (!Number.isFinite(value)) return;
    this.#memory.add(kind, name, value, times);
    if (!this.isSent) return;
    const line = metricLine(kind, this.#fullName(kind, name), value);
    for (let left = times; left > 0; left -= 1) for (const sink of this.#sinks) sink.push(line);
  }

  #fullName(kind: MetricKind, name: string): string {
    return `${kind === 'gauge' ? this.#gaugePrefix : prefix}.${name}`;
  }
}

function sinkTo(
  name: string,
  address: MetricAddress,
  open: OpenConnection,
  { logger }: MetricsOptions,
): MetricSink {
  const complain = (error: unknown): void => {
    const text = `Error connecting to ${name}! Err: ${errorMessage(error)}. Trying again until it works`;
    logger.error({ component: 'agent' }, text);
  };
  return new MetricSink({ open, address, complain });
}

/** @throws FolkmootError `ERR_OPTION` */
export function metricAddress(option: string, text: string): MetricAddress {
  const { host, port } = parseHostPort(text) ?? {};
  if (host === undefined || port === undefined) {
    const message = `${option} is '${text}'. Write host:port, such as '127.0.0.1:8125'.`;
    throw new FolkmootError('ERR_OPTION', message, { option, value: text });
  }
  return { host: host === '' ? 'localhost' : host, port };
}
