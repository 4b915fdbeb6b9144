/**
 * A node must answer DNS queries as Consul 1.8.7 did in a recording. `differences` lists the deliberate exceptions,
 * with their reasons.
 */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { decode, encode, RECURSION_DESIRED } from 'dns-packet';
import type { Answer, DecodedPacket } from 'dns-packet';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createNode } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveDns } from 'folkmoot/dns';
import { createRegistry } from 'folkmoot/registry';
import { differences } from './differences.ts';

interface Recorded {
  readonly name: string;
  readonly query: string;
  readonly class?: string;
  readonly udpBytesMax?: number;
  readonly isTcp?: boolean;
  readonly rcode: string;
  readonly isAuthoritative?: boolean;
  readonly answers?: readonly string[];
  readonly count?: number;
  readonly authorities?: readonly string[];
  readonly additionals?: readonly string[];
}

const file = new URL('../../fixtures/consul-1.8.7-dns.jsonl', import.meta.url);
const [, ...exchanges] = readFileSync(file, 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as Recorded);

let node: FolkmootNode;
let port = 0;

beforeAll(async () => {
  node = await createNode({ name: 'golden-1', bind: '127.0.0.1:0', profile: 'local' });
  const registry = await createRegistry(node);
  const services = [
    { service: 'web', id: 'web-1', port: 28_051, tags: ['v1', 'blue'], weight: 10 },
    { service: 'web', id: 'web-2', port: 28_052, tags: ['v2'] },
    { service: 'sick', port: 1, checks: [{ name: 'ttl', ttlMs: 3_600_000 }] },
    { service: 'v6', address: '::1', port: 28_054 },
    { service: 'byname', address: 'db.example.test', port: 28_055 },
    { service: 'noport' },
    ...Array.from({ length: 40 }, (_, index) => ({
      service: 'many',
      id: `many-${index}`,
      address: `127.0.1.${index + 1}`,
      port: 29_000 + index,
    })),
  ];
  await Promise.all(services.map((service) => registry.register(service)));
  const server = await serveDns(node, { listen: '127.0.0.1:0', domains: ['consul'] });
  port = server.address.port;
});

afterAll(() => node.shutdown());

async function ask(recorded: Recorded): Promise<DecodedPacket> {
  const [name = '', type] = recorded.query.split(' ');
  const edns = { extendedRcode: 0, ednsVersion: 0, flags: 0, flag_do: false, options: [] };
  const query = encode({
    type: 'query',
    id: 7,
    flags: RECURSION_DESIRED,
    questions: [{ name, type: type as 'A', class: (recorded.class ?? 'IN') as 'IN' }],
    ...(recorded.udpBytesMax !== undefined && {
      additionals: [{ type: 'OPT', name: '.', udpPayloadSize: recorded.udpBytesMax, ...edns }],
    }),
  });
  return recorded.isTcp === true ? askByTcp(query) : askByUdp(query);
}

async function askByUdp(query: Uint8Array): Promise<DecodedPacket> {
  const socket = createSocket('udp4');
  socket.send(query, port, '127.0.0.1');
  const [message] = (await once(socket, 'message')) as [Buffer];
  socket.close();
  return decode(message);
}

async function askByTcp(query: Uint8Array): Promise<DecodedPacket> {
  const socket = connect(port, '127.0.0.1');
  const length = Buffer.alloc(2);
  length.writeUInt16BE(query.length);
  socket.write(Buffer.concat([length, query]));
  let heard = Buffer.alloc(0);
  for await (const chunk of socket) {
    heard = Buffer.concat([heard, chunk as Buffer]);
    if (heard.length >= 2 && heard.length >= 2 + heard.readUInt16BE(0)) break;
  }
  return decode(heard.subarray(2));
}

function textOf({ name, type, ...rest }: Answer): string {
  const { data } = rest as { readonly data: unknown };
  if (type === 'SRV') {
    const { priority, weight, port: its, target } = data as Readonly<Record<string, string>>;
    return `${name} SRV ${priority} ${weight} ${its} ${target}`;
  }
  return `${name} ${type} ${typeof data === 'string' ? data : Object.values(data as object).join(' ')}`;
}

/** SRV records with the address of their target: which name that has is up to the server. */
function located(answers: readonly string[], additionals: readonly string[]): readonly string[] {
  const addresses = new Map(
    additionals.map((text) => [text.split(' ')[0], text.split(' ').at(-1)] as const),
  );
  return answers
    .map((text) => {
      const target = text.split(' ').at(-1) ?? '';
      const isPlace = text.includes(' SRV ') && addresses.has(target);
      return isPlace ? text.replace(target, addresses.get(target) ?? '') : text;
    })
    .toSorted();
}

it.each(exchanges)(
  '$name: $query gets the answer that Consul gave, but for the listed differences',
  async (recorded) => {
    const response = await ask(recorded);
    const answers = response.answers ?? [];
    const additionals = (response.additionals ?? []).filter(({ type }) => type !== 'OPT');
    const found = {
      rcode: (response as { readonly rcode?: string }).rcode,
      isAuthoritative: response.flag_aa,
      isCut: response.flag_tc,
      answers:
        recorded.count === undefined
          ? located(answers.map(textOf), additionals.map(textOf))
          : answers.length,
      authorities: (response.authorities ?? []).map(({ name, type }) => `${name} ${type}`),
    };
    expect(found).toEqual({
      rcode: recorded.rcode,
      isAuthoritative: recorded.isAuthoritative ?? false,
      isCut: false,
      answers: recorded.count ?? located(recorded.answers ?? [], recorded.additionals ?? []),
      authorities: recorded.authorities ?? [],
      ...differences[recorded.name]?.answer,
    });
  },
);

it('each listed difference belongs to a recorded query', () => {
  const names = new Set(exchanges.map(({ name }) => name));
  expect(Object.keys(differences).filter((name) => !names.has(name))).toEqual([]);
});
