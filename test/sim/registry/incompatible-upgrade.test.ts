/** Runs the code and the steps of "Upgrade to an incompatible version" in docs/guides/SERVICES.md. */

import { createServer } from 'node:http';
import { request } from 'undici';
import type { Dispatcher } from 'undici';
import { expect, it } from 'vitest';

import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { blockWith } from '../../support/results/page-lines.ts';

const AsyncFunction = (async () => undefined).constructor as FunctionConstructor;

/** Runs the guide's block that contains `part` with these variables, and returns the value of `result`. */
function runBlock<T>(part: string, variables: object, result = ''): Promise<T> {
  const code = `${blockWith('guides/SERVICES.md', part)}\nreturn ${result};`;
  return new AsyncFunction(...Object.keys(variables), code)(...Object.values(variables));
}

it('old and new callers lose no call while the servers move to an incompatible version', async () => {
  /** The outcomes of each caller. A name such as `server-2-a` holds the role and the major version. */
  const outcomes = new Map<string, string[]>();
  const stops = new Map<string, () => void>();
  const nodes = ['stock', 'users-3', 'server-1-a', 'server-1-b', 'caller-1-a', 'caller-1-b'];
  const cluster = await startCluster({ nodes, seed: 1 }, async (node) => {
    const [role, major] = node.name.split('-');
    const registry = await createRegistry(node);
    if (role === 'server') {
      const server = createServer(({ url }, response) => {
        setTimeout(() => response.end(url === `/v${major}` ? node.name : 'incompatible'), 80);
      });
      await runBlock('meta: { version }', { registry, server, version: `${major}.1.0` });
      return;
    }
    if (role === 'stock' || role === 'users') {
      const server = createServer((_, response) => response.end(node.name));
      await registry.serve(role, server.listen(0), {
        meta: major ? { version: `${major}.0.0` } : {},
      });
      return;
    }
    const variables = { registry, registryDispatcher, major };
    const dispatcher = await runBlock<Dispatcher>('where:', variables, 'dispatcher');
    const own: string[] = [];
    outcomes.set(node.name, own);
    const call = async (service: string): Promise<void> => {
      const at = own.push('unanswered') - 1;
      own[at] = await request(`http://${service}.service.folkmoot/v${major}`, { dispatcher })
        .then(({ body }) => body.text())
        .catch(String);
    };
    // The first callers start together with the servers.
    const services = ['prices', 'stock', 'users'];
    void Promise.all(services.map((service) => registry.waitFor(service))).then(() => {
      const timer = setInterval(() => void Promise.all(services.map(call)), 50);
      stops.set(node.name, () => clearInterval(timer));
    });
  });
  const stopCalling = async (name: string): Promise<void> => {
    await cluster.call(name, stops.get(name)!);
    await cluster.run(500);
  };
  await cluster.run(2_000);

  for (const name of ['server-2-a', 'server-2-b']) cluster.add(name);
  await cluster.run(2_000);
  for (const letter of ['a', 'b']) {
    cluster.add(`caller-2-${letter}`);
    await cluster.run(2_000);
    await stopCalling(`caller-1-${letter}`);
    await cluster.stop(`caller-1-${letter}`);
  }
  for (const name of ['server-1-a', 'server-1-b']) await cluster.stop(name);
  await cluster.run(2_000);
  for (const name of ['caller-2-a', 'caller-2-b']) await stopCalling(name);

  const distinct = [...outcomes].map(([name, all]) => [name, [...new Set(all)].toSorted()]);
  expect(Object.fromEntries(distinct)).toEqual({
    'caller-1-a': ['server-1-a', 'server-1-b', 'stock', 'users-3'],
    'caller-1-b': ['server-1-a', 'server-1-b', 'stock', 'users-3'],
    'caller-2-a': ['server-2-a', 'server-2-b', 'stock', 'users-3'],
    'caller-2-b': ['server-2-a', 'server-2-b', 'stock', 'users-3'],
  });
});
