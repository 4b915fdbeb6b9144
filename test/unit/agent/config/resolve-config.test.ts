/** A merged configuration gets Serf's defaults, and an error or a warning where it breaks Serf's rules. */

import { describe, expect, it } from 'vitest';

import type { AgentConfig } from '../../../../src/agent/config/agent-config.ts';
import { configKeys } from '../../../../src/agent/config/config-keys.ts';
import { resolveConfig } from '../../../../src/agent/config/resolve-config.ts';
import { FolkmootError } from '../../../../src/model/error.ts';
import { resolveOptions } from '../../../../src/node/options/options.ts';
import type { ServiceInput } from '../../../../src/registry/api.ts';
import { network, resolve } from './resolve-fixture.ts';

const key = Buffer.alloc(32, 7).toString('base64');

it('resolving a configuration reads every key', async () => {
  const read = new Set<string | symbol>();
  const config = new Proxy<AgentConfig>(
    // What some of the others are read with.
    { discover: 'cluster', enableSyslog: true, httpAddr: '127.0.0.1:0' },
    {
      get: (target, name) => {
        read.add(name);
        return Reflect.get(target, name) as unknown;
      },
    },
  );
  await resolveConfig(
    { config, origin: String, originOf: String },
    { hostName: 'host-1', network },
  );
  expect(Object.keys(configKeys).filter((name) => !read.has(name))).toEqual([]);
});

describe('an agent without any configuration', () => {
  it('has the defaults of a Serf agent', async () => {
    const { node, rpc, ...rest } = await resolve({});
    expect(node).toMatchObject({ name: 'host-1', bind: '0.0.0.0:7946', profile: 'lan' });
    expect(node).toMatchObject({ compression: undefined, tags: new Map(), label: '' });
    expect(node.limits).toEqual({
      broadcastTimeoutMs: 5_000,
      nameConflictResolution: true,
      coordinates: true,
      tethers: true,
    });
    expect(rpc).toEqual({
      listen: { ip: '127.0.0.1', port: 7_373 },
      authKey: '',
      allowUnauthenticated: false,
    });
    expect(rest).toMatchObject({
      log: { level: 'INFO', format: 'serf', syslogFacility: undefined },
      handlers: { specs: [], timeoutMs: 0, concurrency: 1 },
      join: { start: [], retry: [], retriesMax: 0, retryIntervalMs: 30_000, replay: false },
      discovery: undefined,
      registry: undefined,
      leaveOnTerminate: false,
      skipLeaveOnInterrupt: false,
      warnings: [],
      notices: [],
    });
  });
});

describe('an agent with settings for its node', () => {
  it('passes each value to the matching option of the node', async () => {
    const { node } = await resolve({
      bind: '127.0.0.1',
      encryptKey: key,
      snapshotPath: '/var/x.snap',
      rejoinAfterLeave: true,
      enableCompression: true,
      label: 'blue',
      profile: 'wan',
      userEventSizeLimit: 600,
      querySizeLimit: 2_000,
      queryResponseSizeLimit: 3_000,
      reconnectIntervalMs: 4_000,
      reconnectTimeoutMs: 1.5,
      tombstoneTimeoutMs: 6_000,
      broadcastTimeoutMs: 7_000,
      disableNameResolution: true,
      disableCoordinates: true,
      disableTethers: true,
    });
    const { runtime } = resolveOptions({ ...node, logger: false });
    expect(runtime).toMatchObject({
      bind: { ip: '127.0.0.1', port: 7_946 },
      keys: [new Uint8Array(32).fill(7)],
      snapshot: { path: '/var/x.snap', rejoinAfterLeave: true },
      compressedBytesMin: 0,
      label: 'blue',
      engine: {
        name: 'host-1',
        probeIntervalMs: 5_000,
        userEventBytesMax: 600,
        queryBytesMax: 2_000,
        queryResponseBytesMax: 3_000,
        reconnectIntervalMs: 4_000,
        // Go takes fractions of a millisecond.
        reconnectTimeoutMs: 2,
        tombstoneTimeoutMs: 6_000,
        broadcastTimeoutMs: 7_000,
        nameConflictResolution: false,
        coordinates: false,
        tethers: false,
      },
    });
  });

  it('keeps the agent’s own settings', async () => {
    const resolved = await resolve({
      logLevel: 'warn',
      logFormat: 'json',
      enableSyslog: true,
      syslogFacility: 'LOCAL3',
      handlerTimeoutMs: 3_000,
      handlerConcurrency: 4,
      statsiteAddr: 'statsite:1',
      statsdAddr: 'statsd:2',
      startJoin: ['a'],
      retryJoin: ['b'],
      retryMaxAttempts: 5,
      retryIntervalMs: 6_000,
      replayOnJoin: true,
      leaveOnTerminate: true,
    });
    expect(resolved).toMatchObject({
      log: { level: 'WARN', format: 'json', syslogFacility: 'LOCAL3' },
      handlers: { timeoutMs: 3_000, concurrency: 4 },
      metrics: { statsiteAddr: 'statsite:1', statsdAddr: 'statsd:2' },
      join: { start: ['a'], retry: ['b'], retriesMax: 5, retryIntervalMs: 6_000, replay: true },
      leaveOnTerminate: true,
      skipLeaveOnInterrupt: false,
    });
    expect(await resolve({ skipLeaveOnInterrupt: true })).toMatchObject({
      leaveOnTerminate: false,
      skipLeaveOnInterrupt: true,
    });
  });
});

