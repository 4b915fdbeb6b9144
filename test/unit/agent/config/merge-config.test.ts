/** Merging configurations: which value wins, which values add up, and which source is named for each. */

import { describe, expect, it } from 'vitest';

import { mergeSources } from '../../../../src/agent/config/config-source.ts';
import { mergeConfig, overlayConfig } from '../../../../src/agent/config/merge-config.ts';

describe('files', () => {
  // Go: TestMergeConfig
  it('override strings and numbers, append to lists, merge tags, and keep the keys that they omit', () => {
    const first = {
      nodeName: 'foo',
      protocol: 4,
      bind: '127.0.0.1',
      leaveOnTerminate: true,
      startJoin: ['a'],
      eventHandlers: ['x.sh'],
      tags: new Map([
        ['role', 'test'],
        ['dc', 'east'],
      ]),
      retryIntervalMs: 15_000,
      mdns: { interface: 'eth0' },
    };
    const second = {
      nodeName: 'bar',
      protocol: -1,
      bind: '',
      leaveOnTerminate: false,
      startJoin: ['b'],
      eventHandlers: ['y.sh'],
      tags: new Map([['role', 'web']]),
      retryIntervalMs: 0,
      mdns: { disableIpv6: true },
    };
    expect(mergeConfig(first, second)).toEqual({
      nodeName: 'bar',
      protocol: 4,
      bind: '127.0.0.1',
      leaveOnTerminate: true,
      startJoin: ['a', 'b'],
      eventHandlers: ['x.sh', 'y.sh'],
      tags: new Map([
        ['role', 'web'],
        ['dc', 'east'],
      ]),
      retryIntervalMs: 15_000,
      mdns: { interface: 'eth0', disableIpv6: true },
    });
  });

  it('are merged without changing the inputs', () => {
    const first = { startJoin: ['a'], tags: new Map([['a', '1']]) };
    mergeConfig(first, { startJoin: ['b'], tags: new Map([['b', '2']]) });
    expect(first).toEqual({ startJoin: ['a'], tags: new Map([['a', '1']]) });
  });

  it('can switch a setting of Serf off only if no other file switches it on', () => {
    expect(mergeConfig({ enableCompression: false })).toEqual({ enableCompression: false });
    expect(mergeConfig({ replayOnJoin: true }, { replayOnJoin: false })).toEqual({
      replayOnJoin: true,
    });
  });

  it.each(['allowUnencrypted', 'enableScriptChecks', 'allowUnauthenticatedRpc', 'registry'])(
    'let the last file decide on %s, which Serf lacks',
    (name) => {
      expect(mergeConfig({ [name]: true }, { [name]: false }, {})).toEqual({ [name]: false });
      expect(mergeConfig({ [name]: false }, { [name]: true }, {})).toEqual({ [name]: true });
    },
  );
});

describe('flags and variables', () => {
  it('can switch off what a file switched on', () => {
    expect(overlayConfig({ replayOnJoin: true }, { replayOnJoin: false })).toEqual({
      replayOnJoin: false,
    });
  });

  it('can set zero where zero has a meaning', () => {
    const file = { handlerTimeoutMs: 30_000, dnsTtlMs: 5_000, retryIntervalMs: 9_000 };
    const zero = { handlerTimeoutMs: 0, dnsTtlMs: 0, retryIntervalMs: 0 };
    expect(overlayConfig(file, zero)).toEqual({ ...zero, retryIntervalMs: 9_000 });
  });

  it('come after files, and flags after variables', () => {
    const { config } = mergeSources(
      [{ where: 'a.json', config: { nodeName: 'file', zone: 'file', startJoin: ['file'] } }],
      [{ where: 'FOLKMOOT_ZONE', config: { zone: 'variable', startJoin: ['variable'] } }],
      [{ where: '-zone', config: { zone: 'flag', startJoin: ['flag'] } }],
    );
    expect(config).toEqual({
      nodeName: 'file',
      zone: 'flag',
      startJoin: ['file', 'variable', 'flag'],
    });
  });

  it('are named as the source of a value, and so are files', () => {
    const { origin } = mergeSources(
      [{ where: 'a.json', config: { nodeName: 'file', zone: 'file' } }],
      [],
      [{ where: '-zone', config: { zone: 'flag' } }],
    );
    expect(origin('nodeName')).toBe('a.json: node_name');
    expect(origin('zone')).toBe('-zone');
    expect(origin('bind')).toBe('-bind (or bind)');
    expect(origin('rpcAuth')).toBe('rpc_auth (or FOLKMOOT_RPC_AUTH)');
  });
});
