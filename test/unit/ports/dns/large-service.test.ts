/** The work for a DNS answer follows the change and the size of the response, not the size of the service. */

import { decode } from 'dns-packet';
import type { SrvAnswer, StringAnswer } from 'dns-packet';
import { afterEach, expect, it, vi } from 'vitest';

import type { Member } from '../../../../src/model/members/member.ts';
import { AnswerCache } from '../../../../src/ports/dns/answer-cache.ts';
import { MemberNames } from '../../../../src/ports/dns/member-names.ts';
import { readQuery } from '../../../../src/ports/dns/read-query.ts';
import { ResponseWriter } from '../../../../src/ports/dns/response-writer.ts';
import { writeResponse } from '../../../../src/ports/dns/write-response.ts';
import { Zone } from '../../../../src/ports/dns/zone.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';
import { instanceAt } from '../../../support/fakes/fake-registry.ts';
import { query } from '../../../support/wire/dns-questions.ts';

afterEach(() => vi.restoreAllMocks());

const member = (name: string, ip: string, status = 'alive') =>
  ({ name, ip, status, tags: new Map() }) as unknown as Member;

class Fixture {
  readonly members = new MemberNames([member('a', '10.0.0.0')]);
  readonly resolve = vi.fn<() => readonly ServiceInstance[]>(() => this.instances);
  readonly #zone = new Zone({ domains: ['consul'], datacenter: 'dc1', ttl: 1 });
  instances: readonly ServiceInstance[];
  addressesRead = 0;

  constructor(size: number, addressOf = (at: number) => `10.0.${at >> 8}.${at & 255}`) {
    this.instances = Array.from({ length: size }, (_, at) =>
      Object.defineProperty(instanceAt({ node: 'a', port: 80 }), 'address', {
        get: () => ((this.addressesRead += 1), addressOf(at)),
      }),
    );
  }

  ask(type: string, service = 'web', domain = 'service.consul') {
    const asked = readQuery(query(`${service}.${domain}`, type));
    if (asked?.question === undefined) throw new Error('no question');
    const source = {
      members: this.members,
      resolve: this.resolve,
      listed: (name: string) => (name.startsWith('_') ? [] : this.instances),
      services: () => ['web'],
      now: 0,
    };
    return decode(
      Buffer.from(writeResponse(asked, this.#zone.answer(asked.question, source as never), 512)),
    );
  }
}

it.each(['SRV', 'A'])(
  'after a change, an %s query parses no old address, and encodes only what fits',
  (type) => {
    const fixture = new Fixture(1_000);
    fixture.ask(type);
    fixture.instances = fixture.instances.slice(1);
    fixture.addressesRead = 0;
    const encode = vi.spyOn(ResponseWriter.prototype, 'records');
    const { answers = [] } = fixture.ask(type);
    expect(answers.length).toBeGreaterThan(10);
    expect(encode).toHaveBeenCalledTimes(answers.length + 1);
    expect(fixture.addressesRead).toBe(0);
  },
);

it.each(['SRV', 'A', 'AAAA'])(
  'an unrelated join or failure costs an %s query no look-up',
  (type) => {
    const fixture = new Fixture(100);
    const cached = vi.spyOn(AnswerCache.prototype, 'set');
    for (const status of ['alive', 'suspect', 'failed', 'alive']) {
      fixture.members.set('b', member('b', '10.9.9.9', status));
      fixture.ask(type);
    }
    expect(fixture.resolve).toHaveBeenCalledOnce();
    expect(cached).toHaveBeenCalledOnce();
  },
);

it.each([
  ['a tag', 'X.web', 'service.consul'],
  ['the zone of a service', 'web', 'service.X.consul'],
  ['a zone', 'X', 'consul'],
  ['a protocol', '_X', 'service.consul'],
])('after the first query, %s that no instance has costs no pass over them', (_, first, rest) => {
  const fixture = new Fixture(0);
  const get = vi.fn<typeof Reflect.get>(Reflect.get);
  fixture.instances = [new Proxy<ServiceInstance>(instanceAt({ port: 80, tags: ['v1'] }), { get })];
  const ask = (absent: string) =>
    fixture.ask('A', first.replace('X', absent), rest.replace('X', absent));
  expect(ask('one')).toMatchObject({ rcode: 'NXDOMAIN' });
  get.mockClear();
  expect(ask('other')).toMatchObject({ rcode: 'NXDOMAIN' });
  expect(get).not.toHaveBeenCalled();
});

it('a tag that was missing is found as soon as an instance has it, in any letter case', () => {
  const fixture = new Fixture(1);
  expect(fixture.ask('SRV', 'v2.web').answers).toEqual([]);
  fixture.instances = [...fixture.instances, instanceAt({ port: 81, tags: ['V2'] })];
  expect(fixture.ask('SRV', 'v2.web').answers).toMatchObject([{ data: { port: 81 } }]);
});

it('an SRV record stops naming a member that has moved away from the address', () => {
  const fixture = new Fixture(1);
  const targets = () => (fixture.ask('SRV').answers as SrvAnswer[]).map(({ data }) => data.target);
  expect(targets()).toEqual(['a.node.consul']);
  fixture.members.set('a', member('a', '10.9.9.9'));
  expect(targets()).toEqual(['0a000000.addr.consul']);
});

it('a cached answer has the current address of a host name', () => {
  const fixture = new Fixture(1, () => 'b.node.consul');
  expect(fixture.ask('SRV').additionals).toEqual([]);
  fixture.members.set('b', member('b', '10.9.9.9'));
  expect(fixture.ask('SRV').additionals).toMatchObject([
    { name: 'b.node.consul', data: '10.9.9.9' },
  ]);
});

it('each response draws its CNAME among the healthiest instances', () => {
  const fixture = new Fixture(2, (at) => `host-${at}.test`);
  const suspect = instanceAt({ port: 80, address: 'suspect.test', nodeStatus: 'suspect' });
  fixture.instances = [...fixture.instances, suspect];
  const answers = Array.from(
    { length: 60 },
    () => fixture.ask('A').answers as StringAnswer[],
  ).flat();
  expect(answers).toHaveLength(60);
  expect(new Set(answers.map(({ data }) => data))).toEqual(new Set(['host-0.test', 'host-1.test']));
  expect(fixture.resolve).toHaveBeenCalledOnce();
});

it.each([
  [1_024, 1],
  [100, 1_000],
])(
  'the cache holds %i answers of %i instances, and then drops only the oldest',
  (answers, size) => {
    const fixture = new Fixture(size);
    for (let at = 0; at <= answers; at += 1) fixture.ask('AAAA', `s${at}`);
    const cached = vi.spyOn(AnswerCache.prototype, 'set');
    for (const service of ['s1', 's0']) fixture.ask('AAAA', service);
    expect(cached.mock.calls.map(([key]) => key)).toEqual(['28 s0.service.consul']);
  },
);

it('a name and its parent domain exist until their last member has gone', () => {
  const names = new MemberNames([member('db.eu', '10.0.0.1'), member('DB.eu', '10.0.0.2')]);
  names.set('DB.eu', undefined);
  expect([names.get('DB.eu')?.ip, names.isParent('eu')]).toEqual(['10.0.0.1', true]);
  names.set('db.eu', member('db.eu', '10.0.0.1', 'left'));
  expect([names.get('db.eu'), names.isParent('eu')]).toEqual([undefined, false]);
});