describe('tags', () => {
  it('include the role, with a deprecation warning', async () => {
    const { tags, warnings } = await resolve({ role: 'web', tags: new Map([['dc', 'east']]) });
    expect(tags).toEqual(
      new Map([
        ['dc', 'east'],
        ['role', 'web'],
      ]),
    );
    expect(warnings).toEqual([
      "Deprecation warning: 'role' has been replaced with 'tags' (a.json: role).",
    ]);
  });

  // Go: TestAgentTagsFile_BadOptions
  it.each([{ tags: new Map([['a', 'b']]) }, { role: 'web' }])(
    'are refused in the configuration if there is a tags file: %o',
    async (config) => {
      await expect(resolve({ ...config, tagsFile: 'tags.json' })).rejects.toThrow(
        /Tags config not allowed while using tag files\. Drop a\.json: tags_file, or put/,
      );
    },
  );
});

describe('the encryption key', () => {
  // Go: TestConfigEncryptBytes
  it('is decoded from base64, and may be left out', async () => {
    expect((await resolve({ encryptKey: key })).node.encryptKey).toEqual(
      new Uint8Array(32).fill(7),
    );
    expect((await resolve({})).node.encryptKey).toBeUndefined();
  });

  it('is not shown in the error if it is not a valid key', async () => {
    const refused = resolve({ encryptKey: 'hunter2' });
    await expect(refused).rejects.toThrow(/^a\.json: encrypt_key: Invalid encryption key: give/);
    await expect(refused).rejects.not.toThrow(/hunter2/);
  });

  it('can have a spare key, which is never used alone', async () => {
    const { node } = await resolve({ encryptKey: key, spareKey: key });
    expect(node.keys).toEqual([node.encryptKey]);
    await expect(resolve({ spareKey: key })).rejects.toThrow('Set encrypt_key too');
    await expect(resolve({ encryptKey: key, spareKey: 'x' })).rejects.toThrow(/spare_key.*Invalid/);
  });

  // Go: TestAgentKeyringFile_BadOptions
  it('is refused together with a keyring', async () => {
    await expect(resolve({ encryptKey: key, keyringFile: 'ring.json' })).rejects.toThrow(
      /Encryption key not allowed while using a keyring/,
    );
    expect((await resolve({ keyringFile: 'ring.json' })).node.keyringFile).toBe('ring.json');
  });
});

describe('an interval or timeout that is too short', () => {
  it('is raised to a second, with a warning', async () => {
    const { join, node, warnings } = await resolve({
      retryIntervalMs: 500,
      broadcastTimeoutMs: -5_000,
    });
    expect(join.retryIntervalMs).toBe(1_000);
    expect(node.limits?.broadcastTimeoutMs).toBe(1_000);
    expect(warnings).toEqual([
      'a.json: retry_interval: 500ms is too short, 1s is taken.',
      expect.stringContaining('broadcast_timeout'),
    ]);
  });
});

describe('the RPC port', () => {
  it.each(['0.0.0.0', ':7373', '10.0.0.5:7373', '[::]:7373'])(
    'at %s needs an auth key, or explicit permission to run without one',
    async (rpcAddr) => {
      await expect(resolve({ rpcAddr })).rejects.toThrow(
        /^a\.json: rpc_addr: The RPC address .* no rpc_auth is set.*Set rpc_auth/,
      );
      expect((await resolve({ rpcAddr, rpcAuth: 'x' })).rpc.authKey).toBe('x');
      const { rpc } = await resolve({ rpcAddr, allowUnauthenticatedRpc: true });
      expect(rpc.allowUnauthenticated).toBe(true);
    },
  );

  it('defaults to Serf’s port number', async () => {
    expect((await resolve({ rpcAddr: '127.0.0.2' })).rpc.listen).toEqual({
      ip: '127.0.0.2',
      port: 7_373,
    });
  });
});

