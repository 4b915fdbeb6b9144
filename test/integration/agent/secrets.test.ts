/** Plants a marker in each secret that SECURITY.md lists, and looks for it in every output of the process. */
// @module-tag long

import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';

import { createNode } from 'folkmoot';
import { connectConsul } from 'folkmoot/consul';
import { connectEtcd } from 'folkmoot/etcd';
import { exportSpans } from 'folkmoot/opentelemetry';
import { createRegistry } from 'folkmoot/registry';
import { connectZooKeeper } from 'folkmoot/zookeeper';
import { Agent, request } from 'undici';
import { expect, it, onTestFinished } from 'vitest';

import { kubernetesSource } from '../../../src/seeds/kubernetes.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { keptWarnings } from '../../support/results/kept-log.ts';
import { KeptSpans } from '../../support/results/kept-spans.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';
import { RunningSubcommand } from '../../support/commands/running-subcommand.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { listening } from '../../support/network/listening.ts';
import { fakeSyslog } from './fake-syslog.ts';

/** What has left the process, by the name of its way out. */
type Outputs = Record<string, string>;

const ip = '127.0.0.1';
const marked = (name: string) => `HUSH${name}`;
const key = (name: string) => marked(name).padEnd(32, 'A');
const tls = { ca: certificates.ca, ...certificates.client };
const shown = (value: unknown) => inspect(value, { depth: 10, maxStringLength: null });

/** The marker, also as a header of basic authentication encodes it, the keys' bytes, and a line of each TLS key. */
const markers = [
  'HUSH',
  btoa('me:HUSHlo'),
  ...['gossip', 'ring'].map((name) => atob(key(name))),
  ...[tls, certificates.server].map((pair) => pair.key.split('\n')[1] ?? ''),
];

const variables = {
  FOLKMOOT_ENCRYPT_KEY: key('gossip'),
  FOLKMOOT_SPARE_KEY: `${key('spare')}\n`,
  FOLKMOOT_RPC_AUTH: marked('rpc'),
  SERF_RPC_AUTH: marked('serf'),
  FOLKMOOT_HTTP_READ_TOKEN: marked('read'),
  FOLKMOOT_HTTP_WRITE_TOKEN: marked('write'),
  FOLKMOOT_RETRY_JOIN: `exec=echo seed --token=${marked('seed')} $FOLKMOOT_SPARE_KEY >&2; false`,
};

it.each([
  ['an agent, a node or a command', ofAgent],
  ['an agent with a keyring file and HTTPS', ofKeyFiles],
  ['a look-up of pods', ofKubernetes],
  ['the client of a store', ofStores],
])('no secret leaves %s', { tags: 'long', timeout: 180_000 }, async (_, collect) => {
  const outputs = await collect();
  const leaks = Object.entries(outputs).flatMap(([way, text]) =>
    markers
      .filter((marker) => text.includes(marker))
      .map((marker) => {
        const at = text.indexOf(marker);
        return `${way}: ${text.slice(Math.max(0, at - 60), at + 30)}`;
      }),
  );
  expect(leaks).toEqual([]);
  expect(Object.keys(outputs).filter((way) => outputs[way] === '')).toEqual([]);
});

