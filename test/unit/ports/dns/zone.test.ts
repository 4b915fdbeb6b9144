/** The DNS answers for members and services, and for names that do not exist. */

import { decode } from 'dns-packet';
import type { StringAnswer } from 'dns-packet';
import { describe, expect, it } from 'vitest';
import { recordTypes } from '../../../../src/ports/dns/message.ts';
import type { DnsRecord } from '../../../../src/ports/dns/message.ts';
import { MemberNames } from '../../../../src/ports/dns/member-names.ts';
import { readQuery } from '../../../../src/ports/dns/read-query.ts';
import { writeResponse } from '../../../../src/ports/dns/write-response.ts';
import { Zone } from '../../../../src/ports/dns/zone.ts';
import { seededRandom } from '../../../../src/utils/random.ts';
import { query } from '../../../support/wire/dns-questions.ts';

const member = (name: string, ip: string, status = 'alive') =>
  ({ name, ip, port: 7946, status, tags: new Map([['role', 'web']]) }) as never;

const members = [
  member('Web-1', '10.0.0.1'),
  member('db.example', '10.0.0.2'),
  member('gone', '10.0.0.3', 'failed'),
  member('six', 'fd00::6'),
] as never[];

const instance = (node: string, address: string, more = {}) => ({
  service: 'web',
  node,
  address,
  port: 8080,
  tags: ['v1'],
  zone: 'eu',
  weight: 1,
  ...more,
});

const services: Readonly<Record<string, readonly object[]>> = {
  web: [
    instance('Web-1', '10.0.0.1'),
    instance('Web-1', '127.0.0.9', { port: 8081, tags: ['V2', 'a.b'], zone: 'us', weight: 10 }),
    instance('six', 'fd00::6', { port: 1 }),
  ],
  byname: [instance('Web-1', 'db.example.test', { port: 5432 })],
  node: [instance('Web-1', '10.0.0.1')],
  capital: [instance('six', 'fd00::6'), instance('Web-1', '10.0.0.1', { zone: 'EU-West' })],
  alias: [instance('Web-1', 'V2.web.service.consul.')],
  'alias-2': [instance('Web-1', 'alias.service.consul')],
  dangling: [instance('Web-1', 'nothing.service.consul')],
  self: [instance('Web-1', 'self.service.consul')],
  ping: [instance('Web-1', 'pong.service.consul')],
  pong: [instance('Web-1', 'ping.service.consul')],
  unnamed: [instance('Web-1', 'a..b')],
  portless: [instance('Web-1', '10.0.0.1', { port: 0 })],
  mixed: [instance('Web-1', '10.0.0.1', { tags: ['udp'] }), instance('six', 'fd00::6')],
  dual: [instance('Web-1', '10.0.0.1', { taggedAddresses: { lan_ipv6: { address: 'fd00::1' } } })],
  warning: [0, 2].map((warningWeight) =>
    instance('Web-1', '10.0.0.1', { port: 80 + warningWeight, status: 'warning', warningWeight }),
  ),
  shares: [instance('Web-1', '10.0.0.1', { weight: 0.5 }), instance('six', 'fd00::6')],
};

const source = {
  self: members[0],
  members: new MemberNames(members),
  resolve: (name: string) => services[name] ?? [],
  services: () => Object.keys(services),
  listed: (name: string) => services[name] ?? [],
  now: 1_700_000_000_500,
} as never;

const zone = new Zone({ domains: ['folkmoot', 'consul'], datacenter: 'dc1', ttl: 3 });

function ask(name: string, type: keyof typeof recordTypes = 'A') {
  return zone.answer({ name, type: recordTypes[type], class: 1 }, source);
}

function shown(record: DnsRecord): string {
  switch (record.type) {
    case 'A':
    case 'AAAA':
      return record.ip;
    case 'SRV':
      return `${record.priority} ${record.weight} ${record.port} ${record.target}`;
    case 'TXT':
      return record.texts.join(' ');
    case 'SOA':
      return `${record.primary} ${record.serial}`;
    case 'CNAME':
    case 'NS':
    case 'PTR':
      return record.target;
    default:
      return record satisfies never;
  }
}

const answersTo = (...question: Parameters<typeof ask>) => ask(...question).answers.map(shown);

const respond = (bytes: Uint8Array, bytesMax = 65_535) => {
  const asked = readQuery(bytes);
  if (asked?.question === undefined) throw new Error('no question');
  // In the order in which the instances are given.
  const response = writeResponse(asked, zone.answer(asked.question, source), bytesMax, () => 0);
  return { bytes: response, read: decode(Buffer.from(response)) };
};

