/** What discovery reads from mDNS answers, and what it answers. */

import type { Answer } from 'dns-packet';
import { decode } from 'dns-packet';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { answersTo, questionOf, responseOf } from '../../../../src/seeds/mdns/mdns-message.ts';
import { mdnsMessageBytesMax, readMessage } from '../../../../src/seeds/mdns/mdns-reader.ts';
import { serviceName } from '../../../../src/seeds/mdns/mdns-names.ts';
import { ServiceFinder } from '../../../../src/seeds/mdns/service-finder.ts';
import { formatAddress } from '../../../../src/model/addresses/address.ts';
import { cpuTimeMs } from '../../../support/machine/cpu-time.ts';

const service = serviceName('x');
const finder = (namesMax = 10): ServiceFinder => new ServiceFinder(service, namesMax);
const ptr = (name: string): Answer => ({ type: 'PTR', name: service, data: `${name}.${service}` });
const srv = (name: string, target: string, port = 7946): Answer => ({
  type: 'SRV',
  name: `${name}.${service}`,
  data: { port, target },
});
const host = (name: string, data: string): Answer => ({
  type: data.includes(':') ? 'AAAA' : 'A',
  name,
  data,
});

describe('an answer', () => {
  it('yields an address when it names an instance, its port and its host', () => {
    const answers = [ptr('a'), srv('a', 'box.'), host('box.', '10.0.0.1')];
    expect(finder().read({ answers })).toEqual({
      addresses: [{ ip: '10.0.0.1', port: 7946 }],
      missing: [],
    });
  });

  it('yields an address once, in any letter case', () => {
    const one = finder();
    const answers = [ptr('A'), srv('a', 'BOX'), host('box', 'fd00::1')];
    expect(one.read({ answers }).addresses.map(formatAddress)).toEqual(['[fd00::1]:7946']);
    expect(one.read({ answers })).toEqual({ addresses: [], missing: [] });
  });

  it('may come in parts, and each missing part is requested once', () => {
    const one = finder();
    const name = `a.${service}`;
    expect(one.read({ answers: [ptr('a')] }).missing).toEqual([{ name, type: 'SRV' }]);
    expect(one.read({ answers: [ptr('a')] }).missing).toEqual([]);
    expect(one.read({ answers: [srv('a', 'box')] }).missing).toEqual([
      { name: 'box', type: 'A' },
      { name: 'box', type: 'AAAA' },
    ]);
    const { addresses } = one.read({ additionals: [host('box', '10.0.0.1')] });
    expect(addresses.map(formatAddress)).toEqual(['10.0.0.1:7946']);
  });

  it('about another service is ignored', () => {
    const answers: Answer[] = [
      { type: 'PTR', name: '_http._tcp.local', data: 'web._http._tcp.local' },
      { type: 'SRV', name: 'web._http._tcp.local', data: { port: 80, target: 'box' } },
      { type: 'PTR', name: service, data: 'elsewhere.local' },
      { type: 'TXT', name: `a.${service}`, data: 'x' },
      host('box', '10.0.0.1'),
    ];
    expect(finder().read({ answers })).toEqual({ addresses: [], missing: [] });
  });

  it('with an address that reaches nobody is not used', () => {
    const answers = [ptr('a'), srv('a', 'box'), host('box', 'fe80::1')];
    expect(finder().read({ answers }).addresses).toEqual([]);
    const zero = [ptr('a'), srv('a', 'box', 0), host('box', '10.0.0.1')];
    expect(finder().read({ answers: zero }).addresses).toEqual([]);
  });

  it('is stored only up to a limit', () => {
    const names = Array.from({ length: 20 }, (_, index) => `n${index}`);
    const answers = names.flatMap((name) => [ptr(name), srv(name, name), host(name, '10.0.0.1')]);
    expect(finder(10).read({ answers }).addresses).toHaveLength(10);
  });
});