async function ofAgent(): Promise<Outputs> {
  await using folder = temporaryFolder();
  await using echo = await listening(
    createServer(({ url, headers }, response) => {
      response
        .writeHead(url?.endsWith('&healthy') ? 200 : 500)
        .end(`echo ${url} ${headers.authorization}`);
    }),
  );
  let metrics = '';
  await using statsd = createSocket('udp4').on('message', (bytes) => (metrics += bytes.toString()));
  await once(statsd.bind(0, ip), 'listening');
  const http = `${ip}:${await freePort(ip)}`;
  const dns = `${ip}:${await freePort(ip)}`;
  const tagsFile = join(folder.path, 'tags');
  const syslog = await fakeSyslog();
  using traces = new KeptSpans();
  onTestFinished(exportSpans(traces.tracer));
  const url = `http://${ip}:${echo.port}/?key=${marked('query')}`;
  const script = 'env | grep -E "^(FOLKMOOT|SERF|DB)_[A-Z_]*(KEY|AUTH|TOKEN|PASSWORD|JOIN)="';
  const checks = [
    { name: 'header', http: url, headers: { Authorization: `Bearer ${marked('header')}` } },
    { name: 'tls', http: url.replace('http:', 'https:'), tls },
    {
      name: 'script',
      script: [
        'sh',
        '-c',
        `printenv FOLKMOOT_SERVICES; ${script}; echo --password ${marked('argument')} ; false`,
      ],
      env: { DB_PASSWORD: marked('variable') },
    },
  ].map((check) => ({ ...check, intervalMs: 1_000 }));
  await using agent = await startFolkmootAgent({
    environment: {
      ...variables,
      ...syslog.environment,
      FOLKMOOT_SERVICES: JSON.stringify([{ service: 'web', port: 1, checks }]),
    },
    flags: [`-http-addr=${http}`, `-data-dir=${folder.path}`, `-snapshot=${folder.path}/snapshot`],
    config: {
      dns_addr: dns,
      tags_file: tagsFile,
      enable_syslog: true,
      statsd_addr: `${ip}:${statsd.address().port}`,
      event_handlers: [
        `query:env=${script}`,
        `member-join=echo --token=${marked('handler')} ; false`,
      ],
    },
  });
  const monitor = new RunningSubcommand(
    ['monitor', '-log-level=debug', `-rpc-addr=${agent.rpcAddress}`],
    variables,
  );
  const { warnings, logger } = keptWarnings();
  await using node = await createNode({
    bind: `${ip}:0`,
    encryptKey: key('gossip'),
    recorder: true,
    logger: { ...logger, debug: logger.warn, info: logger.warn },
  });
  await using registry = await createRegistry(node);
  await node.join([agent.address]);
  await expect(node.join([url])).rejects.toThrow(/address/);
  const outputs: Outputs = {};
  outputs['outputs for a member'] = await waitFor(async () => {
    const [instance] = registry.resolve('web', { healthy: false });
    const text = shown([instance, instance && (await registry.outputs(instance))]);
    return ['echo /', 'https:', 'FOLKMOOT_RPC_AUTH='].every((part) => text.includes(part)) && text;
  });

  const headers = { 'X-Consul-Token': marked('write') };
  const body = JSON.stringify({
    Name: 'saved',
    Port: 1,
    Check: { HTTP: `${url}&healthy`, Interval: '1s' },
  });
  expect(
    await fetch(`http://${http}/v1/agent/service/register`, { method: 'PUT', headers, body }),
  ).toMatchObject({ status: 200 });
  const commands = [
    'ready -wait=60s',
    `keys -install=${key('new')}`,
    'tags -set=role=web',
    'info',
    'members -detailed',
    'resolve -all -format=json web',
    'top -once',
    'doctor',
    `why ${agent.name}`,
    `members -rpc-auth=${marked('wrong')}`,
  ];
  for (const command of commands) {
    outputs[command] = await run(command.split(' '), {
      ...variables,
      FOLKMOOT_RPC_ADDR: agent.rpcAddress,
    });
  }
  const query = new RunningSubcommand(
    ['query', '-timeout=60s', `-rpc-addr=${agent.rpcAddress}`, 'env'],
    variables,
  );
  await waitFor(() => query.out.includes('FOLKMOOT_RPC_AUTH='));
  query.interrupt();
  outputs['response to a query'] = (await query.end()).out;
  outputs['validate'] = await run(
    ['validate', `-bind=${ip}`, `-encrypt=${marked('short')}`],
    variables,
  );
  const routes = [
    'agent/self',
    'agent/services',
    'agent/checks',
    'health/service/web',
    'health/state/any',
    'internal/ui/nodes',
    'event/list',
    'prometheus/http_sd',
  ];
  for (const path of [
    ...routes.map((route) => `v1/${route}?`),
    'metrics?',
    'ready?',
    `ui/data/outputs?node=${agent.name}&service=web&id=web&`,
  ]) {
    const response = await fetch(`http://${http}/${path}token=${marked('read')}`);
    expect([path, response.status]).toEqual([path, 200]);
    outputs[path] = await response.text();
  }

  const resolver = new Resolver();
  resolver.setServers([dns]);
  outputs['DNS'] = shown([
    await resolver.resolveAny(`${agent.name}.node.folkmoot`),
    await waitFor(() => resolver.resolveSrv('saved.service.folkmoot')),
  ]);
  expect(outputs['DNS']).toContain('role=web');

  await agent.says('exit code 1: seed');
  await waitFor(async () => (await syslog.read()).includes("'query' script output"));
  await waitFor(
    () => metrics.includes('agent.invoke.echo') && monitor.out.includes("'query' script output"),
  );
  monitor.interrupt();
  await monitor.end();
  return {
    ...outputs,
    metrics,
    log: agent.text,
    syslog: await syslog.read(),
    'tags file': await readFile(tagsFile, 'utf8'),
    traces: traces.spans
      .map(({ name, attributes, status, events }) => shown([name, attributes, status, events]))
      .join(''),
    monitor: monitor.out,
    'files that others can read': await publicFiles(folder.path),
    "a node's log and state": shown([warnings, node, registry, await node.stats()]),
    recording: Buffer.from(await node.recording()).toString('latin1'),
  };
}

