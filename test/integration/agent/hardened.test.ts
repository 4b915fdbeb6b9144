/** A container, a service manager or an installer can take away what a plain process has. */

import { randomBytes } from 'node:crypto';
import { cp, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { launchFolkmootAgent, startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { hasIpv6 } from '../../support/machine/host.ts';
import { hasNamespaces } from '../../support/machine/peers.ts';
import { freePort } from '../../support/machine/ports.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { root } from '../package/packaged-agent.ts';

const main = join(root, 'dist/agent/main.js');

async function printed(args: readonly string[], env: Record<string, string> = {}): Promise<string> {
  await using child = new Child({ command: process.execPath, args, env });
  await child.ended;
  return child.text();
}

describe('where the network interfaces cannot be listed', () => {
  const preload = `
    import { syncBuiltinESMExports } from 'node:module';
    import os from 'node:os';
    os.networkInterfaces = () => {
      throw new Error('uv_interface_addresses returned Unknown system error 97');
    };
    syncBuiltinESMExports();`;
  const environment = {
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}`,
  };

  it.skipIf(!hasIpv6)('serve registers a server that listens on all addresses', async () => {
    const program = `
      import { createServer } from 'node:http';
      import { createNode } from 'folkmoot';
      import { createRegistry } from 'folkmoot/registry';
      const registry = await createRegistry(await createNode({ bind: '127.0.0.1:0', logger: false }));
      await registry.serve('web', createServer((_, response) => response.end()).listen(0, '::'));
      console.log('offered at', (await registry.waitFor('web'))[0].address);
      process.exit(0);`;
    expect(await printed(['--input-type=module', '-e', program], environment)).toContain(
      'offered at 127.0.0.1',
    );
  });

  it('an agent on all interfaces says what to set', async () => {
    await using agent = await launchFolkmootAgent({ environment, flags: ['-bind=0.0.0.0:0'] });
    await agent.child.ended;
    expect(agent.text).toMatch(
      /interfaces cannot be listed \(.*97\)\. Give an IP address as bind or advertise/,
    );
  });

  it('the doctor says so, and examines the rest', async () => {
    await using agent = await startFolkmootAgent({ environment });
    const text = await printed([main, 'doctor', '-format=json', `-rpc-addr=${agent.rpcAddress}`]);
    expect(text).toContain('(its network interfaces cannot be listed), and leads here');
  });
});

it.skipIf(!hasNamespaces)(
  'the error for a keyring or tags file that is mounted by itself names that cause',
  async () => {
    using folder = temporaryFolder();
    const [oldKey, newKey] = [
      randomBytes(32).toString('base64'),
      randomBytes(32).toString('base64'),
    ];
    const [keyring, tags] = [join(folder.path, 'keyring'), join(folder.path, 'tags')];
    await writeFile(keyring, JSON.stringify([oldKey]));
    await writeFile(tags, '{}');
    const script = 'mount --bind "$0" "$0" && mount --bind "$1" "$1" && shift && exec "$@"';
    await using agent = await startFolkmootAgent({
      prefix: ['unshare', '--mount', 'sh', '-c', script, keyring, tags],
      flags: [`-keyring-file=${keyring}`, `-tags-file=${tags}`],
    });
    const cause = /EBUSY.*a container has to mount the folder/;
    await expect(agent.rpc((client) => client.updateTags({ role: 'new' }))).rejects.toThrow(cause);
    expect(
      await printed([main, 'keys', `-install=${newKey}`, `-rpc-addr=${agent.rpcAddress}`]),
    ).toMatch(cause);
  },
);

it('an agent whose package has been removed survives each request that loads code on demand', async () => {
  using folder = temporaryFolder();
  const installed = join(folder.path, 'folkmoot');
  for (const name of ['dist', 'package.json']) {
    await cp(join(root, name), join(installed, name), { recursive: true, dereference: true });
  }
  await symlink(join(root, 'node_modules'), join(installed, 'node_modules'));
  const http = `127.0.0.1:${await freePort('127.0.0.1')}`;
  const script = join(installed, 'dist/agent/main.js');
  await using agent = await startFolkmootAgent({ script, flags: [`-http-addr=${http}`] });
  await rm(installed, { recursive: true });

  const page = await fetch(`http://${http}/ui/`);
  expect([page.status, await page.text()]).toEqual([
    500,
    expect.stringContaining('cannot be read'),
  ]);
  // These need the code for checks, and for regular expressions in both threads. They may fail.
  const service = {
    Name: 'web',
    Port: 80,
    Check: { HTTP: `http://${http}/ready`, Interval: '1s' },
  };
  await fetch(`http://${http}/v1/agent/service/register`, {
    method: 'PUT',
    body: JSON.stringify(service),
  });
  for (const args of [
    ['members', '-name=a.*'],
    ['query', '-tag=role=w.*', '-timeout=100ms', 'load'],
    ['doctor'],
  ]) {
    await printed([main, ...args], { FOLKMOOT_RPC_ADDR: agent.rpcAddress });
  }
  await agent.says('failed to start user query');
  await agent.configure({ services: [{ name: 'db', port: 5_432 }] });
  agent.child.signal('SIGHUP');
  await agent.says('Failed to update services');
  expect((await fetch(`http://${http}/ready`)).status).toBe(200);

  agent.child.signal('SIGINT');
  await agent.child.ended;
  expect(agent.child.process.exitCode, agent.text).toBe(0);
});
