/**
 * Draws sequences of requests in the forms that Consul's API documents. `@` stands for a prefix that is fresh for each
 * sequence, so that many can run in one cluster at once; `PROBED` for the address of a server that checks can ask.
 */

import * as fc from 'fast-check';
import type { Arbitrary } from 'fast-check';

import { agentNames } from './agents.ts';
import type { Side } from './agents.ts';

/** A request to one agent. Its answer is compared at once. */
export interface Step {
  readonly side: Side;
  readonly method: 'GET' | 'PUT';
  readonly path: string;
  readonly body?: unknown;
}

/** Steps, and then questions that both agents are asked: paths below `/v1/`, or `dns:NAME TYPE`. */
export interface Round {
  readonly steps: readonly Step[];
  readonly reads: readonly string[];
}

export type Sequence = readonly Round[];

/** What concerns a whole agent, and so all sequences that run at the time. */
export type AgentStep = Step | { readonly side: Side; readonly method: 'restart' };

/** Sequences that run at once. Before their round `n`, the steps `before[n]` are taken. */
export interface Batch {
  readonly before: readonly (readonly AgentStep[])[];
  readonly sequences: readonly Sequence[];
}

const of = fc.constantFrom;
const mostly = <T>(usual: Arbitrary<T>, rare: Arbitrary<T>): Arbitrary<T> =>
  fc.oneof({ arbitrary: usual, weight: 11 }, { arbitrary: rare, weight: 1 });
const some = <T>(item: Arbitrary<T>, maxLength: number): Arbitrary<T[]> =>
  fc.array(item, { maxLength });
/** An object with some of these fields. */
const someOf = (fields: Record<string, Arbitrary<unknown>>): Arbitrary<object> =>
  fc.record(fields, { requiredKeys: [], noNullPrototype: true });
const merged = (...parts: readonly Arbitrary<object>[]): Arbitrary<object> =>
  fc.tuple(...parts).map((all) => Object.assign({}, ...all) as object);

export const serviceNames = ['@-web', '@-Web', '@-api', '@_exporter', '@.srv.auth'] as const;
const longId = `@-${'0123456789abcdef'.repeat(9)}`;
const ids = ['@-1', '@-2', '@_exporter', longId] as const;
const longTag = 'traefik.http.routers.files.rule=Host(`files.test`) && PathPrefix(`/api/v2/files`)';

const side = mostly(of<Side>(0), of<Side>(1));
const name = fc.oneof(of('@-web'), of(...serviceNames));
const id = fc.oneof(of('@-1'), of('@-1'), of(...ids));
const tag = of('v1', 'Primary', 'primary', 'a.b', 'udp', 'zwölf', longTag);
const status = of('passing', 'warning', 'critical');
const words = of('', 'disk full', 'naïve <b>&');
const ownCheckId = of('@-c1', '@-c2', '@ with space');
const checkId = fc.oneof(
  ownCheckId,
  id.map((one) => `service:${one}`),
  fc.tuple(id, of(1, 2)).map(([one, number]) => `service:${one}:${number}`),
);

const ttl = someOf({ Status: of('', 'passing', 'passing', 'warning', 'critical') }).chain((rest) =>
  of<unknown>('1h', '90m0s', 3_600e9).map((TTL) => ({ TTL, ...rest })),
);
const probe = merged(
  of<object>(
    { HTTP: 'http://PROBED/200' },
    { HTTP: 'http://PROBED/429', Method: 'POST', Header: { 'X-A': ['b'] }, Body: '{}' },
    { HTTP: 'http://PROBED/500', Header: {}, TLSSkipVerify: true },
    { TCP: 'PROBED' },
  ),
  of({ Interval: '1s' }),
  someOf({ Timeout: of('0s', '20s'), SuccessBeforePassing: of(0, 1) }),
);
// No `AliasNode`: with such a check, Consul 1.8.7 may panic after a restart.
const alias = of<object>({ AliasService: '@-missing' });
const invalidKind = of<object>(
  { TTL: '1h', HTTP: 'http://PROBED/200', Interval: '1s' },
  { HTTP: 'http://PROBED/200' },
  { TTL: '1h', Status: 'great' },
  { TTL: 'soon' },
);
const checkKind = mostly(ttl, invalidKind);
const checkDetails = someOf({
  Notes: words,
  DeregisterCriticalServiceAfter: of('0s', '90m'),
});
const check = merged(checkKind, checkDetails, someOf({ Name: of('', 'Is it up?') }));
/**
 * Each kind has an id of its own. Consul keeps running a check that one of another kind has replaced, and a TTL check
 * in its place would inherit a status that depends on timing.
 */
const runningCheck = (idField: string): Arbitrary<object> =>
  merged(fc.oneof(probe, probe, alias), checkDetails).map((fields) => {
    const kind = ['HTTP', 'TCP', 'AliasService'].find((one) => one in fields);
    return { ...fields, [idField]: `@-${kind}` };
  });
const namedCheck = fc.oneof(
  check,
  merged(check, someOf({ CheckID: ownCheckId })),
  runningCheck('CheckID'),
);

