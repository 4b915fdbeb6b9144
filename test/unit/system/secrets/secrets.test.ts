/** What errors show of a URL, and of a mistyped check or seed. */

import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';

import { parseAgentFlags } from '../../../../src/agent/config/agent-flags.ts';
import { decodeConfig } from '../../../../src/agent/config/decode-config.ts';
import { parseSeeds } from '../../../../src/node/seeding/seed-options.ts';
import { resolveChecks } from '../../../../src/registry/options/check-options.ts';
import {
  secretsOfEnvironment,
  redactAddress,
  redactUrl,
  withoutOwnSecrets,
  withoutSecrets,
} from '../../../../src/system/secrets/secrets.ts';
import { resolve } from '../../agent/config/resolve-fixture.ts';

/** All that a logger could print of the error, with its details and causes. */
function thrownBy(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    return inspect(error, { depth: Infinity }).replaceAll(/^\s+at .*$/gm, '');
  }
  throw new Error('it was taken');
}

it.each([
  ['http://me:hush@a/up?token=hush&all#hush', 'http://a/up?token=…&all'],
  ['http://a/up?hush', 'http://a/up?…'],
  ['http://a/up?aHVzaA==', 'http://a/up?…'],
  ['http://a/up?v=1&Hush123', 'http://a/up?v=…&…'],
  ['http://me:hu/sh?@a:x/up', 'http://a:x/up'],
  ['me:hush@db:5432', 'db:5432'],
  ['/up?hush', '/up?…'],
])('the URL %s is shown as %s', (url, shown) => {
  expect(redactUrl(url)).toBe(shown);
});

it.each(['', 'a:b:c', '10.0.1', '10.0.0.1 10.0.0.2', '[::1', 'web:99999'])(
  'the mistyped address %j is shown whole',
  (text) => {
    expect(redactAddress(text)).toBe(text);
  },
);

it('an output keeps the ordinary words that inherited variables hold', () => {
  const secrets = secretsOfEnvironment({
    SORT_KEY: 'created',
    BASIC_AUTH: 'disabled',
    REDISCLI_AUTH: 'hushredis',
    API_KEY: 'hush1234',
    DB_PASSWORD: 'hushdb',
    SERF_RPC_AUTH: 'hushrpc',
  });
  const output = 'created disabled REDISCLI_AUTH=hushredis hush1234 hushdb hushrpc';
  expect(withoutSecrets(output, secrets)).toBe('created disabled … … … …');
});

it("a response loses the agent's own secrets, and no other byte", () => {
  const harmless = {
    SERF_TAG_SHARD_KEY: 'customer-1',
    FOLKMOOT_SERVICES: '[{"service":"web"}]',
    DB_PASSWORD: 'postgres',
  };
  const environment = { ...harmless, SERF_RPC_AUTH: 'hush-ü\n', FOLKMOOT_CHECKS: '["hush"]' };
  const data = Buffer.from(`\u00FF\0${Object.values(harmless).join()}`, 'latin1');
  const response = (end: string) => Buffer.concat([data, Buffer.from(end)]);
  expect(withoutOwnSecrets(response('hush-ü FOLKMOOT_CHECKS=["hush"]'), environment)).toEqual(
    response('… …'),
  );
});

describe('the error for a mistyped', () => {
  it.each([
    'x --token=hush-hush',
    'usr=x --token=hush-hush',
    'usr=TOKEN=hush-hush x',
    'TOKEN=hush-hush x',
    'x --token hush-hush==',
  ])('handler shows no secret of %j', async (spec) => {
    const { fault } = (await resolve({ eventHandlers: [spec] })).handlers;
    expect(fault?.message).toContain('Invalid event script');
    expect(inspect(fault, { depth: Infinity })).not.toContain('hush');
  });

  it.each([
    ['checks', { http: '/up?hush' }],
    ['checks[0]', ['/up?hush']],
    ['checks[0].http', [{ http: '/up?hush' }]],
    ['checks[0].http', [{ http: 'web/up?hush' }]],
    ['checks[0].http', [{ http: { url: 'http://a/?hush' } }]],
    ['checks[0].method', [{ http: 'http://a/', method: 'GET /up?hush' }]],
    ['checks[0].headers', [{ http: 'http://a/', headers: 'hush' }]],
    ['checks[0].headers', [{ http: 'http://a/', headers: ['Authorization: hush'] }]],
    [
      'checks[0].headers.Authorization…',
      [{ http: 'http://a/', headers: { 'Authorization: hush': 1 } }],
    ],
    ['checks[0].tls', [{ http: 'http://a/', tls: 'hush' }]],
    ['checks[0].tcp', [{ tcp: 'redis://:hush@db:6379' }]],
    ['checks[0].tcp', [{ tcp: 'hush@db:6379' }]],
    ['checks[0].script', [{ script: 'check hush' }]],
    ['checks[0].script', [{ script: ['check', 'hush', 1] }]],
    ['checks[0].env', [{ script: ['check'], env: 'TOKEN=hush' }]],
    ['checks[0].run', [{ run: 'check --token hush' }]],
  ])('check names %s, and no secret of %j', (option, checks) => {
    const error = thrownBy(() =>
      resolveChecks(checks, { address: 'a', port: 0 }, { checksMax: 1 }),
    );
    expect(error).toContain(`Option ${option} is not valid`);
    expect(error).not.toContain('hush');
  });

  const seeds = [
    'exec ./find --token hush',
    'https://me:hush@seeds.test/list',
    'Provider=aws key=hush',
    'provider=aws,key=hush',
    'provider=k8s namespace=shop,token=hush',
  ];

  it.each([...seeds, ['exec=find hush'], { token: 'hush' }])(
    'seed shows no secret of %j',
    (seed) => {
      expect(thrownBy(() => parseSeeds({ seeds: [seed as string] }))).not.toContain('hush');
    },
  );

  it('seed of an agent shows no secret', async () => {
    const { warnings, join } = await resolve({ retryJoin: seeds });
    expect([...warnings, ...join.refused]).toHaveLength(seeds.length);
    expect(inspect([warnings, join.refused])).not.toContain('hush');
    const file = JSON.stringify({ retry_join: seeds[0] });
    expect(thrownBy(() => decodeConfig(file, 'a.json'))).not.toContain('hush');
    const unquoted = ['-retry-join', 'provider=aws', 'key=hush'];
    expect(thrownBy(() => parseAgentFlags(unquoted))).not.toContain('hush');
  });
});
