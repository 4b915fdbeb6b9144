/** Node.js turns a delay above 2³¹ − 1 ms into 1 ms, with a warning. No option may cause such a delay. */
// @module-tag long

import { expect, it } from 'vitest';

import { HostProject } from '../support/host-project.ts';

const program = `
  import { once } from 'node:events';
  import { createServer, get } from 'node:http';
  import { coalesceEvents, createNode } from 'folkmoot';
  import { RegistryAgent } from 'folkmoot/http';
  import { createRegistry } from 'folkmoot/registry';
  const month = 30 * 24 * 3_600_000;
  const node = await createNode({ bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);

  node.event$.pipe(coalesceEvents({ periodMs: month, quiescentMs: month })).subscribe();
  await node.emit('deploy', '', { coalesce: true });

  const agent = new RegistryAgent(registry, { waitMs: month, connectTimeoutMs: month, silenceMs: month, ejectMs: month });
  const answer = once(get('http://web.service.folkmoot/', { agent }), 'response');
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  const served = await registry.serve('web', server, { drainGraceMs: month, check: { intervalMs: month, timeoutMs: month } });
  console.log((await answer)[0].statusCode);

  registry.watch('web', { healthy: false }).subscribe(({ instances: [{ mode = 'gone' } = {}] }) => {
    if (mode === 'serving') return;
    console.log(mode);
    process.exit();
  });
  served.stop();`;

it('a wait of 30 days does not end at once', () => {
  using project = new HostProject({ 'app.mjs': program });
  expect(project.node(['app.mjs'])).toBe('200\ndraining\n');
});