const address = of('', '127.0.0.1', '127.0.0.7', '::1', 'db.test', `${agentNames[1]}.node.consul`);
const taggedAddresses = of<unknown>(
  null,
  {},
  { wan: { Address: '127.0.0.8', Port: 443 } },
  { lan_ipv4: { Address: '127.0.0.9', Port: 81 }, lan_ipv6: { Address: '::2', Port: 81 } },
  { grpc: { Address: 'grpc://127.0.0.4:9000', Port: 9_000 }, http: { Address: 'x.test' } },
);
const meta = mostly(
  of<unknown>(null, {}, { version: '1.0' }, { Version: '', 'a-b_c': 'ü '.repeat(100) }),
  of({ 'no good': 'x' }),
);
const weights = mostly(
  of<unknown>(null, { Passing: 10, Warning: 1 }, { Passing: 3, Warning: 0 }, { Passing: 5 }),
  of({ Passing: 0, Warning: 1 }, { Passing: 1, Warning: -1 }),
);

/** Go's decoder takes the names of fields in any case. */
function spelled(body: Arbitrary<object>): Arbitrary<object> {
  const lower = (fields: object): object =>
    Object.fromEntries(Object.entries(fields).map(([key, value]) => [key.toLowerCase(), value]));
  return fc.oneof(body, body, body.map(lower));
}

const put = (path: string, body?: unknown): Omit<Step, 'side'> =>
  body === undefined ? { method: 'PUT', path } : { method: 'PUT', path, body };
const part = encodeURIComponent;

/** Two ids never change their name: Consul lists the remaining checks of a renamed service under its old one. */
const lastingNames: Readonly<Record<string, string>> = {
  '@_exporter': '@_exporter',
  [longId]: '@.srv.auth',
};
const portOf = (one: (typeof ids)[number]): number => 8_000 + ids.indexOf(one);
/** The ports of the ids that may change their name. */
export const renamedPorts = ids.filter((one) => !(one in lastingNames)).map(portOf);
const identity = mostly<object>(
  fc
    .tuple(id, of('@-web', '@-web', '@-Web', '@-api'), of(true, true, true, false))
    .map(([ID, Name, hasPort]) => ({
      ID,
      Name: lastingNames[ID] ?? Name,
      // Each id has a port of its own: of two instances at one address and port, Consul's DNS shows either.
      Port: hasPort ? portOf(ID) : 0,
    })),
  of<object>(
    { Name: '@_exporter' },
    { Name: '@_exporter', ID: '', Port: 9_100 },
    { ID: '@-1' },
    // Its tags stay the same: with this flag, Consul would put the old ones back at some time.
    { Name: '@-api', EnableTagOverride: true, Tags: ['v1'] },
  ),
);
const service = merged(
  someOf({
    Tags: mostly(some(tag, 4), of<string[] | null>(null, [''])),
    Address: mostly(address, of('0.0.0.0')),
    TaggedAddresses: taggedAddresses,
    Meta: meta,
    Weights: weights,
    EnableTagOverride: of(false),
    Kind: of(''),
  }),
  identity,
  fc.oneof(
    of<object>({}, { Check: null, Checks: null }, { Check: {}, Checks: [] }),
    fc.record({ Check: namedCheck }),
    fc.record({ Checks: some(check, 3) }),
    fc.record({ Check: namedCheck, Checks: some(check, 1) }),
  ),
);

const register = fc
  .tuple(spelled(service), of('', '', '?replace-existing-checks=true'))
  .map(([body, query]) => put(`agent/service/register${query}`, body));

function reports(ofCheck: Arbitrary<string>): Arbitrary<Omit<Step, 'side'>> {
  return fc.oneof(
    fc
      .tuple(of('pass', 'warn', 'fail'), ofCheck, words)
      .map(([verb, one, note]) => put(`agent/check/${verb}/${part(one)}?note=${part(note)}`)),
    fc
      .tuple(ofCheck, mostly(status, of('great')), words)
      .map(([one, Status, Output]) => put(`agent/check/update/${part(one)}`, { Status, Output })),
  );
}

function maintenance(path: Arbitrary<string>): Arbitrary<Omit<Step, 'side'>> {
  return fc
    .tuple(path, mostly(of('true', 'True', 'false'), of('maybe')), words)
    .map(([to, enable, reason]) => put(`${to}?enable=${enable}&reason=${part(reason)}`));
}

const ownCheck = merged(
  fc.oneof(
    merged(fc.record({ Name: ownCheckId }), checkKind, checkDetails),
    merged(fc.record({ ID: ownCheckId, Name: of('Is it up?', 'disk') }), checkKind, checkDetails),
    runningCheck('Name'),
  ),
  fc.record({ ServiceID: id }),
);