const additionalsTo = (name: string) =>
  respond(query(name, 'SRV')).read.additionals as StringAnswer[];

describe('a name', () => {
  it.each([
    ['web.service.folkmoot', 'A', ['10.0.0.1', '127.0.0.9']],
    ['WEB.Service.Consul', 'AAAA', ['fd00::6']],
    ['v2.web.service.consul', 'A', ['127.0.0.9']],
    ['a.b.web.service.consul', 'A', ['127.0.0.9']],
    ['_web._tcp.service.consul', 'A', ['10.0.0.1', '127.0.0.9']],
    ['_web._v2.service.consul', 'A', ['127.0.0.9']],
    ['web.service.dc1.consul', 'A', ['10.0.0.1', '127.0.0.9']],
    ['web.service.us.consul', 'A', ['127.0.0.9']],
    ['capital.service.EU-West.consul', 'ANY', ['10.0.0.1']],
    ['byname.service.consul', 'A', ['db.example.test']],
    ['_web._v2.consul', 'SRV', ['1 10 8081 7f000009.addr.consul']],
    ['_byname._tcp.dc1.consul', 'SRV', ['1 1 5432 db.example.test']],
    ['_mixed._udp.service.consul', 'ANY', ['10.0.0.1']],
    ['_node._udp.service.consul', 'A', ['10.0.0.1']],
    ['alias.service.consul', 'A', ['V2.web.service.consul', '127.0.0.9']],
    ['alias.service.consul', 'CNAME', ['V2.web.service.consul']],
    ['alias-2.service.consul', 'A', ['alias.service.consul', 'V2.web.service.consul', '127.0.0.9']],
    ['dangling.service.consul', 'A', ['nothing.service.consul']],
    ['self.service.consul', 'A', ['10.0.0.1']],
    ['ping.service.consul', 'A', ['pong.service.consul', 'ping.service.consul']],
    ['portless.service.consul', 'A', ['10.0.0.1']],
    ['dual.service.consul', 'SRV', ['1 1 8080 fd000000000000000000000000000001.addr.consul']],
    ['dual.service.consul', 'ANY', ['10.0.0.1', 'fd00::1']],
    ['warning.service.consul', 'SRV', ['1 0 80 Web-1.node.consul', '1 2 82 Web-1.node.consul']],
    ['node.service.consul', 'A', ['10.0.0.1']],
    ['web-1.node.consul', 'A', ['10.0.0.1']],
    ['db.example.node.dc1.consul', 'A', ['10.0.0.2']],
    ['web-1.node.consul', 'TXT', ['role=web']],
    ['0a000001.addr.consul', 'A', ['10.0.0.1']],
    ['fd000000000000000000000000000006.addr.dc1.consul', 'AAAA', ['fd00::6']],
    ['ns.consul', 'A', ['10.0.0.1']],
    ['consul', 'SOA', ['ns.consul 1700000000']],
    ['consul', 'NS', ['ns.consul']],
    ['1.0.0.10.in-addr.arpa', 'PTR', ['Web-1.node.folkmoot']],
    [`6.${'0.'.repeat(27)}0.0.d.f.ip6.arpa`, 'PTR', ['six.node.folkmoot']],
    ['9.0.0.127.in-addr.arpa', 'PTR', ['web.service.folkmoot']],
  ] as const)('%s gets the expected %s records', (name, type, expected) => {
    expect(answersTo(name, type)).toEqual(expected);
  });

  it('that matches two nested domains belongs to the inner one', () => {
    const domains = ['example.com', 'fleet.example.com'];
    const nested = new Zone({ domains, datacenter: 'dc1', ttl: 3 });
    const found = ['web.service.example.com', 'web.service.fleet.example.com'].map((name) =>
      nested.answer({ name, type: recordTypes.A, class: 1 }, source).answers.map(shown),
    );
    expect(found).toEqual([
      ['10.0.0.1', '127.0.0.9'],
      ['10.0.0.1', '127.0.0.9'],
    ]);
  });

  it('of a service has SRV records whose targets can be looked up', () => {
    const { answers } = ask('web.service.consul', 'SRV');
    const additionals = additionalsTo('web.service.consul');
    expect(answers.map(shown)).toEqual([
      '1 1 8080 Web-1.node.consul',
      '1 10 8081 7f000009.addr.consul',
      '1 1 1 six.node.consul',
    ]);
    expect(additionals.map(({ name, data }) => [name, data])).toEqual([
      ['Web-1.node.consul', '10.0.0.1'],
      ['7f000009.addr.consul', '127.0.0.9'],
      ['six.node.consul', 'fd00::6'],
    ]);
    for (const { name, type } of additionals) {
      expect(answersTo(name, type as 'A')).toHaveLength(1);
    }
    expect(answersTo('byname.service.consul', 'SRV')).toEqual(['1 1 5432 db.example.test']);
  });

  it('of a service has the addresses of a target in the own domain', () => {
    const additionals = additionalsTo('alias-2.service.consul');
    expect(additionals).toMatchObject([{ name: 'alias.service.consul', data: '127.0.0.9' }]);
  });

  it.each([
    '_web._tcp.service.consul',
    '_web._udp.service.eu.consul',
    '_web._v2.service.us.consul',
    '_web._v1.dc1.consul',
    '_web._tcp.consul',
    'a.b.web.service.us.consul',
    'capital.service.eu-west.consul',
    'db.example.node.dc1.consul',
    '0a000001.addr.dc1.consul',
  ])('that is above %s is never NXDOMAIN', (name) => {
    expect(ask(name, 'ANY').answers).not.toEqual([]);
    const above = Array.from(name.matchAll(/\./g), ({ index }) => name.slice(index + 1));
    expect(above.filter((one) => ask(one).rcode !== 'NOERROR')).toEqual([]);
  });

  it('scales fractional weights to integers in the same proportion', () => {
    expect(answersTo('shares.service.consul', 'SRV')).toEqual([
      '1 50 8080 Web-1.node.consul',
      '1 100 8080 six.node.consul',
    ]);
  });

  it.each([
    ['nothing.service.consul', 'A', 'NXDOMAIN'],
    ['v3.web.service.consul', 'A', 'NXDOMAIN'],
    ['web.service.asia.consul', 'A', 'NXDOMAIN'],
    ['gone.node.consul', 'A', 'NXDOMAIN'],
    ['zz.addr.consul', 'A', 'NXDOMAIN'],
    ['constructor.consul', 'A', 'NXDOMAIN'],
    ['_v3.service.consul', 'A', 'NXDOMAIN'],
    ['service.asia.consul', 'A', 'NXDOMAIN'],
    ['ample.node.consul', 'A', 'NXDOMAIN'],
    ['9.9.9.9.in-addr.arpa', 'PTR', 'NXDOMAIN'],
    // There is something at or below these names, but not that.
    ['web.service.consul', 'TXT', 'NOERROR'],
    ['web-1.node.consul', 'AAAA', 'NOERROR'],
    ['web-1.node.consul', 'SRV', 'NOERROR'],
    ['service.consul', 'A', 'NOERROR'],
    ['service.dc1.consul', 'A', 'NOERROR'],
    ['node.consul', 'A', 'NOERROR'],
    ['consul', 'A', 'NOERROR'],
    ['portless.service.consul', 'SRV', 'NOERROR'],
    ['unnamed.service.consul', 'A', 'NOERROR'],
    ['unnamed.service.consul', 'SRV', 'NOERROR'],
    // Somebody else's.
    ['example.com', 'A', 'REFUSED'],
    ['notconsul', 'A', 'REFUSED'],
  ] as const)('%s has no %s record: %s', (name, type, rcode) => {
    const answer = ask(name, type);
    expect(answer).toMatchObject({ rcode, answers: [] });
    // By which resolvers know for how long they may remember that.
    const isFolkmoot = rcode !== 'REFUSED' && !name.endsWith('arpa');
    expect(answer.authorities.map(({ type: each, ttl }) => [each, ttl])).toEqual(
      isFolkmoot ? [['SOA', 3]] : [],
    );
  });
});

