/** Compares a node's resource usage with the baseline for its cluster size (docs/operations/COSTS.md). */

import type { IdleCost } from '../../node/observing/sizing.ts';
import type { Finding } from './examination.ts';

export interface NodeUsage {
  readonly members: number;
  readonly expected: IdleCost;
  readonly uptimeMs: number;
  readonly bytesSent: number;
  /** The memory and CPU usage of the process; `undefined` if the process also runs an application besides the node. */
  readonly process: { readonly memoryMb: number; readonly cpuMs: number } | undefined;
  /** The size of the service catalogue; `undefined` if the node has no registry. */
  readonly catalogue: { readonly bytes: number; readonly bytesMax: number } | undefined;
}

/** Minimum uptime before average resource usage is reported. Until then, start-up costs would distort the averages. */
const settledMs = 10 * 60_000;

/** How full the service catalogue must be to cause a warning, as a fraction of its size limit. */
const fullShare = 0.8;

/** The resources to check. A warning is given if the usage exceeds `factor` times the usage of an idle node. */
const costs = {
  memoryMb: {
    unit: 'MB of memory',
    factor: 3,
    remedy: 'look for large tags and services, and for many clients that wait or read slowly',
  },
  cpuMsPerMinute: {
    unit: 'ms of CPU time a minute',
    factor: 20,
    remedy: 'look for clients that poll, and for checks with short intervals',
  },
  bytesPerSecond: {
    unit: 'bytes sent a second',
    factor: 20,
    remedy:
      'look for members and checks that flap (folkmoot top), and for many events (folkmoot monitor)',
  },
} as const satisfies Record<keyof IdleCost, object>;

const check = 'size';

export function sizeFindings(usage: NodeUsage): readonly Finding[] {
  const { members, expected, catalogue } = usage;
  const findings: Finding[] = [];
  const withinBaseline: string[] = [];
  for (const [name, value] of measuredCosts(usage)) {
    const { unit, factor, remedy } = costs[name];
    const text = `${Math.round(value)} ${unit} (${Math.round(expected[name])} at rest)`;
    if (value <= factor * expected[name]) withinBaseline.push(text);
    else
      findings.push({
        check,
        verdict: 'warn',
        text: `high for ${members} members: ${text}`,
        remedy,
      });
  }
  if (withinBaseline.length > 0)
    findings.push({
      check,
      verdict: 'ok',
      text: `usual for ${members} members: ${withinBaseline.join(', ')}`,
    });
  if (catalogue !== undefined && catalogue.bytes >= fullShare * catalogue.bytesMax) {
    const text = `services take ${catalogue.bytes} of the catalogue's ${catalogue.bytesMax} bytes; what does not fit is left out`;
    findings.push({
      check,
      verdict: 'warn',
      text,
      remedy:
        'register less metadata, or raise catalogueBytesMax (registry_catalogue_bytes_max on an agent) on all nodes',
    });
  }
  return findings;
}

function* measuredCosts({
  uptimeMs,
  bytesSent,
  process,
}: NodeUsage): Generator<[keyof IdleCost, number]> {
  if (process !== undefined) yield ['memoryMb', process.memoryMb];
  if (uptimeMs < settledMs) return;
  if (process !== undefined) yield ['cpuMsPerMinute', (process.cpuMs * 60_000) / uptimeMs];
  yield ['bytesPerSecond', (bytesSent * 1_000) / uptimeMs];
}
