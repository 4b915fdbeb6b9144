/** Programs that ask DNS, set up by the lines of docs/reference/DNS.md, at a Folkmoot agent and at Consul's. */
// @module-tag long

import { execFile } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Child } from '../support/processes/child.ts';
import { consulPeer, ConsulServer } from '../support/servers/consul-server.ts';
import { Resources } from '../support/processes/resources.ts';
import { hasLoopbackRange } from '../support/machine/host.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { linesOf } from '../support/results/page-lines.ts';
import { serverProgram } from '../support/machine/peer-records.ts';
import { hasNamespaces } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { findProgram } from '../support/machine/programs.ts';
import { makeFolder, removeFolder } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

const run = promisify(execFile);
const addresses = ['127.0.0.1', '127.0.0.2'] as const;
/** The addresses of the instances of `db`. */
const hostNames = ['db-1.example.test', 'db-2.example.test'];
/** The instances of `shop` share one address, and each answers with its weight. */
const shopWeights = [1, 10, 100, 512];
let shops: { id: string; port: number; weight: number }[] = [];

let resources = new Resources();
let home = '';
const ports = { dns: 0, web: 0, entry: 0, resolver: 0 };

async function setUp(startAgent: () => Promise<void>): Promise<void> {
  resources = new Resources();
  home = makeFolder();
  for (const name of Object.keys(ports) as (keyof typeof ports)[]) {
    ports[name] = await freePort('127.0.0.1');
  }
  for (const address of addresses) {
    const server = createServer((_, response) => response.end(address)).listen(ports.web, address);
    resources.add({ [Symbol.asyncDispose]: async () => void server.close() });
  }
  shops = [];
  for (const weight of shopWeights) {
    const port = await freePort('127.0.0.1');
    const server = createServer((_, response) => response.end(`${weight}`));
    server.listen(port, '127.0.0.1');
    resources.add({ [Symbol.asyncDispose]: async () => void server.close() });
    shops.push({ id: `shop-${weight}`, port, weight });
  }
  await startAgent();
}

async function startFolkmoot(): Promise<void> {
  const service = { service: 'web', port: ports.web };
  const databases = hostNames.map((address) => ({ service: 'db', id: address, address, port: 1 }));
  const other = { ...service, id: 'web-2', address: addresses[1], tags: ['v1'], weight: 3 };
  resources.add(
    await startFolkmootAgent({
      name: 'n1',
      flags: [`-dns-addr=127.0.0.1:${ports.dns}`, '-dns-domain=folkmoot', '-dns-domain=consul'],
      config: {
        services: [
          service,
          other,
          ...databases,
          ...shops.map((shop) => ({ ...shop, service: 'shop' })),
        ],
      },
    }),
  );
}

async function startConsul(): Promise<void> {
  const flags = [`-dns-port=${ports.dns}`, '-domain=folkmoot', '-alt-domain=consul'];
  const consul = resources.add(await ConsulServer.start({ name: 'n1', open: true, flags }));
  const service = { Name: 'web', Port: ports.web };
  const other = {
    ...service,
    ID: 'web-2',
    Address: addresses[1],
    Tags: ['v1'],
    Weights: { Passing: 3, Warning: 3 },
  };
  const ofShop = shops.map(({ id, port, weight }) => ({
    Name: 'shop',
    ID: id,
    Port: port,
    Weights: { Passing: weight, Warning: weight },
  }));
  const databases = hostNames.map((Address) => ({ Name: 'db', ID: Address, Address, Port: 1 }));
  for (const body of [...databases, ...ofShop, service, other])
    await consul.put('agent/service/register', body);
  await waitFor(async () => ((await consul.get('catalog/service/web')) as unknown[]).length === 2);
}

/** `zoneOf`: what the names in answers end in. Consul has its datacenter there, and always its first domain. */
const agents = [
  { name: 'Folkmoot', startAgent: startFolkmoot, zoneOf: (domain: string) => domain, skip: false },
  {
    name: 'Consul',
    startAgent: startConsul,
    zoneOf: () => 'dc1.folkmoot',
    skip: consulPeer?.status !== 'ready',
  },
];