/** A keyring file excludes the keys of `variables`, so it needs an agent of its own. */
async function ofKeyFiles(): Promise<Outputs> {
  await using folder = temporaryFolder();
  const file = async (name: string, text: string) => {
    await writeFile(join(folder.path, name), text, { mode: 0o600 });
    return join(folder.path, name);
  };
  const config = {
    http_addr: `${ip}:${await freePort(ip)}`,
    http_cert_file: await file('cert', certificates.server.cert),
    http_key_file: await file('key', certificates.server.key),
    keyring_file: await file('keyring', JSON.stringify([key('ring')])),
  };
  await using agent = await startFolkmootAgent({
    config,
    flags: [`-snapshot=${folder.path}/snapshot`],
  });
  const outputs: Outputs = {};
  const changes = [`-install=${key('new')}`, `-remove=${key('ring')}`, `-use=${key('unknown')}`];
  for (const command of [...changes.map((flag) => `keys ${flag}`), 'info', 'doctor']) {
    outputs[command] = await run(command.split(' '), { FOLKMOOT_RPC_ADDR: agent.rpcAddress });
  }
  expect(await readFile(config.keyring_file, 'utf8')).toContain(key('new'));
  const dispatcher = new Agent({ connect: { ca: certificates.ca } });
  onTestFinished(() => dispatcher.destroy());
  for (const path of ['v1/agent/self', 'metrics']) {
    const { statusCode, body } = await request(`https://${config.http_addr}/${path}`, {
      dispatcher,
    });
    expect(statusCode).toBe(200);
    outputs[path] = await body.text();
  }

  const mistakes = {
    'a keyring that is not JSON': { keyring_file: await file('bare', key('ring')) },
    'a short key in a keyring': { keyring_file: await file('short', `["${marked('short')}"]`) },
    'a keyring as the tags file': { tags_file: config.keyring_file },
    'a TLS key as the certificate': { http_cert_file: config.http_key_file },
    'a TLS key of another certificate': { http_key_file: await file('other', tls.key) },
    'a TLS key instead of its path': { http_key_file: certificates.server.key },
  };
  for (const [name, mistake] of Object.entries(mistakes)) {
    const path = await file('wrong.json', JSON.stringify({ ...config, ...mistake }));
    const args = ['validate', `-bind=${ip}`, `-config-file=${path}`];
    const { exitCode, out, err } = await new RunningSubcommand(args, {}).end();
    expect([name, exitCode]).toEqual([name, 1]);
    outputs[name] = out + err;
  }
  return {
    ...outputs,
    log: agent.text,
    'files that others can read': await publicFiles(folder.path),
  };
}

/** A node logs the error of a look-up, and learns nothing else from it but addresses. */
async function ofKubernetes(): Promise<Outputs> {
  await using folder = temporaryFolder();
  await using api = await listening(
    createTlsServer(certificates.server, ({ headers }, response) => {
      response.writeHead(401).end(JSON.stringify({ message: `echo ${headers.authorization}` }));
    }),
  );
  const lookUp = kubernetesSource(new Map([['namespace', 'shop']]), {
    variables: { KUBERNETES_SERVICE_HOST: ip, KUBERNETES_SERVICE_PORT: String(api.port) },
    accountFolder: folder.path,
  });
  const errorWith = async (token: string, ca = certificates.ca) => {
    await writeFile(join(folder.path, 'token'), token);
    await writeFile(join(folder.path, 'ca.crt'), ca);
    return lookUp(new AbortController().signal).then(() => '', shown);
  };
  // A real token is longer than the part of an answer that an error shows.
  const token = marked('pod').padEnd(1_000, 'x');
  const refusal = await errorWith(token);
  expect(refusal).toContain('echo Bearer');
  return {
    refusal,
    'an invalid header': await errorWith(`${token}\n${token}`),
    'an unknown CA': await errorWith(token, tls.cert),
  };
}

