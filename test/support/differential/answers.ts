/** Asks an agent, and reduces its answer to what must be the same at Consul and Folkmoot. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { decode } from 'dns-packet';
import type { Answer } from 'dns-packet';

import { query } from '../wire/dns-questions.ts';
import type { Ports } from '../agents/http-agent.ts';
import { renamedPorts } from './sequences.ts';

export interface Answered {
  readonly status: number | string;
  readonly body: unknown;
}

/** An agent that does not answer within this time shows as a difference. */
const answerMsMax = 30_000;

export async function askHttp(
  { httpPort }: Ports,
  method: string,
  path: string,
  body?: string,
): Promise<Answered> {
  // `fetch` would take most of the time of a long run.
  const signal = AbortSignal.timeout(answerMsMax);
  const asked = request({ host: '127.0.0.1', port: httpPort, method, path: `/v1/${path}`, signal });
  const [response] = (await once(asked.end(body), 'response')) as [IncomingMessage];
  const said = await text(response);
  const isJson = response.headers['content-type'] === 'application/json';
  return { status: response.statusCode ?? 0, body: isJson ? JSON.parse(said) : said };
}

/**
 * Asks for SRV records, or for the addresses of both families. A CNAME counts only for a name without any: Consul also
 * sends one for the family that is missing.
 */
export async function askDns(agent: Ports, name: string, type: string): Promise<Answered> {
  if (type === 'SRV') return askFor(agent, name, type);
  const [a, aaaa] = await Promise.all([askFor(agent, name, 'A'), askFor(agent, name, 'AAAA')]);
  const own = [...a.body, ...aaaa.body].filter((record) => record.startsWith(`${name} A`));
  return { status: `${a.status} ${aaaa.status}`, body: own.length > 0 ? own : a.body };
}

/** The records as sorted strings. An SRV record has the address of its target, whose name is up to the server. */
async function askFor({ dnsPort }: Ports, name: string, type: string) {
  const socket = createSocket('udp4');
  try {
    socket.send(query(name, type, { udpBytesMax: 8_192 }), dnsPort, '127.0.0.1');
    const signal = AbortSignal.timeout(answerMsMax);
    const [message] = (await once(socket, 'message', { signal })) as [Buffer];
    const { answers = [], additionals = [], ...header } = decode(message);
    const records = answers.flatMap((record) => recordText(record, additionals));
    return { status: (header as { rcode?: string }).rcode ?? '', body: records.toSorted() };
  } finally {
    socket.close();
  }
}

function recordText(record: Answer, additionals: readonly Answer[]): readonly string[] {
  if (record.type !== 'SRV') {
    return [`${record.name} ${record.type} ${'data' in record ? JSON.stringify(record.data) : ''}`];
  }
  const { priority, weight, port, target } = record.data;
  // Folkmoot leaves out instances without a port.
  if (port === 0) return [];
  const addresses = additionals.flatMap((one) =>
    one.name === target && (one.type === 'A' || one.type === 'AAAA') ? [one.data] : [],
  );
  // Consul's weight leaves out the checks that a service still has from before it was renamed.
  const shownWeight = renamedPorts.includes(port) ? 'any' : weight;
  return [`${record.name} SRV ${priority} ${shownWeight} ${port} ${addresses[0] ?? target}`];
}

export interface Viewpoint {
  /** The name of the agent that was asked. */
  readonly agent: string;
  /** Whether a service or a check with this name or id belongs to another sequence. */
  readonly isForeign: (name: string) => boolean;
}

/** Errors are compared by their status alone: Folkmoot's say more. */
export function comparable({ status, body }: Answered, viewpoint: Viewpoint): Answered {
  const isError = typeof status === 'number' && status >= 400 && typeof body === 'string';
  return { status, body: isError ? '' : reduced(body, viewpoint) };
}

type Fields = Readonly<Record<string, unknown>>;

/** They differ between any two clusters. */
const ofCluster = new Set(['CreateIndex', 'ModifyIndex', 'ContentHash']);
/** Consul copies them into a check when it is registered, and does not follow changes of the service. */
const copiedOnce = new Set(['ServiceName', 'ServiceTags']);
const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

/** Empty metadata counts as `{}`: Consul shows that or `null`, whichever was sent. */
function reduced(value: unknown, viewpoint: Viewpoint): unknown {
  if (typeof value === 'string') return uuid.test(value) ? '<id>' : value;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) {
    const items = value
      .filter((item) => !isForeign(item, viewpoint))
      .map((item) => reduced(item, viewpoint));
    // Lists of strings, such as tags, keep their order. Consul promises none for the others.
    return items.toSorted((a, b) => sortKey(a).localeCompare(sortKey(b)));
  }
  const fields = value as Fields;
  const isServiceList = Array.isArray(fields['consul']);
  const entries = Object.entries(fields)
    .filter(([key]) => !ofCluster.has(key) && key !== 'consul' && !viewpoint.isForeign(key))
    .filter(([key]) => !('CheckID' in fields && copiedOnce.has(key)))
    .filter(([key]) => key !== 'Output' || hasOwnOutput(fields, viewpoint))
    .map(([key, item]) => [
      key,
      isServiceList
        ? (item as string[]).toSorted()
        : reduced(key === 'Meta' ? (item ?? {}) : item, viewpoint),
    ]);
  return Object.fromEntries(entries);
}

/** Only the agent of a check has its output, and only that of a TTL check is not in the agent's own words. */
function hasOwnOutput(check: Fields, { agent }: Viewpoint): boolean {
  return check['Node'] === agent && check['Type'] === 'ttl';
}

function isForeign(item: unknown, viewpoint: Viewpoint): boolean {
  const { ID, ServiceID } = (item ?? {}) as Fields;
  return [ID, ServiceID].some(
    (id) => typeof id === 'string' && (id === 'consul' || viewpoint.isForeign(id)),
  );
}

function sortKey(item: unknown): string {
  if (typeof item !== 'object' || item === null) return '';
  const { Node, Service, ID, ServiceID, CheckID } = item as Fields;
  const parts = [Node, Service, ID, ServiceID, CheckID];
  return parts.map((one) => (typeof one === 'string' ? one : sortKey(one))).join(' ');
}

/** Where two answers first differ; `undefined` if they do not. */
export function firstDifference(consul: unknown, folkmoot: unknown, at = ''): string | undefined {
  const [theirs, fromFolkmoot] = [consul, folkmoot].map(
    (one) => JSON.stringify(one) as string | undefined,
  );
  if (theirs === fromFolkmoot) return undefined;
  const isNested = [consul, folkmoot].every((one) => typeof one === 'object' && one !== null);
  const [a, b] = [consul as Fields, folkmoot as Fields];
  if (!isNested || Array.isArray(a) !== Array.isArray(b) || a['length'] !== b['length']) {
    return `${at}: Consul has ${theirs?.slice(0, 700)}, Folkmoot ${fromFolkmoot?.slice(0, 700)}`;
  }
  for (const key of new Set([...Object.keys(a), ...Object.keys(b)])) {
    const found = firstDifference(a[key], b[key], `${at}.${key}`);
    if (found !== undefined) return found;
  }
  return undefined;
}
