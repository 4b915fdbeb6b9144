/** The trials of `stress/ports.mjs`. Each `run` resolves to what the client saw, which must match `expected`. */

import { join } from 'node:path';
import { decode, encode, streamEncode } from 'dns-packet';
import { pack } from 'msgpackr';
import { codec } from '../../build/wire/codec.js';
import { createNode } from '../../dist/index.js';
import { noQuery, packed } from './hostile-bytes.mjs';
import * as client from './port-clients.mjs';

const { askHttp, askRpc, askUdp, drip, get, heard, json, neverRead, open, range, rpcBytes } =
  client;

const trial = (expected, run, flags) => ({ expected, run, flags });

/** A regular expression that is within the limits, but takes some 20 ms to compile. */
const slowExpression = (index) => `(?i)${'[B-\u{1E942}]'.repeat(3)}|${index}|.*`;
const slowTags = (count) =>
  Object.fromEntries(range(count, (at) => [`t${at}`, slowExpression(at)]));

const rpc = {
  'a value of 2 MiB': trial(/closed/, (agent) =>
    askRpc(agent, ['event', { Name: 'x'.repeat(2 ** 21) }]),
  ),
  'MessagePack nested 500,000 deep': trial(/answered|closed/, (agent) => {
    const body = Buffer.concat([Buffer.from('81a178', 'hex'), Buffer.alloc(500_001, 0x91)]);
    return askRpc(agent, ['stop', body.fill(0, body.length - 1)]);
  }),
  'JSON nested 400,000 deep': trial(/peers is not valid/, (agent) =>
    askRpc(agent, ['folkmoot-doctor', { Json: `{"peers":${'['.repeat(4e5)}${']'.repeat(4e5)}}` }]),
  ),
  'a handshake that drips': trial(/closed/, (agent) =>
    drip(agent, agent.rpc, Buffer.of(0xda, 9, 0)),
  ),
  '64 slow expressions in a member filter': trial(/closed/, (agent) =>
    askRpc(agent, ['members-filtered', { Tags: slowTags(64) }]),
  ),
  'an expression of 1 MB': trial(/closed/, (agent) =>
    askRpc(agent, ['members-filtered', { Name: `[${'\\W'.repeat(5e5)}]` }]),
  ),
  '200 slow member filters, pipelined': trial(/answered/, (agent) =>
    askRpc(agent, ...range(200, (at) => ['members-filtered', { Name: slowExpression(at) }])),
  ),
  '10,000 slow expressions in a query': trial(/too large/, (agent) =>
    askRpc(agent, ['query', { Name: 'q', FilterTags: slowTags(10_000) }]),
  ),
  '128 streams with 200,000 filters each': trial(/too large/, (agent) =>
    askRpc(agent, ...range(128, () => ['stream', { Type: `${'user,'.repeat(2e5)}user` }])),
  ),
  'one service named 100,000 times': trial(/answered/, (agent) =>
    askRpc(agent, ['folkmoot-instances', json({ services: range(1e5, () => 'web') })]),
  ),
  'one tag named 100,000 times': trial(/answered/, (agent) =>
    askRpc(agent, ['folkmoot-resolve', json({ service: 'web', tag: range(1e5, () => 'v1') })]),
  ),
  '50,000 addresses to join': trial(/1024/, (agent) =>
    askRpc(agent, ['join', { Existing: range(50_000, () => `127.0.0.1:${agent.gossip}`) }]),
  ),
  '50,000 tags to set': trial(/exceeds|limit/, (agent) =>
    askRpc(agent, ['tags', { Tags: Object.fromEntries(range(50_000, (at) => [`t${at}`, 'v'])) }]),
  ),
  '200 clients that never read': trial(/survived/, (agent) => {
    const bytes = rpcBytes(...range(200, () => ['folkmoot-instances', json({})]));
    return neverRead(agent, agent.rpc, 200, () => bytes);
  }),
};

const list = '/v1/health/service/web';
const register = '/v1/agent/service/register';
const filtered = (filter) => `${list}?filter=${encodeURIComponent(filter)}`;

/** Lets clients wait for a change, each with a URL of its own, and then makes the change. */
async function wakeWaiters(agent, count, headers) {
  const index = (await agent.ask(list)).headers.get('x-consul-index');
  const path = (at) => `${list}?pretty&index=${index}&client=${at}`;
  await neverRead(agent, agent.http, count, (at) => get(path(at), headers));
  await askHttp(agent, register, '{"Name":"web","ID":"new"}');
  // This answer is made after those of the waiters.
  return askHttp(agent, `${list}?pretty`);
}

