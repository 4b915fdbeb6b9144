// @module-tag io

import { expect, it, onTestFinished, vi } from 'vitest';

import { Deferred } from '../../../../src/utils/deferred.ts';
import type { CheckOutput } from '../../../../src/model/services/service.ts';
import type { OutputsResponse } from '../../../../src/model/services/status-history.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';
import { instanceAt } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { openCli } from '../../../support/commands/cli.ts';

const critical = { status: 'critical', checks: [{ name: 'http', status: 'critical' }] } as const;
const result = {
  name: 'http',
  status: 'critical',
  kind: 'http',
  output: 'refused',
  ranAt: undefined,
  tookMs: 1,
} as const;

function on(node: string, more: Partial<ServiceInstance> = {}): ServiceInstance {
  return {
    ...instanceAt({ port: 80 }),
    service: 'web',
    id: 'web',
    address: '10.0.0.1',
    node,
    ...more,
  };
}

interface Scenario {
  readonly outputs?: (node: string) => Promise<readonly CheckOutput[] | OutputsResponse>;
  readonly failed?: readonly (readonly [string, number])[];
  readonly columns?: number;
  readonly outdated?: string;
  readonly unlisted?: string;
}

async function agentWith(instances: readonly ServiceInstance[], scenario: Scenario = {}) {
  const {
    outputs = async () => [result],
    columns,
    outdated = '',
    failed = [],
    unlisted,
  } = scenario;
  const asked: string[] = [];
  // Only the test ends the time for fetching ages, so that a slow machine loses none.
  const deadline = new AbortController();
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(deadline.signal);
  onTestFinished(() => timeout.mockRestore());
  const askOwner = async (body: unknown): Promise<unknown> => {
    const { node } = body as { node: string };
    asked.push(node);
    const answer = await outputs(node);
    return Array.isArray(answer) ? { outputs: answer } : answer;
  };
  const cli = await openCli({
    ...(columns && { terminal: { columns: () => columns, rows: () => 24, colour: false } }),
    extensions: new Map([
      ['folkmoot-outputs', { ask: askOwner }],
      ['folkmoot-instances', { ask: async () => ({ instances, outdated, failed, unlisted }) }],
      [
        'folkmoot-services',
        { ask: async () => [{ service: 'web', healthy: 1, instances: 1, tags: [] }] },
      ],
    ]),
  });
  onTestFinished(() => cli[Symbol.asyncDispose]());
  return { cli, asked, deadline, timeout };
}

it('lists troubled instances first with their reasons, and asks only their live owners', async () => {
  vi.setSystemTime(100_000);
  onTestFinished(() => void vi.useRealTimers());
  const { cli, asked } = await agentWith(
    [
      on('a'),
      on('b', { nodeStatus: 'suspect' }),
      on('c', { mode: 'draining' }),
      on('d', { mode: 'maintenance', ...critical }),
      on('e', { nodeStatus: 'failed', isLongGone: true, ...critical }),
      on('f', { nodeStatus: 'failed', isStale: true }),
      on('other', { service: '', ...critical }),
    ],
    {
      outputs: async (node) =>
        node === 'c'
          ? []
          : [
              { ...result, ranAt: 10_000 },
              { ...result, name: 'tcp', status: 'passing' },
            ],
      outdated: '3 of 6 members failed.',
      unlisted: 'The list is not complete.',
    },
  );
  expect(await cli.run('instances web')).toEqual({
    exitCode: 0,
    err: 'The registry is frozen. 3 of 6 members failed.\nThe list is not complete.\n',
    out: `STATUS       NODE  ADDRESS      WEIGHT
failed       f     10.0.0.1:80  1
  member f has failed; for the cause, run: folkmoot why f
  stale: kept while the registry is frozen or the node restarts
maintenance  d     10.0.0.1:80  1
  in maintenance: no reason given
  check 'http' is critical (checked 1m30s ago)
    refused
draining     c     10.0.0.1:80  1
  draining: it gets no new requests
passing      b     10.0.0.1:80  1
  member b is suspect; for the cause, run: folkmoot why b
failed       e     10.0.0.1:80  1
  member e has failed; for the cause, run: folkmoot why e
passing      a     10.0.0.1:80  1

3 of 5 instances usable, not counting 1 whose node failed long ago
`,
  });
  expect(asked.toSorted()).toEqual(['c', 'd']);
});

