/** Clients of Consul do the same with a Folkmoot agent as with one of Consul. */
// @module-tag long

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer, request as httpRequest } from 'node:http';
import { join } from 'node:path';

import Consul from 'consul';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromium, expectSeen, openBrowser } from '../support/browser/browser.ts';
import { Child } from '../support/processes/child.ts';
import { ConsulServer } from '../support/servers/consul-server.ts';
import { Resources } from '../support/processes/resources.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { serverProgram } from '../support/machine/peer-records.ts';
import { freePort } from '../support/machine/ports.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

const binaryOf = (id: 'consul' | 'prometheus-with-consul'): string => {
  const program = serverProgram(id);
  return 'binary' in program ? program.binary : '';
};
const consul = binaryOf('consul');
const prometheus = binaryOf('prometheus-with-consul');
const python = '/usr/lib/python3/dist-packages/consul/__init__.py';

const resources = new Resources();
/** Where each agent answers, by its name here. */
const addresses = new Map<string, string>();
const addressOf = (agent: string): string => addresses.get(agent) ?? '';
const agents = ['Folkmoot', ...(consul === '' ? [] : ['Consul'])];

beforeAll(async () => {
  const http = `127.0.0.1:${await freePort('127.0.0.1')}`;
  resources.add(await startFolkmootAgent({ name: 'n1', flags: [`-http-addr=${http}`] }));
  addresses.set('Folkmoot', http);
  if (consul === '') return;
  const { port } = resources.add(await ConsulServer.start({ name: 'n1', open: true }));
  addresses.set('Consul', `127.0.0.1:${port}`);
});

afterAll(() => resources[Symbol.asyncDispose]());

async function register(agent: string, body: object): Promise<void> {
  const url = `http://${addressOf(agent)}/v1/agent/service/register`;
  const { status } = await fetch(url, { method: 'PUT', body: JSON.stringify(body) });
  expect(status).toBe(200);
}

describe.each(agents)('npm’s consul, with %s', (agent) => {
  interface Entry {
    readonly Service: { readonly ID: string };
    readonly Checks: readonly { readonly Status: string }[];
  }

  it('registers, reports, watches and deregisters', async () => {
    const [host, port] = addressOf(agent).split(':');
    const client = new Consul({ host: String(host), port: Number(port) });
    const seen: string[] = [];
    const options = { service: 'log', wait: '10s' } as never;
    const watch = client.watch({ method: client.health.service.bind(client.health), options });
    watch.on('change', (entries: readonly Entry[]) =>
      seen.push(
        entries.map(({ Service, Checks }) => `${Service.ID} ${Checks.at(-1)?.Status}`).join(),
      ),
    );
    await waitFor(() => seen.length === 1);
    const check = { ttl: '60s', status: 'passing' };
    await client.agent.service.register({ name: 'log', id: 'log-1', port: 1, check } as never);
    await waitFor(() => seen.at(-1) === 'log-1 passing');
    await client.agent.check.fail({ id: 'service:log-1', note: 'down' });
    await waitFor(() => seen.at(-1) === 'log-1 critical');
    await client.agent.service.deregister('log-1');
    await waitFor(() => seen.at(-1) === '');
    watch.end();
    const fired = await client.event.fire({ name: 'deploy', payload: 'v2' });
    expect(fired).toMatchObject({ Name: 'deploy', Payload: 'v2', Version: 1 });
    await expect(client.agent.forceLeave('nope')).rejects.toThrow(/No node found/);
  });
});

