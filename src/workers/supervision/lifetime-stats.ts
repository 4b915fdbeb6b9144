/**
 * Keeps statistics across engine restarts. Each new engine counts from zero, so this module adds the totals of the
 * earlier engines. As a result, counters never decrease.
 */

import type { CatalogueStats } from '../../catalogue/view.ts';
import { sumOfHistograms } from '../../utils/histogram.ts';
import type { HistogramCounts } from '../../utils/histogram.ts';
import type { Samples } from '../../utils/samples.ts';
import type { RuntimeMeasures } from '../driver-tally.ts';
import type { DriverStats } from '../runtime.ts';

/** The statistics that are counters. All other statistics are gauges, such as queue lengths. */
const counters = [
  'packetsReceived',
  'packetsSent',
  'bytesReceived',
  'bytesSent',
  'sendErrors',
  'acceptErrors',
  'streamsServed',
  'streamsDialled',
  'probes',
  'probesFailed',
  'refutations',
  'coordinateResets',
  'coordinatesRejected',
] as const satisfies readonly (keyof DriverStats)[];

const catalogueCounters = [
  'packetsSent',
  'packetBytesSent',
  'pulls',
  'digests',
  'epochRaises',
  'gaps',
  'refused',
] as const satisfies readonly (keyof CatalogueStats)[];

export class LifetimeStats {
  /** The engine instance that `#latest` came from. */
  #instance: object | undefined;
  #latest: DriverStats | undefined;
  /** The summed counters of earlier engines. The values come from each engine's last `stats` reply. */
  #earlier: DriverStats | undefined;

  /** Adds the totals of earlier engines to the statistics of the engine `instance`. */
  of(instance: object, stats: DriverStats): DriverStats {
    if (instance !== this.#instance) {
      this.#earlier = this.#latest;
      this.#instance = instance;
    }
    this.#latest = this.#earlier === undefined ? stats : total(this.#earlier, stats);
    return this.#latest;
  }
}

function total(earlier: DriverStats, now: DriverStats): DriverStats {
  const { catalogue } = now;
  return {
    ...now,
    ...sums(counters, earlier, now),
    pausedMsMax: Math.max(earlier.pausedMsMax, now.pausedMsMax),
    drops: sumsOfAll(earlier.drops, now.drops),
    wireDrops: sumsOfAll(earlier.wireDrops, now.wireDrops),
    streamDrops: sumsOfAll(earlier.streamDrops ?? {}, now.streamDrops ?? {}),
    measures: measuresOf(earlier.measures, now.measures),
    ...(catalogue !== undefined && {
      catalogue: { ...catalogue, ...sums(catalogueCounters, earlier.catalogue, catalogue) },
    }),
  };
}

function sums<Key extends string>(
  keys: readonly Key[],
  earlier: Readonly<Record<Key, number>> | undefined,
  now: Readonly<Record<Key, number>>,
): Record<Key, number> {
  const entries = keys.map((key) => [key, (earlier?.[key] ?? 0) + now[key]]);
  return Object.fromEntries(entries) as Record<Key, number>;
}

type Counts = Readonly<Record<string, number | undefined>>;

/** Adds two sets of counters, name by name. A missing counter counts as zero. */
function sumsOfAll(earlier: Counts, now: Counts): Record<string, number> {
  const names = new Set([...Object.keys(earlier), ...Object.keys(now)]);
  return Object.fromEntries(
    [...names].map((name) => [name, (earlier[name] ?? 0) + (now[name] ?? 0)]),
  );
}

type Measure = number | Samples | HistogramCounts;

function measuresOf(earlier: RuntimeMeasures, now: RuntimeMeasures): RuntimeMeasures {
  const before = new Map<string, Measure>(Object.entries(earlier));
  const entries = Object.entries(now).map(([name, measure]: [string, Measure]) => [
    name,
    sumOf(before.get(name), measure),
  ]);
  return Object.fromEntries(entries) as RuntimeMeasures;
}

function sumOf(earlier: Measure | undefined, now: Measure): Measure {
  if (typeof now === 'number') return typeof earlier === 'number' ? earlier + now : now;
  if (typeof earlier !== 'object') return now;
  if ('limits' in now) return 'limits' in earlier ? sumOfHistograms(earlier, now) : now;
  return 'latest' in earlier ? { ...now, count: earlier.count + now.count } : now;
}