describe('a setting that Serf ignores or lacks', () => {
  it('switches coordinates and compression off', async () => {
    const off = await resolve({ disableCoordinates: true, enableCompression: false });
    expect(off.node).toMatchObject({ compression: false, limits: { coordinates: false } });
    expect((await resolve({ disableCompression: true })).node.compression).toBe(false);
    expect((await resolve({ enableCompression: true })).node.compression).toBe(true);
  });

  it('switches tethers off', async () => {
    expect((await resolve({})).node.limits?.tethers).toBe(true);
    expect((await resolve({ disableTethers: true })).node.limits?.tethers).toBe(false);
  });

  it('validates the node’s name on request, also if that is the host name', async () => {
    const validateNodeNames = true;
    expect((await resolve({ validateNodeNames, nodeName: 'web-1.a' })).node.name).toBe('web-1.a');
    expect((await resolve({ nodeName: 'a b' })).node.name).toBe('a b');
    await expect(resolve({ validateNodeNames, nodeName: 'a b' })).rejects.toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringMatching(
        /^a\.json: node_name: .*invalid characters: 'a b'\. Use letters.*or drop a\.json: validate_node_names/,
      ) as string,
    });
  });

  it('causes a warning for a rejoin without a snapshot, and for an older protocol', async () => {
    const { warnings } = await resolve({ rejoinAfterLeave: true, protocol: 4 });
    expect(warnings).toEqual([
      expect.stringContaining('Protocol 4 was asked for'),
      expect.stringContaining('rejoin_after_leave does nothing without a snapshot'),
    ]);
  });
});

/** As a file may have it, whatever its types. */
const services = (service: object): AgentConfig => ({ services: [service as ServiceInput] });

describe('an invalid configuration', () => {
  it.each<[AgentConfig, RegExp]>([
    [
      { bind: 'a:b:c' },
      /^a\.json: bind: 'a:b:c' is not a valid address\. Write it as 10\.0\.0\.1:7946/,
    ],
    [{ bind: 'nowhere.example' }, /the host 'nowhere\.example' is unknown \(ENOTFOUND\)\. Give an/],
    [{ bind: '127.0.0.1:70000' }, /is not a valid address/],
    [{ advertise: ':55' }, /^a\.json: advertise: ':55' is not a valid address/],
    [{ interface: 'eth9' }, /there is no network interface 'eth9'\. There are: lo, eth0, dummy/],
    [{ interface: 'dummy' }, /Failed to find usable address for interface 'dummy'/],
    [{ interface: 'lo', bind: '10.0.0.5' }, /Interface 'lo' has no '10\.0\.0\.5' address/],
    [
      { bind: '127.0.0.1:9000', rpcAddr: '127.0.0.1:9000' },
      /^a\.json: rpc_addr: 127\.0\.0\.1:9000 is the address of gossip .* Give RPC another port/,
    ],
    [{ nodeName: 'x'.repeat(200) }, /^a\.json: node_name: .*at most 128 bytes/],
    [{ tags: new Map([['a', 'x'.repeat(600)]]) }, /^a\.json: tags: .*512 is the most/],
    [{ label: 'x'.repeat(300) }, /at most 255 bytes/],
    [
      { logLevel: 'FOO' },
      /Invalid log level: FOO\. Valid log levels are: \[TRACE DEBUG INFO WARN ERR\]/,
    ],
    [{ logFormat: 'xml' }, /Invalid log format: xml\. There are serf, json, journald/],
    [{ profile: 'foo' }, /Unknown profile: foo\. Give lan, wan or local/],
    [{ protocol: 6 }, /Protocol version '6' is not in the range: \[2, 5\]/],
    [{ protocol: 1 }, /Protocol version '1'/],
    [{ userEventSizeLimit: 10_000 }, /10000 is not possible\. Give 1 to 9216/],
    [{ querySizeLimit: -1 }, /^a\.json: query_size_limit: -1 is not possible/],
    [{ reconnectIntervalMs: -5 }, /reconnect_interval: -5ms is not possible/],
    [{ handlerConcurrency: 257 }, /257 is not possible\. Give 1 to 256/],
    [{ mdnsInterface: 'eth0' }, /An mDNS interface is of use with -discover only/],
    [{ dnsTtlMs: -5_000 }, /^a\.json: dns_ttl: -5s is not possible\. Give 0s to 24h0m0s/],
    [{ startJoin: ['', 'a:b:c'] }, /^a\.json: start_join: '' is not a valid address\. Write it as/],
    [services({ Service: 'web', port: 80 }), /services: number 1: .* Did you mean 'service'\?/],
    [services({ service: 'web', port: '80' }), /services: web: Option port is not valid: '80'/],
    [{ discover: 'c', mdns: { disableIpv4: true, disableIpv6: true } }, /both disabled/],
  ])('%o is refused with a remedy', async (config, text) => {
    const refused = resolve(config);
    await expect(refused).rejects.toThrow(text);
    await expect(refused).rejects.toSatisfy((error) => FolkmootError.is(error));
  });
});
