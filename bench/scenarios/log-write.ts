/** The CPU time of a write to examples/partitioned-log.mjs, beside a plain server with `fsync`. */

import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Child } from '../../test/support/processes/child.ts';
import { Resources } from '../../test/support/processes/resources.ts';
import { waitFor } from '../../test/support/results/wait-for.ts';
import type { Samples, Scenario } from '../harness/scenario.ts';
import { cpuMs } from '../harness/usage.ts';

const plainProgram = fileURLToPath(new URL('../partitions/plain-log-process.mjs', import.meta.url));
const clients = 16;
const cases = [{ label: '3 servers', nodes: 3, profile: 'lan' }] as const;

export const logWrite: Scenario = {
  name: 'log-write',
  title: 'A write to the partitioned log',
  about:
    '16 clients write records of 100 bytes. The CPU time of all three servers stands beside that of one plain server, which appends to an open file and calls `fsync`.',
  kinds: ['folkmoot'],
  figures: {
    log: { unit: 'µs', better: 'lower' },
    plain: { unit: 'µs', better: 'lower' },
    'log / plain': { unit: '', better: 'lower' },
  },
  cases,
  quickCases: cases,
  async run({ isQuick }) {
    const resources = new Resources();
    try {
      return await measure(resources, isQuick ? 200 : 8_000);
    } finally {
      await resources[Symbol.asyncDispose]();
    }
  },
};

async function measure(resources: Resources, writes: number): Promise<Samples> {
  // Loaded here, so that the other benchmarks do not carry them.
  const { createNode, formatAddress } = await import('folkmoot');
  const { createRegistry } = await import('folkmoot/registry');
  const { LogServers } = await import('../../test/support/example-logs/partitioned-log.ts');
  const node = resources.add(await createNode({ name: 'user', bind: '127.0.0.1:0', label: 'log' }));
  const registry = await createRegistry(node);
  const env = { SEEDS: formatAddress(node.address), BIND: '127.0.0.1:0' };
  const servers = resources.add(new LogServers(registry, env));
  await servers.start(['a', 'b', 'c']);
  mkdirSync(servers.folderOf('plain'));
  const args = [plainProgram, join(servers.folderOf('plain'), 'log')];
  const baseline = resources.add(new Child({ command: process.execPath, args }));
  const plainPort = Number(await waitFor(() => baseline.lines[0]));
  const ports = registry.resolve('log').map(({ port }) => port);
  const log = await cpuOfWrite(servers.pids, ports, writes);
  const plain = await cpuOfWrite([baseline.process.pid as number], [plainPort], writes);
  return { log, plain, 'log / plain': log / plain };
}

/** In microseconds, after as many writes to warm up. */
async function cpuOfWrite(
  pids: readonly number[],
  ports: readonly number[],
  writes: number,
): Promise<number> {
  const { request } = await import('undici');
  const writeFrom = async (first: number): Promise<void> => {
    for (let at = first; at < writes; at += clients) {
      const url = `http://127.0.0.1:${ports[at % ports.length]}/records?key=k${at % 1_000}`;
      const { statusCode, body } = await request(url, { method: 'POST', body: 'x'.repeat(100) });
      assert.equal(statusCode, 201, await body.text());
    }
  };
  const usedAfterRound = async (): Promise<number> => {
    await Promise.all(Array.from({ length: clients }, (_, first) => writeFrom(first)));
    return pids.reduce((sum, pid) => sum + cpuMs(pid), 0);
  };
  const before = await usedAfterRound();
  return (1_000 * ((await usedAfterRound()) - before)) / writes;
}
