/** A reload puts changed secrets in force, or fails. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

type Config = Readonly<Record<string, unknown>>;

async function startWith(config: Config, ip = '127.0.0.1') {
  const port = await freePort(ip);
  const address = { http_addr: `${ip}:${port}` };
  const agent = await startFolkmootAgent({ config: { ...address, ...config } });
  const ask = (method: string, path: string, token = ''): Promise<Response> =>
    fetch(`http://127.0.0.1:${port}/v1/${path}`, { method, headers: { 'X-Consul-Token': token } });
  return {
    agent,
    ask,
    write: async (token: string) =>
      (await ask('PUT', 'agent/maintenance?enable=false', token)).status,
    reload: async (next: Config, token = ''): Promise<string> => {
      await agent.configure({ ...address, ...next });
      const answer = await ask('PUT', 'agent/reload', token);
      return `${answer.status} ${await answer.text()}`.trim();
    },
    [Symbol.asyncDispose]: () => agent[Symbol.asyncDispose](),
  };
}

const [oldKey, newKey] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];

describe.concurrent('a reload', () => {
  it('revokes the old tokens, also for cached answers and open streams', async () => {
    await using port = await startWith({ http_read_token: 'r1', http_write_token: 'w1' });
    const read = async (token: string) => (await port.ask('GET', 'catalog/nodes', token)).status;
    expect(await read('r1')).toBe(200);
    const revoked = await port.ask('GET', 'agent/monitor', 'r1');
    const ended = revoked.text().catch(() => 'cut off');
    const kept = await port.ask('GET', 'agent/monitor', 'w1');

    expect(await port.reload({ http_read_token: 'r2', http_write_token: 'w1' }, 'w1')).toBe('200');
    expect([await read('r2'), await read('r1')]).toEqual([200, 403]);
    expect(await ended).toBe('cut off');
    let log = '';
    for await (const chunk of kept.body ?? []) {
      log += Buffer.from(chunk).toString();
      if (log.includes('configuration reloaded')) break;
    }
    expect(log).toContain('configuration reloaded');

    expect(await port.reload({ http_read_token: 'r2', http_write_token: 'w2' }, 'w1')).toBe('200');
    expect([await port.write('w1'), await port.write('w2')]).toEqual([403, 200]);
  });

  it.each(['', undefined])('keeps a token that becomes %j, and applies the other', async (gone) => {
    await using port = await startWith({ http_read_token: 'r1', http_write_token: 'w1' });
    const read = async (token: string) => (await port.ask('GET', 'catalog/nodes', token)).status;
    const withoutWrite = { http_read_token: 'r2', http_write_token: gone };
    expect(await port.reload(withoutWrite, 'w1')).toMatch(/^500 .*http_write_token.*restart/);
    expect([await port.write('r2'), await port.write('w1')]).toEqual([403, 200]);
    const withoutRead = { http_read_token: gone, http_write_token: 'w1' };
    expect(await port.reload(withoutRead, 'w1')).toMatch(/^500 .*http_read_token.*restart/);
    expect([await read(''), await read('r1'), await read('r2')]).toEqual([401, 403, 200]);
  });

  it.each([
    ['moves to loopback', '127.0.0.1:1'],
    ['is turned off', undefined],
  ])('keeps the write token of a port that is still open, if it %s', async (_, address) => {
    await using port = await startWith({ http_write_token: 'w1' }, '0.0.0.0');
    expect(await port.reload({ http_addr: address }, 'w1')).toMatch(/^500 .*http_write_token/);
    expect([await port.write(''), await port.write('w1')]).toEqual([401, 200]);
  });

  it('fails each time while a changed secret waits for a restart, and applies the rest', async () => {
    await using port = await startWith({});
    const changed = { rpc_auth: 'sesame', tags: { role: 'db' } };
    const failed = /^500 .* stay in force until a restart: rpc_auth\.$/;
    expect(await port.reload(changed)).toMatch(failed);
    expect(await port.reload(changed)).toMatch(failed);
    expect((await port.agent.view())[port.agent.name]?.tags).toMatchObject({ role: 'db' });
    expect(port.agent.text).not.toContain('sesame');
    expect(await port.reload({})).toBe('200');
  });

  it('of a changed gossip key succeeds only when a rotation has replaced the old key', async () => {
    await using port = await startWith({ encrypt_key: oldKey.toString('base64') });
    const changed = { encrypt_key: newKey.toString('base64') };
    const [before, after] = [oldKey.toString('base64'), changed.encrypt_key];
    expect(await port.reload(changed)).toMatch(/^500 .*encrypt_key/);
    await port.agent.rpc((client) => client.installKey(after));
    expect(await port.reload({ ...changed, spare_key: before })).toMatch(/^500 .*encrypt_key/);
    await port.agent.rpc((client) => client.useKey(after));
    expect(await port.reload({ ...changed, spare_key: before })).toBe('200');
    expect(await port.reload(changed)).toMatch(/^500 .*encrypt_key/);
    await port.agent.rpc((client) => client.removeKey(before));
    expect(await port.reload(changed)).toBe('200');
  });

  it('fails after an edit of the keyring file, but not after a rotation has rewritten it', async () => {
    using folder = temporaryFolder();
    const config = { keyring_file: join(folder.path, 'keyring') };
    const [before, after] = [oldKey.toString('base64'), newKey.toString('base64')];
    await writeFile(config.keyring_file, JSON.stringify([before]));
    await using port = await startWith(config);
    await port.agent.rpc((client) => client.installKey(after));
    expect(await port.reload(config)).toBe('200');
    await writeFile(config.keyring_file, JSON.stringify([after]));
    expect(await port.reload(config)).toMatch(/^500 .*keyring has other keys.*restart/);
  });
});
