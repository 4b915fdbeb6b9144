/** Each shipped alert, judged by `promtool` on what nodes have reported in a scenario, beside a second, healthy cluster. */
// @module-tag long
// @module-tag cpu

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { metricsText } from 'folkmoot/metrics';
import { beforeAll, describe, expect, it } from 'vitest';

import { valuesIn } from '../../support/results/metric-lines.ts';
import { at as addressOf, embed } from '../../support/nodes/embedded.ts';
import { nightUnless } from '../../support/runner/night.ts';
import { falseAlertsIn } from './day.ts';
import { asked, judge, packaging, promtool, rules } from './judge.ts';
import { prolonged, scrapeMs, seriesOf, startRecorder } from './recording.ts';
import type { Recorder, Recording } from './recording.ts';

/** The labels that the Prometheus Operator gives a target. */
const operator = { job: 'shop', namespace: 'shop', service: 'folkmoot-agent' };

interface Scenario {
  /** These alerts fire, and no others except `mayFire`, which depend on the moments of the scrapes. */
  readonly fires: readonly string[];
  readonly mayFire?: readonly string[];
  /** The alerts that still fire at the end, because their cause has not ended. */
  readonly stays?: readonly string[];
  readonly nodes?: number;
  /** CI plays one ordinary deploy, and one scenario for each alert. The others run at night. */
  readonly isInCi?: true;
  play(this: void, recorder: Recorder): Promise<void>;
}

interface Trouble {
  begin(recorder: Recorder): unknown;
  /** Called before each node is scraped, while the trouble lasts. */
  goOn?(recorder: Recorder): unknown;
  end?(recorder: Recorder): unknown;
}

/** For 18 minutes, each trouble lasts `minutes` of each `everyMinutes`. */
function spells(
  ...all: readonly (readonly [Trouble, minutes: number, everyMinutes: number])[]
): Scenario['play'] {
  return async (recorder) => {
    for (let at = 0; at < 18; at += 0.5) {
      for (const [trouble, minutes, everyMinutes] of all) {
        if (at % everyMinutes === 0) await trouble.begin(recorder);
        if (at % everyMinutes === minutes) await trouble.end?.(recorder);
      }
      const lasting = all.filter(([, minutes, everyMinutes]) => at % everyMinutes < minutes);
      await recorder.pass(0.5, async () => {
        for (const [trouble] of lasting) await trouble.goOn?.(recorder);
      });
    }
  };
}

const failingApi: Trouble = {
  begin: ({ ill }) => ill.add('n1 api'),
  end: ({ ill }) => ill.clear(),
};
const crash: Trouble = {
  begin: ({ cluster }) => cluster.crash('n2'),
  end: ({ cluster }) => cluster.restart('n2'),
};
const deadThread: Trouble = { begin: ({ cluster }) => cluster.crash('n3', { thread: true }) };
const partition: Trouble = {
  begin: ({ cluster }) => cluster.faults.isolate(['n5']),
  end: ({ cluster }) => cluster.faults.heal(),
};
const evenCut: Trouble = {
  ...partition,
  begin: ({ cluster }) => cluster.faults.isolate(['n3', 'n4']),
};
const stalls: Trouble = {
  begin: () => undefined,
  goOn: ({ cluster }) => cluster.faults.pause('n2', 5_000),
};
const blocks = (ms: number, times = 1): Trouble => ({
  begin: async ({ cluster }) => {
    for (let count = 0; count < times; count += 1) {
      cluster.faults.pause('n4', ms);
      await cluster.run(ms + 100);
    }
  },
});

/** Replaces one node after the other, and then all of them again. At all times, one instance is warming up. */
function deploying(replace: (recorder: Recorder, name: string) => string): Scenario['play'] {
  return async (recorder) => {
    const { cluster, names, setting, pass } = recorder;
    setting.warmUpMs = 90_000;
    for (let count = 0; count < 12; count += 1) {
      const name = names.splice(1, 1).join();
      await cluster.call(name, (registry) => registry.drain());
      await pass(0.5, (slot) => slot === 2 && cluster.stop(name));
      await pass(1, (slot) => {
        if (slot === 1 && names.length < 5) names.push(replace(recorder, name));
      });
    }
  };
}

