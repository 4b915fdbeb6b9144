/** The HTTP port does not wait for a slow worker thread, and still shows what a client has just reported. */
// @module-tag long

import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import { expect, it, vi } from 'vitest';

it('the HTTP port shows the reported output of a TTL check while the thread does not answer', async () => {
  await using node = await createNode({ name: 'n1', bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);
  const { address } = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  const url = `http://${formatAddress(address)}/v1/agent`;
  const outputs = vi.spyOn(registry, 'outputs').mockReturnValue(new Promise(() => {}));
  await registry.register('web', { checks: [{ ttlMs: 600_000 }] });
  await fetch(`${url}/check/pass/service:web?note=fine`, { method: 'PUT' });
  const checks = await (await fetch(`${url}/checks`)).json();
  expect(checks).toMatchObject({ 'service:web': { Status: 'passing', Output: 'fine' } });
  for (const note of ['first', 'second']) {
    await fetch(`${url}/check/pass/service:web?note=${note}`, { method: 'PUT' });
    for (const path of ['checks/web', 'service/web', 'node/n1', 'state/any']) {
      const response = await fetch(`${url}/../health/${path}`);
      expect(await response.text(), path).toContain(`"Output":"${note}"`);
    }
  }
  expect(outputs).toHaveBeenCalled();
});

it('a read of the catalog asks the thread for no outputs, and a later read of the checks does', async () => {
  await using node = await createNode({ name: 'n1', bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);
  const { address } = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  const read = async (path: string): Promise<string> =>
    (await fetch(`http://${formatAddress(address)}/v1/${path}`)).text();
  const outputs = vi.spyOn(registry, 'outputs');
  await registry.register('web', { checks: [{ ttlMs: 600_000 }] });
  for (const path of ['services', 'services', 'service/web', 'node/n1', 'node-services/n1']) {
    expect(await read(`catalog/${path}`), path).toContain('"web"');
  }
  expect(outputs).not.toHaveBeenCalled();
  await read('health/checks/web');
  expect(outputs).toHaveBeenCalledOnce();
});
