/** The set-up of the tests on a system whose apt archive is not Debian's. */

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

import { findProgram } from '../../support/machine/programs.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { root } from './packaged-agent.ts';

const run = promisify(execFile);

it.runIf(findProgram('apt-get') !== undefined)(
  "the set-up unpacks a package from the system's own archive, although another source is broken",
  async () => {
    await using folder = temporaryFolder();
    const at = (path: string): string => join(folder.path, path);
    const put = async (path: string, text: string): Promise<void> => {
      await mkdir(dirname(at(path)), { recursive: true, mode: 0o755 });
      await writeFile(at(path), text);
    };
    const control =
      'Package: peer\nVersion: 1.0-1ubuntu1\nArchitecture: all\nMaintainer: none\nDescription: none\n';
    await put('package/DEBIAN/control', control);
    await put('package/usr/bin/peer', 'the program');
    await run('dpkg-deb', ['--build', at('package'), at('peer.deb')]);
    const deb = await readFile(at('peer.deb'));
    const hash = createHash('sha256').update(deb).digest('hex');
    const entry = `${control}Filename: peer.deb\nSize: ${deb.length}\nSHA256: ${hash}\n`;
    await put('dists/noble/universe/binary-amd64/Packages', entry);
    const source = (suite: string): string =>
      `deb [trusted=yes arch=amd64] copy:${folder.path} ${suite} universe\n`;
    await put('sources.list', source('gone') + source('noble'));
    const settings = `Dir::Etc::sourcelist "${at('sources.list')}"; Dir::Etc::sourceparts "/dev/null";`;
    await put('apt.conf', `${settings} APT::Sandbox::User "root";\n`);

    const script = `const { unpack } = await import('${pathToFileURL(join(root, 'scripts/debian-archive.mjs')).href}');
      console.log(JSON.stringify(unpack({ packageName: 'peer', directory: process.argv[1] })));`;
    const env = { ...process.env, APT_CONFIG: at('apt.conf') };
    const args = ['--input-type=module', '-e', script, at('unpacked')];
    const { stdout } = await run(process.execPath, args, { env });
    expect(stdout).toContain('{"version":"1.0-1ubuntu1"}');
    expect(await readFile(at('unpacked/usr/bin/peer'), 'utf8')).toBe('the program');
  },
);