const http = {
  'a body of 10 MB': trial(/^413/, (agent) => askHttp(agent, register, 'x'.repeat(1e7))),
  'a URL of 20 KB': trial(/^431/, (agent) => askHttp(agent, `/${'x'.repeat(20_000)}`)),
  '4,000 query parameters': trial(/^400/, (agent) =>
    askHttp(agent, `${list}?${'a&'.repeat(4_000)}`),
  ),
  'JSON nested 30,000 deep': trial(/^400/, (agent) =>
    askHttp(agent, register, `{"Name":"a","Check":{"TTL":${'['.repeat(3e4)}${']'.repeat(3e4)}}}`),
  ),
  'JSON of 30,000 trailing commas': trial(/^400/, (agent) =>
    askHttp(agent, register, ',]'.repeat(30_000)),
  ),
  'a filter nested 2,000 deep': trial(/parentheses/, (agent) =>
    askHttp(agent, filtered('('.repeat(2_000))),
  ),
  '50 slow expressions in a filter': trial(/^400/, (agent) => {
    const matches = range(50, (at) => `Node.Node matches \`${slowExpression(at)}\``);
    return askHttp(agent, filtered(matches.join(' and ')));
  }),
  'headers that drip': trial(/408/, (agent) =>
    drip(agent, agent.http, 'GET / HTTP/1.1\r\nA: ', /408/),
  ),
  '3,000 bodies that never end': trial(/survived/, (agent) => {
    const head = `PUT ${register} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 65536\r\n\r\n`;
    return neverRead(agent, agent.http, 3_000, () => head + ' '.repeat(65_000));
  }),
  '20 clients pipeline 1,000 lists, never read': trial(/survived/, (agent) =>
    neverRead(agent, agent.http, 20, (one) =>
      range(1_000, (at) => get(`${list}?pretty&client=${one}-${at}`)).join(''),
    ),
  ),
  '100 clients pipeline 60 lists, never read': trial(/survived/, (agent) =>
    neverRead(agent, agent.http, 100, (one) =>
      range(60, (at) => get(`${list}?pretty&client=${one}-${at}`)).join(''),
    ),
  ),
  '3,000 waiters with different URLs': trial(/200/, (agent) => wakeWaiters(agent, 3_000)),
  'the same, with gzip': trial(/200/, (agent) =>
    wakeWaiters(agent, 3_000, 'Accept-Encoding: gzip\r\n'),
  ),
  '1,000 live pages that never read': trial(/^429/, async (agent) => {
    await neverRead(agent, agent.http, 1_000, () =>
      get('/ui/data/live', 'Accept-Encoding: gzip\r\n'),
    );
    return askHttp(agent, '/ui/data/live');
  }),
  '50 clients pipeline 60 scrapes, never read': trial(/survived/, (agent) =>
    neverRead(agent, agent.http, 50, () => get('/metrics').repeat(60)),
  ),
};

const question = (name, type) => ({ type: 'query', questions: [{ name, type }] });
const webSrv = question('web.service.folkmoot', 'SRV');

/** A query whose header announces `count` questions and as many records of each kind. */
function withCounts(count, bytes) {
  for (const at of [4, 6, 8, 10]) bytes.writeUInt16BE(count, at);
  return bytes;
}

/** 250 records whose names all follow one chain of 2,900 compression pointers. */
function pointerChain() {
  const links = range(2_900, (at) => Buffer.of(0xc0 | ((23 + 2 * at) >> 8), 23 + 2 * at));
  const data = Buffer.concat([Buffer.of(0, 0), ...links]);
  const first = encode({ type: 'response', answers: [{ name: '.', type: 'NULL', data }] });
  const record = Buffer.concat([links.at(-1), Buffer.from('000a0001000000000000', 'hex')]);
  const bytes = Buffer.concat([first, ...range(250, () => record)]);
  bytes.writeUInt16BE(251, 6);
  return bytes;
}

async function askDns(agent, ...packets) {
  const response = await askUdp(agent.dns, packets);
  return response === undefined ? 'no response' : decode(response).rcode;
}

const dns = {
  'UDP, counts of 65,535': trial(/FORMERR/, (agent) =>
    askDns(agent, ...range(100, () => withCounts(0xffff, encode(webSrv)))),
  ),
  'UDP, a query of 60 KB': trial(/FORMERR/, (agent) =>
    askDns(agent, Buffer.concat([encode(webSrv), Buffer.alloc(60_000)])),
  ),
  'UDP, a name that points to itself': trial(/FORMERR/, (agent) =>
    askDns(agent, Buffer.from('000700000001000000000000c00c00010001', 'hex')),
  ),
  'TCP, a query of 60 KB': trial(/closed/, (agent) =>
    heard(open(agent, agent.dns, Buffer.alloc(60_000, 0xea))),
  ),
  'TCP, a query that drips': trial(/closed/, (agent) => drip(agent, agent.dns, Buffer.of(9, 0))),
  'TCP, 256 clients pipeline 3,000 queries, never read': trial(/survived/, (agent) => {
    const bytes = Buffer.concat(range(3_000, () => streamEncode(webSrv)));
    return neverRead(agent, agent.dns, 256, () => bytes);
  }),
};