describe('a response', () => {
  it('is decoded by another library, repeats the question in its letter case, and compresses names', () => {
    const { bytes, read } = respond(query('wEb.service.CONSUL', 'SRV', { udpBytesMax: 4_096 }));
    expect(read).toMatchObject({
      id: 7,
      rcode: 'NOERROR',
      flag_aa: true,
      flag_tc: false,
      flag_rd: true,
      questions: [{ name: 'wEb.service.CONSUL', type: 'SRV' }],
      answers: [
        { name: 'wEb.service.CONSUL', ttl: 3, data: { port: 8080, target: 'Web-1.node.consul' } },
        { data: { port: 8081, weight: 10, target: '7f000009.addr.consul' } },
        { data: { target: 'six.node.consul' } },
      ],
    });
    expect(read.additionals?.map(({ type }) => type)).toEqual(['A', 'A', 'AAAA', 'OPT']);
    expect(bytes.length).toBeLessThan(250);
  });

  it('repeats the DNSSEC flag of the query', () => {
    for (const isDnssecOk of [false, true]) {
      const asked = query('ns.consul', 'A', { udpBytesMax: 1_232, isDnssecOk });
      expect(respond(asked).read.additionals).toMatchObject([{ type: 'OPT', flag_do: isDnssecOk }]);
    }
  });

  it('has the records that fit, and sets the truncation flag', () => {
    const whole = respond(query('web.service.consul', 'SRV'));
    for (let bytesMax = 60; bytesMax < whole.bytes.length; bytesMax += 1) {
      const { bytes, read } = respond(query('web.service.consul', 'SRV'), bytesMax);
      expect(bytes.length).toBeLessThanOrEqual(bytesMax);
      expect(read.flag_tc).toBe((read.answers?.length ?? 0) < 3);
    }
  });

  it('has the records of a zone and of a member', () => {
    expect(respond(query('consul', 'ANY')).read.answers).toMatchObject([
      { type: 'SOA', data: { mname: 'ns.consul', rname: 'hostmaster.consul', minimum: 3 } },
      { type: 'NS', data: 'ns.consul' },
    ]);
    expect(respond(query('six.node.consul', 'ANY')).read.answers).toMatchObject([
      { type: 'AAAA', data: 'fd00::6' },
      { type: 'TXT', data: [Buffer.from('role=web')] },
    ]);
  });
});

