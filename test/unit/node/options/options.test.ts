import { hostname } from 'node:os';

import { describe, expect, it } from 'vitest';

import { FolkmootError } from '../../../../src/model/error.ts';
import { resolveOptions } from '../../../../src/node/options/options.ts';
import type { LimitsInput, NodeOptions } from '../../../../src/node/options/options.ts';
import { profiles } from '../../../../src/node/options/profiles.ts';

const loopback = { bind: '127.0.0.1:0' };
const key = Buffer.alloc(32, 7).toString('base64');

describe('options that are not given', () => {
  it('are those of a Serf agent', () => {
    const { runtime, runtimeKind, journalEntriesMax } = resolveOptions(loopback);
    expect(runtime.engine).toEqual({
      name: hostname(),
      tags: new Map(),
      probeIntervalMs: 1_000,
      probeTimeoutMs: 500,
      indirectChecks: 3,
      gossipIntervalMs: 200,
      gossipNodes: 3,
      gossipToTheDeadMs: 30_000,
      retransmitMult: 4,
      suspicionMult: 4,
      suspicionMaxTimeoutMult: 6,
      pushPullIntervalMs: 30_000,
      streamTimeoutMs: 10_000,
      awarenessMax: 8,
      gossipAtOnce: true,
      streamProbes: true,
      deadNodeReclaimMs: 0,
      allowedCidrs: [],
      packetBytesMax: 1_400,
      broadcastTimeoutMs: 5_000,
      leavePropagateDelayMs: 1_000,
      reapIntervalMs: 15_000,
      reconnectIntervalMs: 30_000,
      reconnectTimeoutMs: 86_400_000,
      tombstoneTimeoutMs: 86_400_000,
      recentIntentTimeoutMs: 300_000,
      eventSlots: 512,
      querySlots: 512,
      queryTimeoutMult: 16,
      userEventBytesMax: 512,
      queryBytesMax: 1_024,
      queryResponseBytesMax: 1_024,
      broadcastQueueMax: 4_096,
      membersMax: 100_000,
      coordinates: true,
      nameConflictResolution: true,
      tethers: true,
      consults: { merge: false, alive: false, timeoutMs: 5_000, acceptOnTimeout: false },
    });
    expect(runtime).toEqual({
      engine: runtime.engine,
      bind: { ip: '127.0.0.1', port: 0 },
      advertise: undefined,
      keys: [],
      label: '',
      compressedBytesMin: 65_536,
      receiveBufferBytes: 4_194_304,
    });
    expect({ runtimeKind, journalEntriesMax }).toEqual({
      runtimeKind: 'worker',
      journalEntriesMax: 10_000,
    });
  });

  it('listen on all addresses and advertise a private one', () => {
    const eth0 = { address: '10.0.0.4', family: 'IPv4', internal: false } as const;
    const { runtime } = resolveOptions(
      {},
      { eth0: [{ ...eth0, netmask: '255.0.0.0', mac: '', cidr: null }] },
    );
    expect(runtime.bind).toEqual({ ip: '0.0.0.0', port: 7_946 });
    expect(runtime.advertise).toEqual({ ip: '10.0.0.4', port: 0 });
  });

  it('may also be given as undefined', () => {
    expect(resolveOptions({ ...loopback, name: undefined, limits: undefined }).runtime.label).toBe(
      '',
    );
  });
});

describe('addresses', () => {
  it.each([
    ['127.0.0.1:80', { ip: '127.0.0.1', port: 80 }],
    ['127.0.0.1', { ip: '127.0.0.1', port: 7_946 }],
    ['[::1]:0', { ip: '::1', port: 0 }],
    ['::1', { ip: '::1', port: 7_946 }],
    ['[0:0::1]:5', { ip: '::1', port: 5 }],
  ])('to listen on may be written %s', (bind, expected) => {
    expect(resolveOptions({ bind }).runtime).toMatchObject({
      bind: expected,
      advertise: undefined,
    });
  });

  // Go: TestAdvertiseAddr
  it('to advertise have the bound port unless they name one', () => {
    const resolve = (advertise: string) =>
      resolveOptions({ ...loopback, advertise }).runtime.advertise;
    expect(resolve('10.0.0.1')).toEqual({ ip: '10.0.0.1', port: 0 });
    expect(resolve('10.0.0.1:5')).toEqual({ ip: '10.0.0.1', port: 5 });
  });
});