/** One compressed packet of queries, each with `filters` slow expressions that all match. */
function slowQueries(queries, filters) {
  const messages = range(queries, (id) => {
    const tagFilter = (at) => ({
      kind: 'tag',
      tag: 'long',
      expression: slowExpression(id * filters + at),
    });
    const query = { ...noQuery, kind: 'query', time: 1, id };
    query.filters = range(filters, (at) => codec.encodeFilter(tagFilter(at)));
    return codec.encode({ kind: 'user', payload: codec.encodeSerf(query) });
  });
  return packed(codec.compound(messages));
}

async function sendGossip(agent, packet) {
  await askUdp(agent.gossip, [packet], { waitMs: 2_000 });
  return 'survived';
}

const gossip = {
  'UDP, a query with 500 slow filters': trial(/survived/, (agent) =>
    sendGossip(agent, slowQueries(1, 500)),
  ),
  'UDP, 250 queries with a slow filter in one packet': trial(/survived/, (agent) =>
    sendGossip(agent, slowQueries(250, 1)),
  ),
  'TCP, MessagePack nested 10 million deep': trial(/closed/, (agent) => {
    const bytes = Buffer.concat([
      Buffer.from('0681a178', 'hex'),
      Buffer.alloc(1e7, 0x91),
      Buffer.of(0),
    ]);
    return heard(open(agent, agent.gossip, bytes));
  }),
};

const discover = ['-discover=trial', '-mdns-iface=lo'];
const members = { name: '_serf_trial._tcp.local', type: 'PTR' };

/** Sends the packets and then a question. Resolves to the size of the first response. */
async function askMdns(packets, questions = [members]) {
  const all = [...packets, encode({ type: 'query', questions })];
  const response = await askUdp(5_353, all, { host: '224.0.0.251', via: '127.0.0.1' });
  return response === undefined ? 'no response' : `${response.length} bytes`;
}

const small = /^\d{1,3} bytes/;
const mdns = {
  'counts of 65,535': trial(
    small,
    () => askMdns(range(50, () => withCounts(0xffff, encode(webSrv)))),
    discover,
  ),
  'chains of 2,900 pointers': trial(small, () => askMdns(range(10, pointerChain)), discover),
  'one question 100 times': trial(
    small,
    () =>
      askMdns(
        [],
        range(100, () => members),
      ),
    discover,
  ),
};

/** The shared socket belongs to an embedded node, so this process is the target. A fault would end the run. */
function sharedTrial(bytes) {
  return trial(/closed/, async (agent) => {
    const sharedSocket = join(agent.folder, 'node.sock');
    const bind = `127.0.0.2:${agent.gossip}`;
    const node = await createNode({ name: 'shared', bind, sharedSocket, logger: false });
    return heard(open(agent, sharedSocket, bytes)).finally(() => node.shutdown());
  });
}

function framed(bytes) {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

const shared = {
  'a message of 4 GB': sharedTrial(Buffer.alloc(4, 0xff)),
  'MessagePack nested 1 million deep': sharedTrial(framed(Buffer.alloc(1e6, 0x91))),
  'a hello without fields': sharedTrial(framed(pack({ kind: 'hello' }))),
  silence: sharedTrial(''),
};

const groups = { RPC: rpc, HTTP: http, DNS: dns, gossip, mDNS: mdns, 'shared socket': shared };

export const trials = Object.fromEntries(
  Object.entries(groups).flatMap(([port, group]) =>
    Object.entries(group).map(([name, each]) => [`${port}: ${name}`, each]),
  ),
);

async function demand(expected, answer) {
  const seen = await answer;
  if (seen !== expected) throw new Error(`Expected ${expected}, got ${seen}`);
}

/** `serial` keeps the agent from answering out of its cache. */
const uncached = (path) => (agent, serial) =>
  demand('200', askHttp(agent, `${path}&serial=${serial}`));

/** Requests whose job grows with the number of services. */
export const ordinaryRequests = {
  'RPC folkmoot-resolve': (agent) =>
    demand('answered', askRpc(agent, ['folkmoot-resolve', json({ service: 'web' })])),
  'HTTP health/service': uncached(`${list}?passing`),
  'HTTP health/service, filtered': uncached(filtered('Service.ID matches `1$`')),
  'HTTP catalog/service, by distance': uncached('/v1/catalog/service/web?near=_agent'),
  'HTTP agent/services': uncached('/v1/agent/services?'),
  'HTTP internal/ui/nodes': uncached('/v1/internal/ui/nodes?'),
  'HTTP metrics': uncached('/metrics?'),
  'HTTP live page': async (agent) => {
    const socket = open(agent, agent.http, get('/ui/data/live'));
    await demand('}\n', heard(socket, /\}\n/));
    socket.destroy();
  },
  'DNS SRV': (agent) => demand('NOERROR', askDns(agent, encode(webSrv))),
  'DNS, unknown tag': (agent, serial) =>
    demand('NXDOMAIN', askDns(agent, encode(question(`t${serial}.web.service.folkmoot`, 'A')))),
};
