/** A client refuses invalid options when it is created, and not at its first request. */

import Fastify from 'fastify';
import { describe, expect, it } from 'vitest';

import { folkmoot } from '../../../src/plugins/fastify/index.ts';
import type { FolkmootFastifyOptions } from '../../../src/plugins/fastify/index.ts';
import { registerResolver } from '../../../src/clients/grpc/index.ts';
import { RegistryAgent, RegistryHttpsAgent } from '../../../src/clients/http/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { registryDispatcher, registryInterceptor } from '../../../src/clients/undici/index.ts';
import { FakeNode } from '../../support/fakes/fake-node.ts';

type Options = Readonly<Record<string, unknown>>;

const clients: readonly (readonly [string, (registry: Registry, options: Options) => unknown])[] = [
  ['registryDispatcher', registryDispatcher],
  ['registryInterceptor', registryInterceptor],
  ['RegistryAgent', (registry, options) => new RegistryAgent(registry, options)],
  ['RegistryHttpsAgent', (registry, options) => new RegistryHttpsAgent(registry, options)],
  ['registerResolver', registerResolver],
];
/** Those whose options are all their own. */
const strict = clients.filter(([name]) => !name.endsWith('Agent'));

describe.each(clients)('%s', (_, make) => {
  it('refuses a value that is not a registry', () => {
    for (const given of [undefined, null, {}, new FakeNode()] as unknown as Registry[]) {
      expect(() => make(given, {})).toThrow(/createRegistry/);
    }
  });

  it('refuses what the registry would refuse at the first request', async () => {
    const registry = await new FakeNode().open();
    expect(() => make(registry, {})).not.toThrow();
    expect(() => make(registry, { healthy: 'yes' })).toThrow(/Option healthy is not valid: 'yes'/);
  });
});

it.each(strict)('%s says which option was meant', async (_, make) => {
  const registry = await new FakeNode().open();
  expect(() => make(registry, { helthy: true })).toThrow(
    /no option helthy. Did you mean 'healthy'/,
  );
});