describe.skipIf(consul === '')('the consul command', () => {
  const run = (agent: string, line: string) =>
    new Promise<string>((resolve) => {
      const env = { ...process.env, CONSUL_HTTP_ADDR: addressOf(agent) };
      execFile(consul, line.split(' '), { env, timeout: 20_000 }, (_, stdout, stderr) =>
        resolve(stdout + stderr),
      );
    });

  it.each(agents)('shows and changes the same with %s', async (agent) => {
    const lines: readonly (readonly [string, RegExp])[] = [
      ['members', /^n1 +127\.0\.0\.1:\d+ +alive +(?:client|server) +1\.8\.7 +2 +dc1 /m],
      ['info', /^agent:\n/],
      ['services register -name=cli -port=1234 -tag=a', /^Registered service: cli\n$/],
      ['catalog services -tags', /^cli +a$/m],
      ['catalog nodes -service=cli', /^n1 +[\da-f]{8} +127\.0\.0\.1 +dc1$/m],
      ['catalog datacenters', /^dc1\n$/],
      ['watch -type=service -service=cli', /"Port": 1234,/],
      ['services deregister -id=cli', /^Deregistered service: cli\n$/],
      ['maint -enable -reason=disks', /now enabled/],
      ['maint', /Name: +n1\n +Reason: +disks\n/],
      ['maint -disable', /now disabled/],
      ['event -name=deploy hello', /^Event ID: [\da-f-]{36}\n$/],
      ['force-leave nope', /500 \(agent: No node found with name 'nope'\)/],
      ['reload', /^Configuration reload triggered\n$/],
    ];
    for (const [line, shown] of lines) expect(await run(agent, line)).toMatch(shown);
  });

  it('runs the handler of a watch once for each event', async () => {
    const args = ['watch', '-type=event', '-name=rollout', 'cat'];
    const env = { CONSUL_HTTP_ADDR: addressOf('Folkmoot') };
    await using watch = new Child({ command: consul, args, env });
    const handled = () =>
      watch.lines
        .filter((line) => line.startsWith('['))
        .flatMap((line) => JSON.parse(line) as readonly { readonly Payload: string }[])
        .map(({ Payload }) => atob(Payload));
    const versions = ['v1', 'v2', 'v3', 'v4', 'v5', 'v6'];
    for (const body of versions) {
      await fetch(`http://${addressOf('Folkmoot')}/v1/event/fire/rollout`, { method: 'PUT', body });
      await waitFor(() => handled().includes(body));
    }
    expect(handled()).toEqual(versions);
  });

  it('gets an error from Folkmoot for what Folkmoot does not implement', async () => {
    expect(await run('Folkmoot', 'kv get x')).toMatch(/501/);
    expect(await run('Folkmoot', 'operator raft list-peers')).toMatch(/no servers to operate/);
  });
});

describe.skipIf(!existsSync(python))('python-consul2', () => {
  const script = `
import consul, json, sys
host, port = sys.argv[1].split(':')
c = consul.Consul(host=host, port=int(port))
agent = c.agent
seen = []
index, before = c.health.service('py', passing=True)
agent.service.register('py', service_id='py-1', port=9, tags=['a'], check=consul.Check.ttl('10s'))
agent.check.ttl_pass('service:py-1', 'ok')
index, found = c.health.service('py', index=index, wait='10s', passing=True)
seen.append([len(before), found[0]['Service']['ID'], found[0]['Checks'][-1]['Output']])
agent.service.maintenance('py-1', True, 'x')
seen.append([check['Notes'] for check in c.health.state('critical')[1]])
agent.service.deregister('py-1')
seen.append(sorted(c.catalog.services()[1]))
print(json.dumps(seen))
`;

  it.each(agents)('gets the same results from %s', async (agent) => {
    const { stdout } = await new Promise<{ readonly stdout: string }>((resolve, reject) => {
      execFile('/usr/bin/python3', ['-c', script, addressOf(agent)], (error, out) =>
        error === null ? resolve({ stdout: out }) : reject(error),
      );
    });
    expect(JSON.parse(stdout)).toEqual([[0, 'py-1', 'ok'], ['x'], ['consul']]);
  });
});