/** Lines of the page, at the ports of this test. */
function linesFor(program: string): string {
  return linesOf('reference/DNS.md', program)
    .replaceAll(/127\.0\.0\.1([:#@])8600/g, `127.0.0.1$1${ports.dns}`)
    .replaceAll('127.0.0.1:8080', `127.0.0.1:${ports.entry}`)
    .replaceAll(':9000', `:${ports.web}`);
}

/** Starts a program with a file; `args` has its path as `FILE`. */
async function start(name: string, text: string, args: readonly string[]): Promise<Child> {
  const file = join(home, name);
  await writeFile(file, text);
  const command = findProgram(name) ?? name;
  return resources.add(new Child({ command, args: args.map((arg) => arg.replace('FILE', file)) }));
}

/** Resolves to the port at which it offers the service. */
async function startHaproxy(service: string): Promise<number> {
  const port = await freePort('127.0.0.1');
  const frame = [
    'defaults',
    '  mode http',
    '  timeout connect 1s',
    '  timeout client 5s',
    '  timeout server 5s',
    'frontend entry',
    `  bind 127.0.0.1:${port}`,
    '  default_backend web',
  ];
  const recipe = linesFor('haproxy').replace('_web.', `_${service}.`);
  await start('haproxy', `${frame.join('\n')}\n${recipe}`, ['-db', '-f', 'FILE']);
  return port;
}

function getFrom(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const asked = request({ host: '127.0.0.1', port, agent: false }, (response) => {
      response.setEncoding('utf8').on('data', (body) => resolve(String(body)));
      response.on('end', () => resolve(''));
    });
    asked.on('error', reject).end();
  });
}

/** Which instances requests to a port reach, once there are as many as there should be. */
async function reachedFrom(port: number): Promise<readonly string[]> {
  const seen = new Set<string>();
  const all = { describe: `both are reached by port ${port}`, deadlineMs: 30_000, everyMs: 50 };
  await waitFor(async () => {
    const body = await getFrom(port);
    if (body.startsWith('127.')) seen.add(body);
    return seen.size >= addresses.length;
  }, all);
  return [...seen].toSorted();
}

async function dig(...args: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await run('dig', ['@127.0.0.1', '+short', '+tries=1', ...args]);
  return stdout.trim().split('\n').toSorted();
}

for (const agent of agents) {
  describe.skipIf(agent.skip || !hasLoopbackRange)(`the DNS of ${agent.name}`, () => {
    testClients(agent);
  });
}

function testClients({ startAgent, zoneOf }: (typeof agents)[number]): void {
  beforeAll(() => setUp(startAgent));

  afterAll(async () => {
    await resources[Symbol.asyncDispose]();
    await removeFolder(home);
  });

  it('answers the A, SRV and PTR queries of Node.js', async () => {
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${ports.dns}`]);
    expect((await resolver.resolve4('web.service.consul')).toSorted()).toEqual(addresses);
    const records = await resolver.resolveSrv('v1.web.service.folkmoot');
    expect(records).toEqual([
      {
        type: 'SRV',
        name: `7f000002.addr.${zoneOf('folkmoot')}`,
        port: ports.web,
        priority: 1,
        weight: 3,
      },
    ]);
    expect(await resolver.resolvePtr('1.0.0.127.in-addr.arpa')).toEqual([
      `n1.node.${zoneOf('folkmoot')}`,
    ]);
    await expect(resolver.resolve6('web.service.consul')).rejects.toMatchObject({
      code: 'ENODATA',
    });
    await expect(resolver.resolve4('no.service.consul')).rejects.toMatchObject({
      code: 'ENOTFOUND',
    });
  });

  it.skipIf(findProgram('dig') === undefined)('answers dig over UDP and TCP', async () => {
    const places = [
      `1 1 ${ports.web} n1.node.${zoneOf('consul')}.`,
      `1 3 ${ports.web} 7f000002.addr.${zoneOf('consul')}.`,
    ];
    for (const how of ['+notcp', '+tcp', '+noedns', '+dnssec']) {
      const said = await dig(`-p${ports.dns}`, how, 'web.service.consul', 'SRV');
      expect(said).toEqual(places);
    }
  });

  it.skipIf(findProgram('haproxy') === undefined)('gives HAProxy its servers', async () => {
    const port = await startHaproxy('web');
    expect(await reachedFrom(port)).toEqual(addresses);
  });

  it.skipIf(findProgram('haproxy') === undefined)(
    'gives HAProxy all instances on one address, and it counts their weights in steps of 256',
    async () => {
      const port = await startHaproxy('shop');
      // Its round robin is exact as soon as it has all servers.
      await waitFor(
        async () => {
          const counts: Record<string, number> = {};
          for (let count = 0; count < 50; count += 1) {
            const weight = await getFrom(port);
            counts[weight] = (counts[weight] ?? 0) + 1;
          }
          expect(counts).toEqual({ 1: 10, 10: 10, 100: 10, 512: 20 });
          return true;
        },
        { deadlineMs: 60_000 },
      );
    },
  );

  it.skipIf(findProgram('nginx') === undefined)('gives nginx its servers', async () => {
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
      .map((name) => `${name}_temp_path ${home}/${name};`)
      .join(' ');
    const frame = `daemon off; master_process off; pid ${home}/nginx.pid; error_log stderr; events {}`;
    const text = `${frame}\nhttp { access_log off; ${paths}\n${linesFor('nginx')}}\n`;
    await start('nginx', text, ['-p', home, '-c', 'FILE']);
    expect(await reachedFrom(ports.entry)).toEqual(addresses);
  });

  it.skipIf(findProgram('unbound') === undefined)(
    'answers the queries that unbound forwards',
    async () => {
      const own = `server:\n  interface: 127.0.0.1@${ports.resolver}\n  use-syslog: no\n  chroot: ""\n  username: ""\n  directory: "${home}"\n  pidfile: ""\n`;
      // With this zone, unbound resolves the host names without asking the Internet.
      const records = hostNames.map((name) => `${name}. 60 A 127.0.0.1\n`).join('');
      await writeFile(join(home, 'zone'), `. 60 SOA ns.test. me.test. 1 60 60 60 60\n${records}`);
      const root = 'auth-zone:\n  name: "."\n  zonefile: "zone"\n  for-downstream: no\n';
      await start('unbound', own + root + linesFor('unbound'), ['-d', '-c', 'FILE']);
      const resolver = new Resolver({ timeout: 1_000, tries: 1 });
      resolver.setServers([`127.0.0.1:${ports.resolver}`]);
      await waitFor(async () => (await resolver.resolveSrv('web.service.folkmoot')).length === 2);
      for (const service of ['db.service.folkmoot', '_db._tcp.service.folkmoot']) {
        const targets = (await resolver.resolveSrv(service)).map(({ name }) => name);
        expect(targets.toSorted()).toEqual(hostNames);
      }
    },
  );

  it.skipIf(findProgram('dnsmasq') === undefined)(
    'answers the queries that dnsmasq forwards',
    async () => {
      const port = await freePort('127.0.0.1');
      const flags = ['--no-resolv', '--listen-address=127.0.0.1', '--bind-interfaces'];
      const args = [
        '-k',
        `--port=${port}`,
        ...flags,
        '-C',
        'FILE',
        '-x',
        join(home, 'dnsmasq.pid'),
      ];
      await start('dnsmasq', linesFor('dnsmasq'), args);
      const resolver = new Resolver({ timeout: 1_000, tries: 1 });
      resolver.setServers([`127.0.0.1:${port}`]);
      await waitFor(async () => (await resolver.resolve4('web.service.folkmoot')).length === 2);
    },
  );

  const resolved = serverProgram('systemd-resolved');
  const binary = 'binary' in resolved ? resolved.binary : '';
  const reason = 'reason' in resolved ? resolved.reason : '';
  it.skipIf(!hasNamespaces || binary === '')(
    `answers the queries of systemd-resolved ${reason}`,
    async () => {
      const port = await freePort('127.0.0.1');
      // It reads fixed files and writes below /run: it gets its own of both, and a port of its own.
      const others = `LLMNR=no\nMulticastDNS=no\nDNSStubListener=no\nDNSStubListenerExtra=127.0.0.1:${port}\n`;
      const script = `set -e
mount -t tmpfs none /run
mkdir -p /run/systemd/resolve /run/systemd/netif
chown -R nobody /run/systemd
mount --bind "$1" /etc/systemd
exec setpriv --reuid=nobody --regid=nogroup --clear-groups --inh-caps=+setpcap --ambient-caps=+setpcap "$2"`;
      const folder = join(home, 'systemd');
      await mkdir(folder, { mode: 0o755 });
      await writeFile(join(folder, 'resolved.conf'), linesFor('ini') + others);
      await chmod(home, 0o755);
      const args = ['-m', 'sh', '-c', script, 'sh', folder, binary];
      resources.add(new Child({ command: 'unshare', args }));
      const resolver = new Resolver({ timeout: 1_000, tries: 1 });
      resolver.setServers([`127.0.0.1:${port}`]);
      await waitFor(async () => (await resolver.resolveSrv('web.service.folkmoot')).length === 2);
      await expect(resolver.resolve4('no.service.folkmoot')).rejects.toMatchObject({
        code: 'ENOTFOUND',
      });
    },
  );
}