const everywhere: readonly (readonly [Options, RegExp])[] = [
  [{ suffix: 5 }, /^Option suffix is not valid: 5\. Give what names/],
  [{ suffix: '' }, /^Option suffix is not valid: ''/],
  [{ silenceMs: '5s' }, /^Option silenceMs is not valid: '5s'\. Give a whole number/],
  [{ outlierDetection: 'yes' }, /^Option outlierDetection is not valid: 'yes'\. Give true, false/],
  [{ outlierDetection: { interval: 5 } }, /no option outlierDetection\.interval\. Did you mean/],
  [{ preferZone: true }, /^Option preferZone is not valid: true\. Give the name of a zone/],
  [{ slowStart: 30 }, /^Option slowStart is not valid: 30/],
  [
    { slowStart: { aggression: 0 } },
    /slowStart\.aggression is not valid: 0\. Give a number above 0/,
  ],
  [
    { outlierDetection: { maxEjectionPercent: 101 } },
    /outlierDetection\.maxEjectionPercent is not valid: 101\. Give a percentage/,
  ],
  [
    { outlierDetection: { latencyEjection: { factor: 0 } } },
    /outlierDetection\.latencyEjection\.factor is not valid: 0/,
  ],
];
/** Not of gRPC, which has its own in the service configuration. */
const ofHttp: readonly (readonly [Options, RegExp])[] = [
  [{ retryBudget: 20 }, /^Option retryBudget is not valid: 20\. Give true, false/],
  [{ retryBudget: { budgetPercent: -1 } }, /retryBudget\.budgetPercent is not valid: -1/],
  [{ retryBudget: { percent: 20 } }, /no option retryBudget\.percent/],
];
const ofOne: Readonly<Record<string, readonly (readonly [Options, RegExp])[]>> = {
  registryDispatcher: [
    ...ofHttp,
    [{ retryNonIdempotent: 'false' }, /retryNonIdempotent is not valid: 'false'\. Give true or/],
    [{ host: 'Instance' }, /host is not valid: 'Instance'/],
    [{ rendezvousKey: 'x-user' }, /rendezvousKey is not valid: 'x-user'\. Give \{ header/],
    [{ servername: 1 }, /servername is not valid: 1/],
    [{ pool: 64 }, /pool is not valid: 64/],
    [{ others: {} }, /others is not valid: an object\. Give a dispatcher/],
  ],
  RegistryAgent: [
    [{ resendReads: 'no' }, /resendReads is not valid: 'no'\. Give true or/],
    [{ atemptsMax: 1 }, /no option atemptsMax\. Did you mean 'attemptsMax'/],
    [{ rendezvousKey: { header: 'x' } }, /rendezvousKey is not valid: an object\. Give a string/],
  ],
  registerResolver: [
    [{ scheme: null }, /scheme is not valid: null/],
    [{ loadBalancer: 'round-robin' }, /loadBalancer is not valid: 'round-robin'/],
  ],
};

it.each(clients)('%s refuses a value of the wrong form, by its name', async (name, make) => {
  const registry = await new FakeNode().open();
  for (const [options, text] of [...everywhere, ...(ofOne[name] ?? [])]) {
    expect(() => make(registry, options)).toThrow(text);
  }
});

it('the agents of HTTP let the options of Node’s own agents pass', async () => {
  const registry = await new FakeNode().open();
  // As its documentation lists them, for agents, sockets and TLS.
  const names =
    'keepAlive keepAliveMsecs agentKeepAliveTimeoutBuffer maxSockets maxTotalSockets maxFreeSockets ' +
    'scheduling timeout proxyEnv defaultPort protocol maxCachedSessions servername ca cert sigalgs ' +
    'ciphers clientCertEngine crl dhparam ecdhCurve honorCipherOrder key privateKeyEngine ' +
    'privateKeyIdentifier maxVersion minVersion passphrase pfx secureOptions secureProtocol ' +
    'sessionIdContext ticketKeys sessionTimeout enableTrace host port path socket allowHalfOpen ' +
    'rejectUnauthorized pskCallback ALPNProtocols checkServerIdentity session requestOCSP minDHSize ' +
    'highWaterMark secureContext onread localAddress localPort family hints lookup noDelay signal ' +
    'keepAliveInitialDelay autoSelectFamily autoSelectFamilyAttemptTimeout blockList fd readable ' +
    'writable';
  const options = Object.fromEntries(names.split(' ').map((name) => [name, undefined]));
  expect(() => new RegistryHttpsAgent(registry, options).destroy()).not.toThrow();
});

it.each([
  [{ healthPath: 'health' }, "Option healthPath is not valid: 'health'"],
  [{ health: true }, 'Option health is not valid: true'],
  [{ drainGraceMs: '5s' }, "Option drainGraceMs is not valid: '5s'"],
  [{ check: { http: '/ready' } }, 'Give the path as healthPath'],
  [{ check: { intervalMs: '5s' } }, "Option check.intervalMs is not valid: '5s'"],
  [{ checks: [{ tcp: 'db' }] }, "Option checks[0].tcp is not valid: 'db'"],
  [{ check: false, eventLoopCheck: { rise: 0 } }, 'Option eventLoopCheck.rise is not valid: 0'],
])(
  'the Fastify plugin refuses %j under the option names that its user wrote',
  async (options, text) => {
    const registry = await new FakeNode().open();
    const server = Fastify();
    // As a program without types gives them.
    const given = { registry, service: 'log', ...options } as unknown as FolkmootFastifyOptions;
    server.register(folkmoot, given);
    await expect(server.ready()).rejects.toThrow(text);
  },
);

it('the Fastify plugin refuses a value that is not a registry before the server listens', async () => {
  const server = Fastify();
  server.register(folkmoot, { registry: undefined as unknown as Registry, service: 'log' });
  await expect(server.ready()).rejects.toThrow(/createRegistry/);
});
