/** Formats a metric as a line for statsd and statsite, which share one format. */

export type MetricKind = 'count' | 'sample' | 'gauge';

const types: Readonly<Record<MetricKind, string>> = { count: 'c', sample: 'ms', gauge: 'g' };

/** Returns a line such as `serf-agent.agent.ipc.accept:1.000000|c`. The value is a 32-bit float, as in Go. */
export function metricLine(kind: MetricKind, name: string, value: number): string {
  return `${cleanName(name)}:${Math.fround(value).toFixed(6)}|${types[kind]}\n`;
}

/**
 * Replaces spaces, colons, `|` and control characters in a metric name with `_`. These characters would corrupt the
 * line. The name of an `agent.invoke.…` metric can contain such characters, because it includes the text of a script.
 */
function cleanName(name: string): string {
  // oxlint-disable-next-line no-control-regex -- Control characters are what is looked for.
  return name.replaceAll(/[\u0000-\u0020:|]/g, '_');
}
