/** How seeds are read, and which names a look-up asks for. */

import { Session } from 'node:inspector/promises';
import type { HeapProfiler } from 'node:inspector';

import { describe, expect, it } from 'vitest';

import type { FolkmootError } from '../../../src/model/error.ts';
import { parseSeeds } from '../../../src/node/seeding/seed-options.ts';
import {
  hostsEntries,
  resolverOption,
  searchNames,
  withOverrides,
} from '../../../src/seeds/resolver-files.ts';

const names = (...seeds: unknown[]) =>
  parseSeeds({ seeds: seeds as string[] }).sources.map(({ name }) => name);

function refusal(seed: unknown): string {
  try {
    names(seed);
  } catch (error) {
    const { code, message, details } = error as FolkmootError;
    return JSON.stringify([code, message, details]);
  }
  throw new Error('it was taken');
}

describe('seeds', () => {
  it('are one source for all addresses, and one for each other seed, each with a unique name', () => {
    const seeds = ['peers', '10.0.0.1', ' peers:1\r', '[::1]:2', 'peers', '_gossip._tcp.shop'];
    const providers = [
      'provider=k8s',
      'label_selector="app in (a, b)"  provider=k8s',
      'provider=mdns cluster=shop',
    ];
    expect(
      names(...seeds, ...providers, 'exec=./find.sh --token=abc', 'exec=TOKEN=abc find'),
    ).toEqual([
      'addresses',
      'peers',
      'peers:1',
      '_gossip._tcp.shop',
      'provider=k8s',
      'provider=k8s (2)',
      'provider=mdns',
      'exec=./find.sh',
      'exec=…',
    ]);
  });

  it.each([
    ['provider=aws secret_access_key=hush', /no seed provider .{1,2}aws.*exec=COMMAND/],
    ['provider=constructor token=hush', /no seed provider/],
    ['provder=aws secret_access_key=hush', /provder=….*provider=…/],
    ['provider=k8s label_selector="app=hush', /cannot be read after character 12/],
    ['provider=k8s namespace=a namespace=hush', /namespace twice/],
    ['provider=k8s label_selecter=hush', /Did you mean 'label_selector'/],
    [
      'provider=mdns service=consul domain=local',
      /service=consul domain=local belongs to go-discover.*cluster=NAME/,
    ],
    ['provider = k8s port = 0', /k8s.port is not valid: '0'/],
    ['provider=mdns', /add cluster=NAME/],
    ['provider=mdns cluster=a..b', /not a valid mDNS name/],
    ['exec= ', /needs a command/],
    ['', /Give 'host'/],
    ['10.0.1', /Give 'host'/],
    [7946, /Give 'host'/],
  ])('refuse %j by name, and repeat no value', (seed, text) => {
    expect(refusal(seed)).toContain('ERR_OPTION');
    expect(refusal(seed)).toMatch(text);
    expect(refusal(seed)).not.toContain('hush');
  });

  it.each([
    'provider = k8s namespace = shop',
    'provider =k8s  label_selector = "app = web" port= 1',
    '"provider"="k8s" "namespace" = shop',
    'provider=k8s namespace= port=1',
    'provider=k8s namespace=  "port" = 1 host_network=',
  ])('are taken as go-discover spells them: %s', (seed) => {
    expect(names(seed)).toEqual(['provider=k8s']);
  });

  it('must be a list', () => {
    expect(() => parseSeeds({ seeds: 'peers' as never })).toThrow('Give a list');
  });
});

describe('a look-up', () => {
  const pod =
    'search shop.svc.cluster.local svc.cluster.local\r\nnameserver 10.0.0.10\noptions ndots:5 # of the kubelet\n';

  it.each([
    [
      'peers.shop',
      pod,
      ['peers.shop.shop.svc.cluster.local', 'peers.shop.svc.cluster.local', 'peers.shop'],
    ],
    ['peers.shop.', pod, ['peers.shop.']],
    ['a.b', 'domain old\nsearch lan .\n', ['a.b', 'a.b.lan']],
    ['a', '; search old\ndomain lan', ['a.lan', 'a']],
    ['a', '', ['a']],
  ])('of %s follows resolv.conf', (name, conf, expected) => {
    expect(searchNames(name, conf)).toEqual(expected);
  });

  it('lets the environment override resolv.conf', () => {
    const conf = withOverrides(pod, { LOCALDOMAIN: 'staging', RES_OPTIONS: 'ndots:1 timeout:3' });
    expect(searchNames('a.b', conf)).toEqual(['a.b', 'a.b.staging']);
    expect(resolverOption('timeout', conf)).toBe(3);
    expect(searchNames('a.b', withOverrides(pod, {}))).toEqual(searchNames('a.b', pod));
  });

  it('takes every line of the hosts file that has the name, in any letter case', () => {
    const hosts =
      '10.0.0.1\tweb Peers\r\n# 10.0.0.2 peers\n10.0.0.3 other # peers\n  fd00::4 peers\npeers\n';
    expect(hostsEntries('PEERS', hosts)).toEqual(['10.0.0.1', 'fd00::4']);
    expect(hostsEntries('peers', '10.0.0.1 peers.test\n10.0.0.2 peers')).toEqual(['10.0.0.2']);
  });

  it('makes no garbage for the other lines of a large hosts file', async () => {
    const lines = Array.from({ length: 150_000 }, (_, at) => `0.0.0.0 ads-${at}.example`);
    const hosts = [...lines, '127.0.0.1 localhost'].join('\n');
    const bytes = await bytesAllocatedBy(() => {
      expect(hostsEntries('localhost', hosts)).toEqual(['127.0.0.1']);
    });
    expect(bytes).toBeLessThan(2 * hosts.length);
  });
});

async function bytesAllocatedBy(work: () => void): Promise<number> {
  const session = new Session();
  session.connect();
  const withGarbage: object = {
    includeObjectsCollectedByMinorGC: true,
    includeObjectsCollectedByMajorGC: true,
  };
  await session.post('HeapProfiler.startSampling', withGarbage);
  work();
  const { profile } = await session.post('HeapProfiler.stopSampling');
  session.disconnect();
  const sizeOf = ({ selfSize, children }: HeapProfiler.SamplingHeapProfileNode): number =>
    children.reduce((sum, child) => sum + sizeOf(child), selfSize);
  return sizeOf(profile.head);
}
