/** What this machine can do. Each constant is probed, and a test that needs a missing capability is skipped. */

import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';

/** Whether `/proc` describes processes, as on Linux. */
export const hasProc = probed('/proc', existsSync(`/proc/${process.pid}/comm`));

/** Whether `script` can give a command a terminal. The one of macOS has other flags, and refuses a socket as input. */
export const hasTerminals = succeeds('script', '--version');

/** Whether `logger` is that of util-linux, which reads a priority from each line. */
export const hasPriorityLogger = succeeds('logger', '--prio-prefix', '--version');

/** Whether `prlimit` can change the limits of a running process. */
export const hasPrlimit = succeeds('prlimit', '--version');

/** Whether a server can listen on 127.0.0.2. macOS has only 127.0.0.1. */
export const hasLoopbackRange = probed('127.0.0.2', await canListenOn('127.0.0.2'));

/** Whether a server can listen on `::1`. Many containers have no IPv6. */
export const hasIpv6 = await canListenOn('::1');

/** The name of the loopback interface: `lo` on Linux, and `lo0` on macOS. */
export const loopbackName =
  Object.entries(networkInterfaces()).find(([, list]) => list?.[0]?.internal)?.[0] ?? 'lo';

function succeeds(command: string, ...args: readonly string[]): boolean {
  return probed(command, spawnSync(command, args, { stdio: 'ignore' }).status === 0);
}

function probed(what: string, isThere: boolean): boolean {
  if (isThere || process.env['CI'] !== 'true') return isThere;
  throw new Error(`With CI=true, the tests need Linux's ${what}.`);
}

async function canListenOn(ip: string): Promise<boolean> {
  const server = createServer().listen(0, ip);
  try {
    await once(server, 'listening');
    return true;
  } catch {
    return false;
  } finally {
    server.close();
  }
}
