/** An agent that cannot start: each reason is told with what to do about it, and ends it with exit code 1. */
// @module-tag long

import { readFileSync } from 'node:fs';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { hasProc } from '../../support/machine/host.ts';
import { launchFolkmootAgent, startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';

interface Place {
  /** A file that only its owner may read. */
  readonly secret: string;
  /** A folder that only its owner may write to. */
  readonly closed: string;
}

let folder = '';
let place: Place;

beforeAll(async () => {
  folder = makeFolder();
  await chmod(folder, 0o755);
  place = { secret: join(folder, 'secret.json'), closed: join(folder, 'closed') };
  await writeFile(place.secret, '{}');
  await chmod(place.secret, 0);
  await mkdir(place.closed, 0o555);
});

afterAll(() => removeFolder(folder));

/** Root may read everything. */
const asNobody =
  process.getuid?.() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : [];

/** The lowest port on which every user may listen, or 0 if the system does not tell. */
const portMin = hasProc
  ? Number(readFileSync('/proc/sys/net/ipv4/ip_unprivileged_port_start', 'utf8'))
  : 0;

describe.concurrent('an agent that cannot start', () => {
  it.each<[string, readonly string[], RegExp]>([
    ['an unknown flag', ['-bogus'], /-bogus: there is no such flag\. .*--help/],
    ['a missing file', ['-config-file=/nowhere/a.json'], /\/nowhere\/a\.json: .*no such file/],
    ['a missing keyring', ['-keyring-file=/nowhere/k.json'], /keyring file \/nowhere\/k\.json/],
    ['a key that is none', ['-encrypt=foo'], /-encrypt: Invalid encryption key: give the base64/],
    ['a foreign address', ['-bind=192.0.2.1:7946'], /192\.0\.2\.1/],
    ['a snapshot in no folder', ['-snapshot=/nowhere/s'], /\/nowhere\/s/],
    ['an open RPC port', ['-rpc-addr=0.0.0.0:0'], /no rpc_auth is set.*Set rpc_auth/],
    ['a script for no event', ['-event-handler=foo=bar.sh'], /foo/],
    ['an unknown interface', ['-iface=nope0'], /no network interface 'nope0'\. There are: .*lo/],
  ])('for %s says what to do, with exit code 1', async (_, flags, text) => {
    await using agent = await launchFolkmootAgent({ flags });
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toMatch(text);
    expect(agent.text).not.toMatch(/^\s+at .*\.js:\d+/m);
  });

  it('because its ports are taken says which', async () => {
    await using resources = new Resources();
    const first = resources.add(await startFolkmootAgent());
    const gossip = resources.add(await launchFolkmootAgent({ port: first.port }));
    expect(await gossip.exitCode()).toBe(1);
    expect(gossip.text).toMatch(new RegExp(`^==> .*127\\.0\\.0\\.1:${first.port}`, 'm'));
    const rpc = resources.add(
      await launchFolkmootAgent({ flags: [`-rpc-addr=${first.rpcAddress}`] }),
    );
    expect(await rpc.exitCode()).toBe(1);
    expect(rpc.text).toMatch(/^==> Cannot listen for RPC on .*: another process listens there/m);
  });

  it.each<[string, (place: Place) => readonly string[], RegExp]>([
    [
      'a configuration that it may not read',
      ({ secret }) => [`-config-dir=${secret}`],
      /^==> .*secret\.json: it cannot be read: this user is not permitted to/m,
    ],
    [
      'a keyring that it may not read',
      ({ secret }) => [`-keyring-file=${secret}`],
      /^==> the keyring file .*secret\.json cannot be read .*; let the user that runs this node read/m,
    ],
    [
      'a snapshot that it may not write',
      ({ secret }) => [`-snapshot=${secret}`],
      /^==> the snapshot file .*secret\.json cannot be opened .*; it has to be .* read and write/m,
    ],
    [
      'a folder in which it may write no snapshot',
      ({ closed }) => [`-snapshot=${join(closed, 'snapshot')}`],
      /^==> the snapshot file .*closed\/snapshot cannot be opened/m,
    ],
  ])('for %s says what to do, with exit code 1', async (_, flags, text) => {
    await using agent = await launchFolkmootAgent({ flags: flags(place), prefix: asNobody });
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toMatch(text);
    expect(agent.text).not.toMatch(/^\s+at .*\.js:\d+/m);
  });

  // In containers everybody may take any port.
  it.runIf(portMin > 81).each<[string, readonly string[], RegExp]>([
    [
      'a gossip port below 1024',
      ['-bind=127.0.0.1:80'],
      /^==> cannot listen on 127\.0\.0\.1:80 .*this user may not.* choose a port of 1024 or more/m,
    ],
    [
      'an RPC port below 1024',
      ['-rpc-addr=127.0.0.1:81'],
      /^==> Cannot listen for RPC on 127\.0\.0\.1:81: not permitted; choose a port above 1023/m,
    ],
  ])('for %s says what to do, with exit code 1', async (_, flags, text) => {
    await using agent = await launchFolkmootAgent({ flags, prefix: asNobody });
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toMatch(text);
  });

  it('because both of its ports are one says so', async () => {
    const address = `127.0.0.1:${await freePort('127.0.0.1')}`;
    const flags = [`-bind=${address}`, `-rpc-addr=${address}`];
    await using agent = await launchFolkmootAgent({ flags });
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toMatch(/-rpc-addr: .* is the address of gossip .* Give RPC another port/);
  });
});