describe('a question', () => {
  const own = { cluster: 'x', nodeName: 'web.1', address: { ip: '::ffff:10.0.0.1', port: 7946 } };
  const types = (name: string, type: 'PTR' | 'SRV' | 'A' | 'AAAA' | 'TXT'): readonly string[] =>
    answersTo(readMessage(questionOf(name, type))?.questions ?? [], own).map((one) => one.type);

  it('about the cluster, the instance or all services is answered, others are not', () => {
    expect(types(service, 'PTR')).toEqual(['PTR', 'SRV', 'A', 'TXT']);
    expect(types(service.toUpperCase(), 'PTR')).toHaveLength(4);
    expect(types(service, 'A')).toEqual([]);
    expect(types(`web.1.${service}`, 'PTR')).toEqual(['SRV', 'A', 'TXT']);
    expect(types(`web.1.${service}`, 'SRV')).toEqual(['SRV']);
    expect(types(`web.1.${service}`, 'AAAA')).toEqual([]);
    expect(types('_services._dns-sd._udp.local', 'PTR')).toEqual(['PTR']);
    expect(types(serviceName('y'), 'PTR')).toEqual([]);
    expect(types(`other.${service}`, 'SRV')).toEqual([]);
  });

  it('gets a small response, however often it is repeated in one message', () => {
    const questions = Array.from({ length: 200 }, () => ({ name: service, type: 'PTR' as const }));
    const response = decode(responseOf(answersTo(questions, own), { id: 1, questions }));
    expect([response.questions?.length, response.answers?.length]).toEqual([4, 4]);
  });

  it('is answered for any name that a node may have', async () => {
    await fc.assert(
      fc.property(fc.string({ minLength: 1, maxLength: 128, unit: 'grapheme' }), (nodeName) => {
        const questions = [{ name: service, type: 'PTR' as const }];
        const answers = answersTo(questions, { ...own, nodeName });
        const message = readMessage(responseOf(answers, undefined)) ?? {};
        const read = finder().read(message).addresses;
        expect(read.map(formatAddress)).toEqual(['10.0.0.1:7946']);
      }),
    );
  });
});

describe('a message', () => {
  it('may compress names with pointers to earlier ones', () => {
    const name = Buffer.from(questionOf('box.local', 'A')).subarray(12, -4);
    const header = Buffer.from('000084000000000200000000', 'hex');
    const record = Buffer.from('000100010000007800040a000001', 'hex');
    const bytes = Buffer.concat([header, name, record, Buffer.from('c00c', 'hex'), record]);
    const both = { type: 'A', name: 'box.local', data: '10.0.0.1' };
    expect(readMessage(bytes)?.answers).toMatchObject([both, both]);
  });

  it('with a loop of name pointers, or with too many names, is refused', () => {
    const loop = Buffer.from('000084000000000100000000c00c00010001000000780000', 'hex');
    expect(readMessage(loop)).toBeUndefined();
    const many = Buffer.alloc(mdnsMessageBytesMax);
    many.writeUInt16BE(0xffff, 6);
    expect(readMessage(many)).toBeUndefined();
    expect(readMessage(Buffer.alloc(mdnsMessageBytesMax + 1))).toBeUndefined();
  });

  // Without a limit on its counts, it keeps dns-packet busy for 0.3 s.
  it('that fuzzing once found to be slow is handled at once', () => {
    const bytes = Buffer.from(busyMessage, 'base64');
    const startedAt = cpuTimeMs();
    readMessage(bytes);
    expect(cpuTimeMs() - startedAt).toBeLessThan(50);
  });
});

const busyMessage = [
  'AAC13wABAM/Pz8+oAAAKAQAAAAAAAAoBAAAAAAMACgEAAAAAAAAKAQAAAAAAAAoA/wAAAAAACgEAAAAAAABhAWIK',
  'X3NlcmZfYmwAJgRfdGNwBWxvY2FsAAAQAAEACgHff////wAAAAAACgEAAAAAAAAK',
].join('');

it('junk is refused, and no address is found in it', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 512 }), (bytes) => {
      const message = readMessage(Buffer.from(bytes));
      expect(finder().read(message ?? {}).addresses).toEqual([]);
    }),
  );
});