describe('answers that are sent again and again', () => {
  const random = seededRandom(7);
  const many = (count: number, more = {}) =>
    Array.from({ length: count }, (_, index) =>
      instance('Web-1', `10.1.${index >> 8}.${index & 255}`, { port: index + 1, ...more }),
    );
  const firstPorts = (bytesMax: number, instances: readonly object[], times: number) => {
    const busy = new Zone({ domains: ['consul'], datacenter: 'dc1', ttl: 3 });
    const from = { ...(source as object), resolve: () => instances, listed: () => instances };
    const asked = readQuery(query('web.service.consul', 'SRV'));
    if (asked?.question === undefined) throw new Error('no question');
    const { question } = asked;
    return Array.from({ length: times }, () => {
      const answer = busy.answer(question, from as never);
      const { answers = [] } = decode(Buffer.from(writeResponse(asked, answer, bytesMax, random)));
      return answers.map((record) => (record as { readonly data: { port: number } }).data.port);
    });
  };

  it('put each instance first equally often, even if not all instances fit', () => {
    const counts = new Map<number, number>();
    for (const [first = 0] of firstPorts(512, many(20), 4_000)) {
      counts.set(first, (counts.get(first) ?? 0) + 1);
    }
    expect(counts.size).toBe(20);
    // 200 each; a fair draw strays by more than 70 once in a million.
    for (const count of counts.values()) expect(Math.abs(count - 200)).toBeLessThan(70);
  });

  it('have every instance once, and those of suspected members last', () => {
    const state = { mode: 'serving', status: 'passing' };
    const doubted = many(5, { ...state, nodeStatus: 'suspect' });
    const sure = many(5, { ...state, nodeStatus: 'alive', port: 80 });
    for (const ports of firstPorts(65_535, [...sure, ...doubted], 20)) {
      expect(ports.slice(0, 5)).toEqual([80, 80, 80, 80, 80]);
      expect(ports.slice(5).toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5]);
    }
  });

  it('change when the instances change', () => {
    const instances = many(2);
    const busy = new Zone({ domains: ['consul'], datacenter: 'dc1', ttl: 3 });
    const question = { name: 'web.service.consul', type: recordTypes.A, class: 1 };
    const addressesOf = (listed: readonly object[]) =>
      busy
        .answer(question, {
          ...(source as object),
          resolve: () => listed,
          listed: () => listed,
        } as never)
        .answers.map(shown);
    expect(addressesOf(instances)).toEqual(['10.1.0.0', '10.1.0.1']);
    expect(addressesOf(instances.slice(1))).toEqual(['10.1.0.1']);
    expect(addressesOf([])).toEqual([]);
  });
});