// Both mostly wait.
describe.concurrent('read-only clients', () => {
  type Labels = Readonly<Record<string, string>>;

  it.skipIf(prometheus === '')(
    'Prometheus finds a service with the same labels, and loses it',
    async () => {
      using home = temporaryFolder();
      const address = `127.0.0.1:${await freePort('127.0.0.1')}`;
      const shop = { services: ['shop'], tags: ['metrics'], refresh_interval: '1s' };
      const jobs = agents.map((agent) => ({
        job_name: agent,
        consul_sd_configs: [{ ...shop, server: addressOf(agent) }],
      }));
      const file = join(home.path, 'prometheus.yml');
      // JSON is YAML, too.
      await writeFile(file, JSON.stringify({ scrape_configs: jobs }));
      const service = {
        Name: 'shop',
        Port: 9,
        Tags: ['metrics', 'v1'],
        Meta: { team: 'a' },
        Address: '127.0.0.9',
        Check: { TTL: '1h', Status: 'passing' },
      };
      for (const agent of agents) await register(agent, service);
      const flags = [`--storage.tsdb.path=${home.path}/data`, `--web.listen-address=${address}`];
      await using _child = new Child({
        command: prometheus,
        args: [`--config.file=${file}`, ...flags],
      });
      const found = async (): Promise<ReadonlyMap<string, Labels>> => {
        const response = await fetch(`http://${address}/api/v1/targets`);
        const { data } = (await response.json()) as {
          readonly data: {
            readonly activeTargets: readonly { readonly discoveredLabels: Labels }[];
          };
        };
        return new Map(
          data.activeTargets.map(({ discoveredLabels: { job = '', ...labels } }) => [job, labels]),
        );
      };
      const targets = await waitFor(async () => {
        const now = await found();
        return now.size === agents.length && now;
      });
      for (const labels of targets.values()) {
        expect(labels).toMatchObject({
          __address__: '127.0.0.9:9',
          __meta_consul_dc: 'dc1',
          __meta_consul_health: 'passing',
          __meta_consul_node: 'n1',
          __meta_consul_service: 'shop',
          __meta_consul_service_metadata_team: 'a',
        });
        // The tags are a set here.
        expect(labels['__meta_consul_tags']?.split(',').toSorted()).toEqual([
          '',
          '',
          'metrics',
          'v1',
        ]);
        expect(Object.keys(labels)).toEqual(Object.keys(targets.get('Folkmoot') ?? {}));
      }
      for (const agent of agents) {
        const url = `http://${addressOf(agent)}/v1/agent/service/deregister/shop`;
        await fetch(url, { method: 'PUT' });
      }
      await waitFor(async () => (await found()).size === 0);
    },
  );

  /** Has the files of Consul's agent, and the data of the Folkmoot agent. */
  const proxy = createServer((request, response) => {
    const { url = '/', method, headers } = request;
    const [host, port] = addressOf(url.startsWith('/v1/') ? 'Folkmoot' : 'Consul').split(':');
    const options = {
      host,
      port,
      path: url,
      method,
      headers: { ...headers, host: `${host}:${port}` },
    };
    const asked = httpRequest(options, (answer) => {
      response.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(response);
    });
    asked.once('error', () => response.destroy());
    response.once('close', () => asked.destroy());
    request.pipe(asked);
  });

  it.skipIf(consul === '' || chromium === undefined)(
    'Consul’s web interface shows services and nodes',
    async () => {
      const port = await freePort('127.0.0.1');
      proxy.listen(port, '127.0.0.1');
      const check = { TTL: '1h', Status: 'warning', Name: 'disk', Notes: 'nearly full' };
      await register('Folkmoot', { Name: 'shown', Port: 80, Tags: ['v1'], Check: check });
      const browser = await openBrowser();
      try {
        const page = await browser.newPage();
        const open = (path: string) => page.goto(`http://127.0.0.1:${port}/ui/dc1/${path}`);
        await open('services');
        await expectSeen(page, 'Services', 'shown', '1 Instance', 'v1');
        await open('services/shown/instances');
        await expectSeen(page, 'shown', 'n1', '127.0.0.1:80');
        await open('nodes/n1/health-checks');
        await expectSeen(page, 'n1', 'disk', 'nearly full', 'Agent alive and reachable');
      } finally {
        await browser.close();
        proxy.closeAllConnections();
        proxy.close();
      }
    },
  );
});