const split = {
  fires: ['NodesDisagree', 'MembersFailed', 'NodeUnhealthy', 'ServiceInstanceCritical'],
  mayFire: ['RegistryFrozen', 'ProbesFail', 'ServiceDown'],
};
const stalled = {
  fires: ['ProbesFail', 'RegistryFrozen', 'EventLoopBlocked'],
  mayFire: ['NodeUnhealthy'],
};

const scenarios: Readonly<Record<string, Scenario>> = {
  'a rolling deploy that keeps the names': {
    isInCi: true,
    fires: [],
    play: deploying(({ cluster }, name) => (cluster.restart(name), name)),
  },
  'a rolling deploy with new names': { fires: [], play: deploying(({ cluster }) => cluster.add()) },
  'a rolling restart without leaves, as by the shipped unit': {
    fires: [],
    // In a large fleet, each agent is away for a moment, and some scrapes hit such a moment.
    mayFire: ['ServiceInstanceCritical'],
    nodes: 6,
    play: async ({ cluster, names, pass }) => {
      for (const name of names.slice(1)) {
        cluster.crash(name);
        await pass(0.5);
        cluster.restart(name);
        await pass(0.5);
      }
    },
  },
  'the last instance stops gracefully': {
    isInCi: true,
    fires: ['ServiceDown'],
    stays: ['ServiceDown'],
    play: ({ cluster }) => cluster.stop('n1'),
  },
  'trouble on single nodes, long and rare': {
    isInCi: true,
    fires: ['ServiceDown', 'ServiceInstanceCritical', 'EngineRestarted', 'EventLoopBlocked'],
    play: spells([failingApi, 17, 18], [deadThread, 0, 18], [blocks(6_000), 0, 18]),
  },
  'trouble on single nodes, short and frequent': {
    fires: ['ServiceDown', 'ServiceInstanceCritical', 'EngineRestarted', 'EventLoopBlocked'],
    play: spells([failingApi, 0.5, 2], [deadThread, 0, 3], [blocks(1_000), 0, 1]),
  },
  'many brief blocks add up': {
    fires: ['EventLoopBlocked'],
    play: spells([blocks(400, 25), 0, 0.5]),
  },
  'a member is dead for long': {
    fires: ['MembersFailed', 'ServiceInstanceCritical'],
    play: spells([crash, 17, 18]),
  },
  'a lost machine is not replaced': {
    fires: ['MembersFailed', 'ServiceInstanceCritical'],
    stays: ['MembersFailed', 'ServiceInstanceCritical'],
    play: spells([{ begin: ({ cluster }) => cluster.crash('n2', { host: true }) }, 17, 18]),
  },
  'a lost machine is replaced late': {
    fires: ['MembersFailed', 'ServiceInstanceCritical'],
    play: spells([{ ...crash, end: ({ cluster, names }) => names.push(cluster.add()) }, 17, 18]),
  },
  'a member crashes often': {
    fires: ['MembersFailed', 'ServiceInstanceCritical'],
    play: spells([crash, 1, 3]),
  },
  'a member crashes often, and is back before the next scrape': {
    fires: ['MembersFailed'],
    play: spells([
      {
        begin: async ({ cluster }) => {
          cluster.crash('n2');
          await cluster.run(3_000);
          cluster.restart('n2');
          await cluster.run(3_000);
        },
      },
      0,
      2,
    ]),
  },
  'a member crashes often, and returns under new names': {
    fires: ['MembersFailed'],
    mayFire: ['ServiceInstanceCritical'],
    play: async ({ cluster, names, pass }) => {
      for (let count = 0; count < 9; count += 1) {
        cluster.crash(names.pop() ?? '');
        names.push(cluster.add());
        await pass(1);
      }
      // Their instances count until they are long gone.
      await pass(10);
    },
  },
  'a long partition': { isInCi: true, ...split, play: spells([partition, 17, 18]) },
  'a cut into equal halves': {
    fires: ['NodesDisagree', 'MembersFailed', 'ServiceInstanceCritical'],
    mayFire: ['NodeUnhealthy', 'ProbesFail'],
    nodes: 4,
    play: spells([evenCut, 17, 18]),
  },
  'frequent partitions': { ...split, play: spells([partition, 1.5, 3]) },
  'a member stalls for long': { isInCi: true, ...stalled, play: spells([stalls, 17, 18]) },
  'a member stalls often': { ...stalled, play: spells([stalls, 1.5, 2]) },
};

