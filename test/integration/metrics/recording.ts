/** Records what Prometheus would scrape from a cluster in the simulator, as input for `promtool test rules`. */

import { metricsText } from 'folkmoot/metrics';
import { createRegistry } from 'folkmoot/registry';
import { startCluster } from 'folkmoot/testing';

import { valuesIn } from '../../support/results/metric-lines.ts';

export const scrapeMs = 30_000;

type Labels = Readonly<Record<string, string>>;

/** The values of each node by series, for each scrape. */
export type Recording = readonly ReadonlyMap<string, ReadonlyMap<string, number>>[];

export type Recorder = Awaited<ReturnType<typeof startRecorder>>;

/**
 * Starts a cluster. Each node offers `web`, which is critical for its first `warmUpMs`, and `n1` also offers `api`.
 * The check of a service fails on the nodes that `ill` names, as `n1 api`.
 */
export async function startRecorder(nodes: number) {
  const ill = new Set<string>();
  const names = Array.from({ length: nodes }, (_, at) => `n${at + 1}`);
  const setting = { warmUpMs: 0, withApi: 'n1' };
  const cluster = await startCluster({ nodes: names }, async (own) => {
    const registry = await createRegistry(own);
    const warmAt = Date.now() + setting.warmUpMs;
    for (const service of own.name === setting.withApi ? ['web', 'api'] : ['web']) {
      const run = () => Date.now() >= warmAt && !ill.has(`${own.name} ${service}`);
      const checks = [{ run, intervalMs: 5_000, rise: 1, fall: 1 }];
      await registry.register({ service, port: 80, checks });
    }
    return registry;
  });
  const scrapes: Map<string, ReadonlyMap<string, number>>[] = [];
  /** Lets time pass. The nodes are scraped one after the other, as Prometheus spreads its targets over the interval. */
  const pass = async (minutes: number, meanwhile?: (slot: number) => unknown): Promise<void> => {
    for (let count = 0; count < (minutes * 60_000) / scrapeMs; count += 1) {
      const scrape = new Map<string, ReadonlyMap<string, number>>();
      const targets = [...names];
      for (const [slot, name] of targets.entries()) {
        await meanwhile?.(slot);
        await cluster.run(Math.floor(scrapeMs / targets.length));
        if (!cluster.isRunning(name)) continue;
        const { text } = await cluster.call(name, (_, own) => metricsText(own));
        scrape.set(name, valuesIn(text));
      }
      scrapes.push(scrape);
    }
  };
  return { cluster, names, ill, setting, pass, recording: scrapes as Recording };
}

/** Repeats the last scrape until the recording lasts `minutes`, which is quicker than simulating a cluster at rest. */
export function prolonged(recording: Recording, minutes: number): Recording {
  const length = (minutes * 60_000) / scrapeMs;
  return Array.from({ length }, (_, at) => recording[Math.min(at, recording.length - 1)]!);
}

/** As in Prometheus, a label of the target wins, and the metric's own label gets the prefix `exported_`. */
export function seriesOf(recording: Recording, target: Labels, metrics: RegExp) {
  const values = new Map<string, number[]>();
  for (const [at, scrape] of recording.entries()) {
    for (const [instance, samples] of scrape) {
      const added = Object.entries({ ...target, instance }).map(([name, to]) => `${name}="${to}"`);
      for (const [series, value] of samples) {
        const [name = '', own = ''] = series.split(/[{}]/);
        if (!metrics.test(name)) continue;
        const kept = own.split(',').filter((label) => label !== '');
        const labels = kept.map((one) =>
          one.replace(/=.*/, '') in target ? `exported_${one}` : one,
        );
        const full = `${name}{${[...labels, ...added].join(',')}}`;
        const list = values.get(full) ?? [];
        list[at] = value;
        values.set(full, list);
      }
    }
  }
  return [...values].map(([series, list]) => ({
    series,
    values: recording.map((_, at) => list[at] ?? (at - 1 in list ? 'stale' : '_')).join(' '),
  }));
}