async function publicFiles(folder: string): Promise<string> {
  const texts = (await readdir(folder)).map(async (name) => {
    const stats = await stat(join(folder, name));
    return stats.isFile() && (stats.mode & 0o044) !== 0
      ? readFile(join(folder, name), 'latin1')
      : name;
  });
  return (await Promise.all(texts)).join('\n');
}

async function ofStores(): Promise<Outputs> {
  await using folder = temporaryFolder();
  await writeFile(join(folder.path, 'token'), marked('file'));
  let plain = '';
  const self = JSON.stringify({ Member: { Addr: ip } });
  // This passes for an empty Consul. It refuses etcd's requests.
  const server = createServer(({ url = '' }, response) => {
    if (!url.includes('index='))
      response
        .writeHead(url.startsWith('/v1/') ? 200 : 403)
        .end(url.endsWith('/self') ? self : '{}');
  }).on('connection', (socket) =>
    socket.on('data', (bytes: Buffer) => (plain += bytes.toString())),
  );
  await using store = await listening(server);
  await using closing = await listening(createTcpServer((socket) => socket.destroy()));
  const at = `${ip}:${store.port}`;
  const environment = {
    CONSUL_HTTP_SSL: 'true',
    CONSUL_HTTP_TOKEN: marked('token'),
    CONSUL_HTTP_TOKEN_FILE: join(folder.path, 'token'),
    CONSUL_HTTP_AUTH: `me:${marked('login')}`,
    ETCDCTL_CACERT: fileURLToPath(new URL('../../support/tls/ca.pem', import.meta.url)),
    ETCDCTL_USER: `me:${marked('etcd')}`,
  };
  const outputs: Outputs = {};
  const compare = async (from: string, to = `consul://${at}?dc=dc1`) =>
    (outputs[`compare ${from} ${to}`] = await run(
      ['compare', '-format=json', `-from=${from}`, `-to=${to}`],
      environment,
    ));
  expect(await compare(`consul://${at}`)).toContain('"differences": []');
  await compare(`etcd://${at}`);
  expect(plain).toContain('POST /v3/');
  outputs['a connection without TLS'] = plain;

  const withLogin = `me:${marked('login')}@${at}`;
  for (const scheme of ['consul', 'zookeeper', 'mistyped'])
    await compare(`${scheme}://${withLogin}`);
  await compare(`consul://${withLogin}`, `consul://${withLogin}`);
  await compare(`consul://${at}?token=${marked('setting')}`);
  await compare(`etcd://${at}?user=me:${marked('setting')}`);
  outputs['a TLS key instead of its path'] = await run(
    [
      'compare',
      `-from=consul://${at}?tls=true&connectTimeoutMs=300`,
      `-to=etcd://${at}?tls=true&connectTimeoutMs=300`,
    ],
    {
      CONSUL_CLIENT_CERT: environment.ETCDCTL_CACERT,
      CONSUL_CLIENT_KEY: tls.key,
      ETCDCTL_KEY: tls.key,
    },
  );
  expect(outputs['a TLS key instead of its path']).toContain('PEM text');

  const { warnings, logger } = keptWarnings();
  const options = { logger, tls, connectTimeoutMs: 300 };
  const login = { user: 'me', password: marked('password') };
  const servers = `${ip}:${closing.port}`;
  const errors = await Promise.allSettled([
    connectConsul({
      ...options,
      url: `https://me:${marked('login')}@${servers}`,
      token: marked('token'),
    }),
    connectConsul({ ...options, url: withLogin }),
    connectEtcd({ ...options, ...login, url: `http://${at}` }),
    connectZooKeeper({ ...options, ...login, servers, previousPassword: marked('previous') }),
  ]);
  expect(errors.map(({ status }) => status)).not.toContain('fulfilled');
  return { ...outputs, "a registry's errors and log": shown([errors, warnings]) };
}

async function run(args: readonly string[], environment: Record<string, string>): Promise<string> {
  const { out, err } = await new RunningSubcommand(args, environment).end();
  return out + err;
}