async function record(play: Scenario['play'], nodes = 5): Promise<Recording> {
  const recorder = await startRecorder(nodes);
  await recorder.pass(1);
  await play(recorder);
  await recorder.pass(2);
  // The last scrape is repeated, so it must have no value that ends by itself.
  const isFlapping = () =>
    [...(recorder.recording.at(-1)?.values() ?? [])].some((values) =>
      values.get('folkmoot_members_flapping'),
    );
  for (let minutes = 0; minutes < 15 && isFlapping(); minutes += 1) await recorder.pass(1);
  return prolonged(recorder.recording, 40);
}

it('each alert is tested by a scenario in CI', () => {
  const names = [...readFileSync(rules, 'utf8').matchAll(/alert: Folkmoot(\w+)/g)].map(
    ([, name]) => name,
  );
  const tried = new Set([
    'WrongKey',
    'ReloadFailed',
    ...Object.values(scenarios).flatMap(({ fires, isInCi }) => (isInCi ? fires : [])),
  ]);
  expect(names.filter((name = '') => !tried.has(name))).toEqual([]);
});

describe.skipIf(promtool?.status !== 'ready')(`the alerts ${promtool?.reason ?? ''}`, () => {
  let healthy: Recording;

  beforeAll(async () => {
    const recorder = await startRecorder(2);
    await recorder.pass(2);
    healthy = prolonged(recorder.recording, 40);
  });

  for (const [title, scenario] of Object.entries(scenarios)) {
    const options = nightUnless(scenario.isInCi ?? false);
    it(`fire during the fault, and end with it: ${title}`, options, async () => {
      const recording = await record(scenario.play, scenario.nodes);
      const series = [
        ...seriesOf(recording, { job: 'plain' }, asked),
        ...seriesOf(recording, operator, asked),
        ...seriesOf(healthy, { job: 'healthy' }, asked),
      ];
      const samples = (names: readonly string[] = []) =>
        names.flatMap((name) =>
          ['plain', 'shop'].map((job) => ({
            labels: `{alertname="Folkmoot${name}",job="${job}"}`,
            value: 1,
          })),
        );
      const firing = 'ALERTS{alertstate="firing"}';
      const certain = `ALERTS{alertstate="firing",alertname!~"Folkmoot(${scenario.mayFire?.join('|') ?? ''})"}`;
      const differences = judge(series, (recording.length * scrapeMs) / 60_000, {
        [`group by (alertname, job) (count_over_time(${certain}[2h]))`]: samples(scenario.fires),
        [`group by (alertname, job) (${firing})`]: samples(scenario.stays),
      });
      expect(differences).toBe('');
    });
  }

  it('stay for a service that lacks an instance, though the cluster has grown and scrapes were missed', () => {
    // A machine dies at minute 15, and nothing is scraped from minute 30 to 38.
    const series = Object.entries({
      'folkmoot_members{status="alive"}': [9, 11, 11],
      'folkmoot_service_instances{service="db",status="passing"}': [3, 2, 2],
      'folkmoot_service_instances{service="db",status="critical"}': [0, 1, 1],
      'folkmoot_service_instances_long_gone{service="db"}': [0, 0, 1],
    }).map(([name, [before, recent, late]]) => ({
      series: name,
      values: `${before}+0x29 ${recent}+0x19 ${late}+0x9 stale _x15 ${late}+0x44`,
    }));
    const firing = [{ labels: '{alertname="FolkmootServiceInstanceCritical"}', value: 1 }];
    expect(
      judge(series, 60, { 'group by (alertname) (ALERTS{alertstate="firing"})': firing }),
    ).toBe('');
  });

  it.each([
    { scenario: 'processes share a node', names: 'aabb', alive: [2, 2, 2, 2], isCut: false },
    { scenario: 'nodes have ended', names: 'abcd', alive: [2, 2], isCut: false },
    {
      scenario: 'a node runs on after its leave',
      names: 'abcd',
      alive: [3, 3, 3, 3],
      isCut: false,
    },
    { scenario: 'two halves are apart', names: 'abcd', alive: [2, 2, 2, 2], isCut: true },
  ])('count the running nodes where $scenario', ({ names, alive, isCut }) => {
    // The second job's targets have their own label `node`, which names their machine.
    const series = names.split('').flatMap((name, at) =>
      [
        ['job="plain"', `node="${name}"`],
        ['job="labelled",node="machine"', `exported_node="${name}"`],
      ].flatMap(([job, node]) => {
        const target = `${job},instance="${at}"`;
        const info = { series: `folkmoot_node_info{${target},${node}}`, values: '1+0x39' };
        const members = `folkmoot_members{${target},status="alive"}`;
        return at in alive ? [info, { series: members, values: `${alive[at]}+0x39` }] : [info];
      }),
    );
    const firing = isCut ? [{ labels: '{alertname="FolkmootNodesDisagree"}', value: 2 }] : [];
    expect(judge(series, 15, { 'count by (alertname) (ALERTS)': firing })).toBe('');
  });

  it(
    'end after deploys and replaced machines, also in the cluster next door',
    { tags: 'night' },
    async () => {
      expect(await falseAlertsIn(2)).toBe('');
    },
  );

  it.each([1, 10])('name a wrong key that is tried every %i minutes', async (everyMinutes) => {
    await using node = await embed('n1', { encryptKey: Buffer.alloc(32, 1) });
    await using stranger = await embed('stranger', { encryptKey: Buffer.alloc(32, 2) });
    const recording: Recording[number][] = [];
    for (let minute = 0; minute < 40; minute += everyMinutes) {
      await expect(stranger.join([addressOf(node)])).rejects.toThrow('different keys');
      const scrape = new Map([['n1', valuesIn((await metricsText(node)).text)]]);
      recording.push(...prolonged([scrape], everyMinutes));
    }
    const series = seriesOf(recording, operator, /dropped|wrong_key/);
    const differences = judge(series, 40, {
      'group by (alertname) (ALERTS{alertstate="firing"})': [
        { labels: '{alertname="FolkmootWrongKey"}', value: 1 },
      ],
    });
    expect(differences).toBe('');
  });

  it.each([
    { scenario: 'stays', values: '0+0x9 1+0x29', hasFired: true, fires: true },
    { scenario: 'is mended late', values: '0+0x9 1+0x19 0+0x9', hasFired: true, fires: false },
    { scenario: 'is mended at once', values: '0+0x9 1+0x3 0+0x25', hasFired: false, fires: false },
  ])('name an agent whose failed reload $scenario', ({ values, hasFired, fires }) => {
    const series = [{ series: 'folkmoot_reload_failed{instance="a"}', values }];
    const alert = [{ labels: '{alertname="FolkmootReloadFailed",instance="a"}', value: 1 }];
    const firing = 'ALERTS{alertstate="firing"}';
    const differences = judge(series, 20, {
      [`group by (alertname, instance) (${firing})`]: fires ? alert : [],
      [`group by (alertname, instance) (max_over_time(${firing}[1h]))`]: hasFired ? alert : [],
    });
    expect(differences).toBe('');
  });

  it('name the service that has stopped, and the dashboard counts it', async () => {
    const recording = await record(({ cluster }) => cluster.stop('n1'));
    const { panels } = JSON.parse(
      readFileSync(join(packaging, 'grafana-dashboard.json'), 'utf8'),
    ) as {
      panels: { title: string; targets: { expr: string }[] }[];
    };
    const panel = panels.find(({ title }) => title === 'Services without a usable instance');
    const differences = judge(seriesOf(recording, operator, asked), 20, {
      'group by (service) (ALERTS)': [{ labels: '{service="api"}', value: 1 }],
      [`${panel?.targets[0]?.expr.replaceAll('$job', '.*')}`]: [{ labels: '{}', value: 1 }],
    });
    expect(differences).toBe('');
  });
});