const request = fc.oneof(
  { weight: 6, arbitrary: register },
  { weight: 5, arbitrary: reports(checkId) },
  { weight: 2, arbitrary: spelled(ownCheck).map((body) => put('agent/check/register', body)) },
  { weight: 2, arbitrary: maintenance(id.map((one) => `agent/service/maintenance/${part(one)}`)) },
  { weight: 1, arbitrary: id.map((one) => put(`agent/service/deregister/${part(one)}`)) },
  { weight: 1, arbitrary: checkId.map((one) => put(`agent/check/deregister/${part(one)}`)) },
  {
    weight: 1,
    arbitrary: id.map((one) => ({ method: 'GET', path: `agent/service/${part(one)}` })),
  },
);

const anyCase = (text: Arbitrary<string>): Arbitrary<string> =>
  fc.oneof(
    text,
    text.map((one) => one.toUpperCase()),
  );
const askedName = anyCase(name);
const askedNode = anyCase(of(...agentNames));
const tags = some(anyCase(tag), 2).map((all) => all.map((one) => `&tag=${part(one)}`).join(''));
const filter = (...expressions: readonly string[]): Arbitrary<string> =>
  of('', ...expressions).map((expression) => `&filter=${part(expression)}`);
const joined = (...parts: readonly (string | Arbitrary<string>)[]): Arbitrary<string> =>
  fc
    .tuple(...parts.map((one) => (typeof one === 'string' ? of(one) : one)))
    .map((all) => all.join(''));

const nodeMeta = of('', '', '&node-meta=consul-network-segment:', '&node-meta=rack:r9');
const label = of('v1', 'PRIMARY', 'a.b', 'nothing');
const dnsName = fc.oneof(
  joined(askedName, '.service', of('', '.dc1'), '.consul'),
  joined(label, '.', askedName, '.service.consul'),
  joined('_', of('@-web', '@_exporter'), '._', of('tcp', 'v1', 'primary'), '.service.consul'),
);

const read = fc.oneof(
  joined(
    'health/service/',
    askedName,
    of('?', '?passing', '?passing=false', '?stale'),
    tags,
    filter('Service.Port != 0', '"v1" in Service.Tags', 'Checks.Status == "warning"'),
  ),
  joined('catalog/service/', askedName, '?', tags, filter('ServiceMeta.version == "1.0"')),
  joined(
    'health/checks/',
    anyCase(of(...Object.values(lastingNames))),
    '?',
    nodeMeta,
    filter('Status != "passing"', 'Type == "ttl"'),
  ),
  joined('health/state/', of('any', 'passing', 'warning', 'critical'), '?', nodeMeta),
  joined(of('health/node/', 'catalog/node/', 'catalog/node-services/'), askedNode),
  joined('catalog/services?', nodeMeta),
  joined('agent/health/service/id/', id.map(part), of('', '?format=text')),
  joined('agent/health/service/name/', of('@_exporter', '@.srv.auth')),
  joined('dns:', dnsName, ' A'),
  joined('dns:', dnsName, ' SRV'),
  joined('dns:_', of('@-web', '@_exporter'), '._', of('tcp', 'v1'), of('', '.dc1'), '.consul SRV'),
);

function round(home: Side): Arbitrary<Round> {
  // Most steps go to one agent, so that they concern each other.
  const step = fc
    .tuple(side, request)
    .map(([away, one]) => ({ ...one, side: away === 0 ? home : 1 - home }) as Step);
  return fc.record({
    steps: fc.array(step, { minLength: 1, maxLength: 6, size: 'max' }),
    reads: fc.array(read, { minLength: 1, maxLength: 3 }),
  });
}

const nodeCheckId = of('node-disk', 'node-memory');
const nodeCheck = merged(fc.record({ Name: nodeCheckId }), ttl, someOf({ Notes: words }));
const agentRequest = fc.oneof(
  { weight: 3, arbitrary: nodeCheck.map((body) => put('agent/check/register', body)) },
  { weight: 2, arbitrary: reports(nodeCheckId) },
  { weight: 2, arbitrary: maintenance(of('agent/maintenance')) },
  { weight: 1, arbitrary: nodeCheckId.map((one) => put(`agent/check/deregister/${one}`)) },
);

const roundsPerSequence = 3;

/** Batches of `size` sequences. Each has a restart, so that each sequence has one. */
export function batches(size: number): Arbitrary<Batch> {
  const anySide = of<Side>(0, 1);
  const exactly = <T>(item: Arbitrary<T>, length: number): Arbitrary<T[]> =>
    fc.array(item, { minLength: length, maxLength: length });
  const agentSteps = some(
    fc.tuple(anySide, agentRequest).map(([at, one]): AgentStep => ({ ...one, side: at })),
    2,
  );
  const restarts = fc
    .subarray<Side>([0, 1], { minLength: 1 })
    .map((sides) => sides.map((at): AgentStep => ({ side: at, method: 'restart' })));
  const withRestart = fc.tuple(agentSteps, restarts).map((steps) => steps.flat());
  return fc.record({
    before: fc.tuple(agentSteps, agentSteps, withRestart),
    sequences: exactly(
      anySide.chain((home) => exactly(round(home), roundsPerSequence)),
      size,
    ),
  });
}
