/** A port that is asked for all addresses works on a machine with IPv4, with IPv6 or with both. */
// @module-tag long

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';

import { hasNamespaces } from '../../support/machine/peers.ts';
import { findProgram } from '../../support/machine/programs.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

const run = promisify(execFile);
const program = fileURLToPath(new URL('ip-versions-program.mjs', import.meta.url));
const noIpv6 = fileURLToPath(new URL('../../support/faults/no-ipv6.c', import.meta.url));

const [ipv4, ipv6] = ['10.9.9.3', '[fd00:9::3]'];
const addIpv4 = 'ip address add 10.9.9.3/24 dev eth0';
const addIpv6 = 'ip address add fd00:9::3/64 dev eth0 nodad';
const bindIpv6Only = 'echo 1 >/proc/sys/net/ipv6/bindv6only';

/** Runs the program in a new network, after the shell commands `setUp`. */
async function unanswered(setUp: readonly string[], hosts: readonly string[]): Promise<unknown> {
  const links = ['lo', 'eth0', 'void'].map((name) => `ip link set ${name} up`);
  const script = ['ip link add eth0 type veth peer name void', ...links, ...setUp, 'exec "$@"'];
  const shell = ['sh', '-ec', script.join('\n'), 'sh'];
  const { stdout } = await run('unshare', ['--net', ...shell, process.execPath, program, ...hosts]);
  return JSON.parse(stdout);
}

describe.runIf(hasNamespaces).concurrent('gossip, RPC, HTTP and DNS on 0.0.0.0 and on [::]', () => {
  it('answer over both IP versions on a machine that has both', async () => {
    expect(await unanswered([addIpv4, addIpv6], [ipv4, ipv6])).toEqual([]);
  });

  it('answer on a machine that has only IPv6', async () => {
    expect(await unanswered([addIpv6], [ipv6])).toEqual([]);
  });

  it.runIf(findProgram('cc') !== undefined)('answer if the kernel has no IPv6', async () => {
    await using folder = temporaryFolder();
    const library = join(folder.path, 'no-ipv6.so');
    await run('cc', ['-shared', '-fPIC', '-o', library, noIpv6]);
    expect(await unanswered([addIpv4, `export LD_PRELOAD='${library}'`], [ipv4])).toEqual([]);
  });

  it('answer over IPv4 even if IPv6 sockets do not receive it', async () => {
    expect(await unanswered([addIpv4, bindIpv6Only], [ipv4])).toEqual([]);
  });

  it('answer over both IP versions even if no socket receives both', async () => {
    expect(await unanswered([addIpv4, addIpv6, bindIpv6Only], [ipv4, ipv6])).toEqual([]);
  });
});
