/** An error that lists the options of a call lists all of them. */

import { createServer } from 'node:http';
import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import type {
  Registry,
  ServeOptions,
  ServiceOptions,
  WaitForOptions,
} from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** The compiler demands each option of the type. */
const namesOf = <Options>(all: Record<keyof Options, 0>): string[] => Object.keys(all);

const lookUp = { tag: 0, zone: 0, hasPort: 0, where: 0, healthy: 0 } as const;
const order = { near: 0, strategy: 0, key: 0, minHealthy: 0 } as const;
const service = {
  id: 0,
  address: 0,
  port: 0,
  tags: 0,
  meta: 0,
  checks: 0,
  mode: 0,
  zone: 0,
  weight: 0,
  warningWeight: 0,
  taggedAddresses: 0,
  enableTagOverride: 0,
  restartGraceMs: 0,
} as const;

type Call = (registry: Registry, options: never) => Promise<unknown>;

async function listedBy(call: Call, options: unknown): Promise<string[] | undefined> {
  using cluster = await startCluster({ nodes: 1 }, (node) => createRegistry(node));
  const message = await cluster.call('n1', (registry) =>
    call(registry, options as never).then(String, (error: Error) => error.message),
  );
  return /(?:Known are|some of): (.*)\./.exec(message)?.[1]?.split(', ');
}

it.each<[string, Call, string[]]>([
  [
    'waitFor',
    (registry, options) => registry.waitFor('web', options),
    namesOf<WaitForOptions>({ ...lookUp, ...order, min: 0, signal: 0 }),
  ],
  [
    'register',
    (registry, options) => registry.register('web', options),
    namesOf<ServiceOptions>(service),
  ],
  [
    'serve',
    (registry, options) => registry.serve('web', createServer(), options),
    namesOf<ServeOptions>({
      ...service,
      healthPath: 0,
      health: 0,
      check: 0,
      eventLoopCheck: 0,
      drainGraceMs: 0,
      handOver: 0,
      deadlines: 0,
    }),
  ],
])('%s lists all its options', async (_, call, names) => {
  expect(await listedBy(call, { unheardOfOption: 1 })).toEqual(expect.arrayContaining(names));
  expect(await listedBy(call, 80)).toEqual(expect.arrayContaining(names));
});
