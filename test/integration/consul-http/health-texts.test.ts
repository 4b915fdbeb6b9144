/** A reader on another machine gets the text of a `health` function only with a token. */

import { createServer } from 'node:http';
import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { waitFor } from '../../support/results/wait-for.ts';

const secret = 'shop_admin';
const stranger = { 'x-forwarded-for': '10.0.0.2' };
const writer = { ...stranger, 'x-consul-token': 'for-writing' };

const paths = [
  '/v1/health/service/shop',
  '/v1/health/service/shop?index=1&pretty',
  '/v1/health/checks/shop',
  '/v1/health/node/a',
  '/v1/health/state/any',
  '/v1/health/state/critical',
  '/v1/agent/checks',
  '/v1/agent/health/service/name/shop',
  '/v1/agent/health/service/id/shop',
  '/v1/internal/ui/nodes',
  '/v1/internal/ui/node/a',
  '/ui/data/outputs?node=a&id=shop',
];

const filters = [
  ['health/service/shop', 'Checks.Output'],
  ['health/state/any', 'Output'],
  ['agent/checks', 'Output'],
  ['internal/ui/services', 'Checks.Output'],
].map(([path, field]) => `/v1/${path}?filter=${field} contains "${secret}"`);

function health(): never {
  throw new Error(`Access denied for ${secret}`);
}

async function open() {
  const node = await createNode({ name: 'a', bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);
  const { address } = await serveConsulHttp(node, {
    listen: '127.0.0.1:0',
    writeToken: 'for-writing',
  });
  const ask = async (path: string, headers = {}, init = {}) =>
    (await fetch(`http://${formatAddress(address)}${path}`, { headers, ...init })).text();
  return { registry, ask, [Symbol.asyncDispose]: () => node.shutdown() };
}

it.each([{}, { healthPath: false as const }, { check: { name: 'renamed' } }])(
  'no route, filter or cached response shows it to a stranger, with the options %j',
  async (options) => {
    await using server = createServer().listen(0, '127.0.0.1');
    await using port = await open();
    const { ask } = port;
    await port.registry.serve('shop', server, { health, ...options });
    for (const path of paths) {
      await waitFor(async () => (await ask(path)).includes(secret), { describe: path });
      // The second round finds the caches filled.
      for (const headers of [stranger, stranger, { ...stranger, 'x-consul-token': 'wrong' }]) {
        const text = await ask(path, headers);
        expect(text, path).toContain('not shown without a token');
        expect(text, path).not.toContain(secret);
      }
      expect(await ask(path, writer), path).toContain(secret);
    }
    for (const path of filters) {
      expect(await ask(path, writer), path).toContain('shop');
      expect(await ask(path, stranger), path).toMatch(/^(?:\[\]|\{\})\s*$/);
    }
  },
);

it('a stranger sees the outputs of other checks, and each change at once', async () => {
  await using port = await open();
  const put = (path: string, body: object) =>
    port.ask(`/v1/agent/${path}`, writer, { method: 'PUT', body: JSON.stringify(body) });
  await put('service/register', { Name: 'batch', Check: { TTL: '10m' } });
  for (const Output of ['first run', 'second run']) {
    await put('check/update/service:batch', { Status: 'passing', Output });
    expect(await port.ask('/v1/health/service/batch', stranger)).toContain(Output);
  }
});