describe('a profile', () => {
  it('selects memberlist’s timing of the same name', () => {
    expect(resolveOptions({ ...loopback, profile: 'wan' }).runtime.engine.probeIntervalMs).toBe(
      5_000,
    );
  });

  it('can be overridden in part, and takes the other values from lan', () => {
    const { engine } = resolveOptions({ ...loopback, profile: { gossipNodes: 5 } }).runtime;
    expect(engine).toMatchObject({ ...profiles.lan, gossipNodes: 5 });
    const { engine: local } = resolveOptions({
      ...loopback,
      profile: { ...profiles.local, probeIntervalMs: 500 },
    }).runtime;
    expect(local).toMatchObject({ ...profiles.local, probeIntervalMs: 500 });
  });

  it('has the values of memberlist', () => {
    expect(Object.values(profiles).map((profile) => Object.values(profile))).toEqual([
      [1_000, 500, 3, 200, 3, 30_000, 4, 4, 6, 30_000, 10_000],
      [5_000, 3_000, 3, 500, 4, 60_000, 4, 6, 6, 60_000, 30_000],
      [1_000, 200, 1, 100, 3, 15_000, 2, 3, 6, 15_000, 1_000],
    ]);
  });
});

describe('limits', () => {
  it('reach the engine with the given values', () => {
    const limits = {
      awarenessMax: 9,
      gossipAtOnce: false,
      streamProbes: false,
      deadNodeReclaimMs: 11,
      packetBytesMax: 1_200,
      broadcastTimeoutMs: 13,
      leavePropagateDelayMs: 14,
      reapIntervalMs: 15,
      reconnectIntervalMs: 16,
      reconnectTimeoutMs: 17,
      tombstoneTimeoutMs: 18,
      recentIntentTimeoutMs: 19,
      eventSlots: 20,
      querySlots: 21,
      queryTimeoutMult: 22,
      userEventBytesMax: 23,
      queryBytesMax: 24,
      queryResponseBytesMax: 25,
      broadcastQueueMax: 26,
      membersMax: 27,
      coordinates: false,
      nameConflictResolution: false,
      tethers: false,
    } satisfies Required<LimitsInput>;
    expect(resolveOptions({ ...loopback, limits }).runtime.engine).toMatchObject(limits);
  });
});

describe('keys', () => {
  it('may be bytes or base64, the primary first and each once', () => {
    const second = new Uint8Array(16).fill(1);
    const { keys } = resolveOptions({ ...loopback, encryptKey: key, keys: [second, key] }).runtime;
    expect(keys.map((each) => each.length)).toEqual([32, 16]);
    expect(keys[0]).toEqual(new Uint8Array(32).fill(7));
  });

  it('are copied, so that wiping them at the caller does not change them', () => {
    const mine = new Uint8Array(16).fill(1);
    const { keys } = resolveOptions({ ...loopback, encryptKey: mine }).runtime;
    mine.fill(0);
    expect(keys[0]).toEqual(new Uint8Array(16).fill(1));
  });

  it.each(['', 'not base64', key.slice(0, -1), Buffer.alloc(20).toString('base64')])(
    'are refused without being shown: %j',
    (encryptKey) => {
      const error = refusal({ ...loopback, encryptKey });
      expect(error.details).toEqual({ option: 'encryptKey', value: '(hidden)' });
      expect(error.message).toMatch(/: '\(hidden\)'\. Give 16, 24 or 32 bytes/);
    },
  );
});