/** The owner `c` has already left the status that gossip shows, and `d` sends no history. */
async function incident(scenario: Scenario = {}, agesMs = [252_000, 600_000, 600_001]) {
  vi.setSystemTime(1_000_000);
  onTestFinished(() => void vi.useRealTimers());
  const changes = [agesMs.map((ageMs) => ({ status: 'critical', ageMs }) as const)];
  const history = { status: 'critical', ageMs: 252_000, changes };
  const draining = { mode: 'draining' } as const;
  const { cli } = await agentWith(
    [on('a', { nodeStatus: 'failed' }), on('b', critical), on('c', draining), on('d', draining)],
    {
      failed: [['a', 900_000]],
      outputs: async (node) => ({
        // The owner's clock is hours ahead.
        outputs: node === 'b' ? [{ ...result, ranAt: 9_000_000 }] : [],
        history: node === 'd' ? undefined : history,
      }),
      ...scenario,
    },
  );
  return cli;
}

it('shows the known ages in a column on a terminal', async () => {
  const { out } = await (await incident({ columns: 80 })).run('instances web');
  expect(out.match(/^\w.{23}(?= )/gm)).toEqual([
    'failed    15 min      a ',
    'critical  4 min 12 s  b ',
    'draining  -           c ',
    'draining  -           d ',
  ]);
});

it('shows ages and changes in a pipe without a new line or column', async () => {
  expect((await (await incident()).run('instances web')).out)
    .toBe(`STATUS    NODE  ADDRESS      WEIGHT
failed    a     10.0.0.1:80  1
  member a has failed; for the cause, run: folkmoot why a
critical  b     10.0.0.1:80  1
  check 'http' is critical (checked 0s ago), changed 2 times in 10 min (critical for 4 min 12 s)
    refused
draining  c     10.0.0.1:80  1
  draining: it gets no new requests
draining  d     10.0.0.1:80  1
  draining: it gets no new requests

0 of 4 instances usable
`);
});

it('gives the times in JSON by its own clock, and null for an unknown one', async () => {
  const { out } = await (await incident({}, [5_000])).run('instances -format=json web');
  expect(JSON.parse(out)).toMatchObject([
    { troubleSince: 100_000 },
    { troubleSince: 748_000, failingChecks: [{ changes: [{ status: 'critical', at: 995_000 }] }] },
    { troubleSince: null },
    { troubleSince: null },
  ]);
});

it.each([
  [0, 40_000, ''],
  [1, 900_000, ', changed once in 10 min'],
  [3, 40_000, ', changed 3 times in 40 s'],
  [31, 90_000, ', changed 31 times in 1 min 30 s'],
])('describes %i recent changes in a history of %i ms as “%s”', async (count, knownMs, text) => {
  const cli = await incident({}, [...Array<number>(count).fill(1_000), knownMs]);
  expect((await cli.run('instances web')).out).toContain(`ago)${text} (critical for`);
});

it.each([
  [-60_000, '1 s'],
  [59_600, '1 min'],
  [3_605_000, '1 h'],
  [187_260_000, '2 d 4 h'],
])('shows an age of %i ms as %s', async (ageMs, text) => {
  const cli = await incident({ columns: 80, failed: [['a', ageMs]] });
  expect((await cli.run('instances web')).out).toContain(`\nfailed    ${text}  `);
});

it('asks eight owners at a time among 1,000 instances, and a silent owner only once', async () => {
  const fleet = Array.from({ length: 997 }, (_, at) => on(`n${at}`, at < 40 ? critical : {}));
  const silent = ['x', 'y', 'z'].map((id) => on('mute', { id, ...critical }));
  const waiting: (() => void)[] = [];
  let mostConnections = 0;
  const { cli, asked } = await agentWith([...fleet, ...silent], {
    // No owner answers before eight have been asked.
    outputs: (node) =>
      new Promise((resolve) => {
        if (node !== 'mute') waiting.push(() => resolve([result]));
        if (asked.length === 8) mostConnections = cli.server.stats.connections;
        if (asked.length >= 8) for (const answer of waiting.splice(0)) answer();
      }),
  });
  const { out } = await cli.run('instances web');
  // One more connection has fetched the list.
  expect(mostConnections).toBe(9);
  expect(asked).toHaveLength(41);
  expect(out.match(/no output: mute did not answer within 2 s/g)).toHaveLength(3);
  expect(out.match(/^ {4}refused$/gm)).toHaveLength(40);
  expect(out.match(/^passing /gm)).toHaveLength(957);
});

it('gives silent owners in maintenance one second in all, and fetches outputs beside them', async () => {
  const silent = Array.from({ length: 40 }, (_, at) => on(`n${at}`, { mode: 'maintenance' }));
  const last = on('z', { ...critical, mode: 'draining' });
  const answers = new Deferred();
  const { cli, asked, deadline, timeout } = await agentWith([...silent, last], {
    outputs: () => answers.promise.then(() => [result]),
  });
  const running = cli.run('instances web');
  await waitFor(() => asked.length >= 9);
  expect(asked).toContain('z');
  deadline.abort();
  answers.resolve();
  expect((await running).out.match(/refused/g)).toHaveLength(1);
  expect(asked).toHaveLength(9);
  expect(timeout).toHaveBeenCalledWith(1_000);
});

