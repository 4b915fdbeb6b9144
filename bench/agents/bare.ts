/** Runs `bare-process.mjs`, which shows how much of a cost is that of Node.js itself. */

import { fileURLToPath } from 'node:url';
import { workerYoungMbMax } from '../../src/workers/thread-pool.ts';
import { Child } from '../../test/support/processes/child.ts';
import { until } from '../harness/pause.ts';
import { headerOf, success } from '../rpc/rpc-load.ts';

const program = fileURLToPath(new URL('bare-process.mjs', import.meta.url));
/** About the size of an agent's answer to `stats`. */
const answer = Buffer.concat([success, Buffer.alloc(450)]);

export interface Bare {
  readonly pid: number;
  /** It answers `stats` here. */
  readonly rpcAddress: string;
}

export async function withBare<T>(use: (bare: Bare) => Promise<T>): Promise<T> {
  const args = [`${headerOf('stats').length}`, answer.toString('hex'), `${workerYoungMbMax}`];
  const child = new Child({ command: process.execPath, args: [program, ...args] });
  try {
    await until(() => child.lines.length > 0 || child.hasEnded, 60_000);
    const [port = ''] = child.lines;
    if (!/^\d+$/.test(port)) throw new Error(`the bare process does not run\n${child.text()}`);
    return await use({ pid: child.process.pid ?? 0, rpcAddress: `127.0.0.1:${port}` });
  } finally {
    await child.kill();
  }
}