describe('tags', () => {
  it('may be an object or a Map, and are copied', () => {
    const tags = new Map([['__proto__', 'yes']]);
    const resolved = resolveOptions({ ...loopback, tags }).runtime.engine.tags;
    tags.clear();
    expect([...resolved]).toEqual([['__proto__', 'yes']]);
    expect(resolveOptions({ ...loopback, tags: { a: '1' } }).runtime.engine.tags.get('a')).toBe(
      '1',
    );
  });

  // Go: TestDelegate_NodeMeta_New
  // Differs from TestDelegate_NodeMeta_New: Tags that are too large are refused with
  // `ERR_TAGS_SIZE` instead of a panic.
  it('are refused above 512 bytes, and the error gives their size', () => {
    const error = refusal({ ...loopback, tags: { a: 'x'.repeat(600) } });
    expect(error.code).toBe('ERR_TAGS_SIZE');
    expect(error.details['bytesMax']).toBe(512);
    expect(error.details['bytes']).toBeGreaterThan(600);
  });
});

describe('an invalid option', () => {
  const wrong: readonly (readonly [string, NodeOptions])[] = [
    ['name', { name: '' }],
    ['name', { name: 'ö'.repeat(65) }],
    ['bind', { bind: 'localhost:1' }],
    ['bind', { bind: '127.0.0.1:99999' }],
    ['advertise', { advertise: ':1' }],
    ['tags', { tags: ['role=web'] as unknown as Record<string, string> }],
    ['label', { label: 'l'.repeat(256) }],
    ['allowedCidrs', { allowedCidrs: ['10.0.0.0/33'] }],
    ['allowedCidrs', { allowedCidrs: ['10.0.0.0/8'] }],
    ['profile.probeIntervalMs', { profile: { probeIntervalMs: 0 } }],
    ['profile.probeTimeoutMs', { profile: { probeTimeoutMs: 1_001 } }],
    ['profile.gossipNodes', { profile: { gossipNodes: 1.5 } }],
    ['limits.membersMax', { limits: { membersMax: NaN } }],
    ['limits.coordinates', { limits: { coordinates: 1 as unknown as boolean } }],
    ['receiveBufferBytes', { receiveBufferBytes: 1 }],
    ['journalEntriesMax', { journalEntriesMax: 0 }],
  ];

  it.each(wrong)('is named, with its value and a remedy: %s', (option, options) => {
    const error = refusal({ ...loopback, ...options });
    expect(error.code).toBe('ERR_OPTION');
    expect(error.details).toMatchObject({ option });
    expect(error.message).toContain(option);
    expect(error.message).toMatch(/ Give /);
  });

  it('maps compression to a minimum size: every message as in Serf, or none', () => {
    const compressedFrom = (compression: boolean): number =>
      resolveOptions({ ...loopback, compression }).runtime.compressedBytesMin;
    expect(compressedFrom(true)).toBe(0);
    expect(compressedFrom(false)).toBe(Infinity);
  });

  it('of the wrong type is refused at run time, by its name', () => {
    const wrongTypes = {
      profile: 'fast',
      compression: 'yes',
      runtime: 'thread',
      tags: { a: 1 },
      logger: {},
      limits: 7,
      keys: 'k',
    };
    for (const [option, value] of Object.entries(wrongTypes)) {
      const error = refusal({ ...loopback, [option]: value });
      expect(String(error.details['option'])).toContain(option);
    }
  });

  it('with a mistyped name is not silently ignored', () => {
    const error = refusal({ ...loopback, encryptkey: key } as NodeOptions);
    expect(error.message).toBe("There is no option encryptkey. Did you mean 'encryptKey'?");
    const nested = refusal({ ...loopback, profile: { probeInterval: 1 } } as NodeOptions);
    expect(nested.message).toContain(
      "no option profile.probeInterval. Did you mean 'probeInterval",
    );
    expect(refusal({ ...loopback, zzz: 1 } as NodeOptions).message).toContain(
      'Known are: name, bind',
    );
  });
});

function refusal(options: NodeOptions): FolkmootError {
  try {
    resolveOptions(options);
  } catch (error) {
    if (FolkmootError.is(error)) return error;
    throw error;
  }
  throw new Error('it was not refused');
}
