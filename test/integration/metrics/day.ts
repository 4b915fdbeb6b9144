/** The ordinary day of a fleet on spot machines, beside a second cluster that takes over the lost addresses. */

import { metricsText } from 'folkmoot/metrics';
import { createRegistry } from 'folkmoot/registry';
import { startCluster } from 'folkmoot/testing';

import { valuesIn } from '../../support/results/metric-lines.ts';
import { asked, judge } from './judge.ts';
import { scrapeMs, seriesOf } from './recording.ts';

/** Twenty deploys a day. */
const deployEveryMinutes = 72;

/** The minutes at which a machine is lost. Every other hour loses several. */
const lossesIn = (hour: number): readonly number[] => (hour % 2 === 0 ? [5] : [5, 7, 9, 11, 13]);

const jobOf = (name: string): string => (name.startsWith('other') ? 'other' : 'shop');

function startClusters() {
  const node = (name: string) => ({
    encryptKey: Buffer.alloc(32, jobOf(name)),
    seeds: [jobOf(name)],
  });
  const nodes = ['shop', 'other', 'web-a', 'web-b', 'web-c', 'other-a'];
  return startCluster({ nodes, node, join: false }, async (own) => {
    const registry = await createRegistry(own);
    if (own.name.includes('-')) await registry.register({ service: 'web', port: 80 });
  });
}

/** Returns the alerts that are critical, or that fire later than 30 minutes after a replacement; `''` if there is none. */
export async function falseAlertsIn(hours: number): Promise<string> {
  const cluster = await startClusters();
  const oldest = (prefix: string): string =>
    [...cluster.apps.keys()].find((name) => name.startsWith(prefix))!;
  const scrapes: Map<string, ReadonlyMap<string, number>>[] = [];
  const mayWarn: number[] = [];
  let lost = { minute: -Infinity, ip: '' };
  for (let minute = 0; minute < hours * 60; minute += scrapeMs / 60_000) {
    const id = scrapes.length;
    if ([40, 41, 42].includes(minute % deployEveryMinutes)) cluster.add(`web-${id}`);
    if ([41, 42, 43].includes(minute % deployEveryMinutes)) await cluster.stop(oldest('web'));
    if (lossesIn(Math.floor(minute / 60)).includes(minute % 60)) {
      lost = { minute, ip: cluster.node(oldest('web')).address.ip };
      cluster.crash(oldest('web'), { host: true });
    }
    if (minute === lost.minute + 1.5) {
      cluster.add(`web-${id}`);
      cluster.add(`other-${id}`, { ip: lost.ip });
      await cluster.stop(oldest('other-'));
    }
    mayWarn.push(Number(minute <= lost.minute + 31.5));
    const scrape = new Map<string, ReadonlyMap<string, number>>();
    const { apps } = cluster;
    for (const name of apps.keys()) {
      await cluster.run(Math.floor(scrapeMs / apps.size));
      scrape.set(name, valuesIn((await cluster.call(name, (_, own) => metricsText(own))).text));
    }
    scrapes.push(scrape);
  }
  const series = ['shop', 'other'].flatMap((job) => {
    const own = scrapes.map((all) => new Map([...all].filter(([name]) => jobOf(name) === job)));
    return seriesOf(own, { job }, asked);
  });
  const ever = (alerts: string): string =>
    `sum by (alertname, job) (count_over_time((${alerts})[${hours}h:30s]))`;
  return judge([...series, { series: 'may_warn', values: mayWarn.join(' ') }], hours * 60, {
    [ever('ALERTS{alertstate="firing",severity="critical"}')]: [],
    [ever('ALERTS{alertstate="firing"} unless on () may_warn == 1')]: [],
  });
}