it("adds nothing to the operator's reason for maintenance in a pipe", async () => {
  const history = { status: 'maintenance', ageMs: 7_200_000, changes: [] };
  const { cli } = await agentWith([on('a', { mode: 'maintenance', maintenanceReason: 'disk' })], {
    outputs: async () => ({ outputs: [], history }),
  });
  expect((await cli.run('instances web')).out).toContain('\n  in maintenance: disk\n');
});

it('stops asking when 32 owners have given no output, and still names each failing check', async () => {
  const fleet = Array.from({ length: 1_000 }, (_, at) => on(`n${at}`, critical));
  const { cli, asked } = await agentWith(fleet, {
    outputs: () => Promise.reject(new Error('no route')),
  });
  const { out } = await cli.run('instances web');
  expect(asked.length).toBeLessThan(40);
  expect(out.match(/check 'http' is critical/g)).toHaveLength(1_000);
  expect(out.match(/was not asked/g)).toHaveLength(1_000 - asked.length);
});

it('names the failing check if its owner has just recovered', async () => {
  const { cli } = await agentWith([on('a', critical)], { outputs: async () => [] });
  expect((await cli.run('instances web')).out).toContain('\n  http critical\n');
});

it.each([80, 30])('fits into %i columns without losing a field', async (columns) => {
  const [node, address, long] = [
    'checkout-7d9f8b6c5d-x2k4q.eu-west-1',
    '2001:db8:1234:5678:9abc:def0:1234:5678',
    'x'.repeat(150),
  ];
  const wide = on(node, { ...critical, address, zone: 'eu-1', tags: ['v2'], meta: { sha: long } });
  const outputs = async () => [{ ...result, output: `GET /${long} failed` }];
  const { out } = await (await agentWith([wide], { columns, outputs })).cli.run('instances web');
  expect(out.split('\n').filter((line) => line.length > columns)).toEqual([]);
  for (const part of [node, address, 'zone:eu-1weight:1tags:v2', `sha=${long}`, `/${long}failed`]) {
    expect(out.replaceAll(/\s/g, '')).toContain(part);
  }
});

it('prints no control character from the cluster, and lets no text pose as a row', async () => {
  const text = '\u001b[2J\u0007\r\u202e\nforged';
  const odd = on(text, {
    ...critical,
    id: text,
    zone: text,
    tags: [text],
    meta: { [text]: text },
    maintenanceReason: text,
  });
  const outputs = async () => [{ ...result, name: text, output: text }];
  const { out } = await (await agentWith([odd], { outputs })).cli.run('instances web');
  expect(out).toMatch(/^[ -~\n]+$/);
  expect(out).not.toMatch(/^forged/m);
});

it('cuts a long output to ten lines in text, and gives all of it in JSON', async () => {
  const output = 'line\r\n'.repeat(50);
  const { cli } = await agentWith([on('a'), on('b', critical)], {
    outputs: async () => [{ ...result, output }],
  });
  expect((await cli.run('instances web')).out).toContain(
    `(no result yet)\n${'    line\n'.repeat(10)}    … -format=json`,
  );
  expect(JSON.parse((await cli.run('instances -format=json web')).out)).toMatchObject([
    { node: 'b', isUsable: false, trouble: 'http critical', failingChecks: [{ output }] },
    { node: 'a', isUsable: true, trouble: '', failingChecks: [], failingNodeChecks: [] },
  ]);
});

it.each([
  ['instances', '', 'A service must be named.'],
  ['instances a b', '', 'One service at a time.'],
  ['instances database', '', 'run: folkmoot services'],
  ['instances -format=json wep', '[]\n', "Did you mean 'web'?"],
])('fails for `%s`, and says what to do', async (line, out, text) => {
  const { cli } = await agentWith([]);
  expect(await cli.run(line)).toEqual({ exitCode: 1, out, err: expect.stringContaining(text) });
});

it('`services web` keeps its output, and points to `instances web`', async () => {
  const { cli } = await agentWith([]);
  expect(await cli.run('services web')).toEqual({
    exitCode: 0,
    out: 'web  1/1\n',
    err: expect.stringMatching(/^Ignored: web\..*\n.*run: folkmoot instances web\n$/),
  });
});

it('drops the colour codes of a check’s output', async () => {
  const outputs = async () => [{ ...result, output: '\u001B[31mno\u001B[0m disk' }];
  const { cli } = await agentWith([on('a', critical)], { outputs });
  expect((await cli.run('instances web')).out).toContain('\n    no disk\n');
});
