/** Seeds on real sockets: by DNS in a namespace, by commands, and in an agent. */
// @module-tag long

import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { metricsText } from 'folkmoot/metrics';
import { describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { Resources } from '../../support/processes/resources.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { hasNamespaces } from '../../support/machine/peers.ts';
import { freePort } from '../../support/machine/ports.ts';
import { hasExited } from '../../support/machine/processes.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const program = fileURLToPath(new URL('seeds-program.mjs', import.meta.url));

/** What a scenario prints, once its process has ended by itself. */
async function playScenario(scenario: string): Promise<unknown> {
  await using folder = temporaryFolder();
  const domains = 'search shop.svc.test svc.test test other.test more.test\noptions ndots:5';
  await writeFile(join(folder.path, 'resolv.conf'), `nameserver 127.0.0.1\n${domains}\n`);
  await writeFile(join(folder.path, 'hosts'), '127.0.0.1 localhost\n127.0.0.2 in-hosts\n');
  const mounts =
    'mount --bind "$0/resolv.conf" /etc/resolv.conf && mount --bind "$0/hosts" /etc/hosts';
  const script = `ip link set lo up && ${mounts} && exec "$@"`;
  const prefix = ['unshare', '--net', '--mount', 'sh', '-c', script, folder.path];
  await using child = new Child({ prefix, command: process.execPath, args: [program, scenario] });
  // A silent name takes 6 s in each of six domains.
  await waitFor(() => child.hasEnded, { describe: `${scenario} ends`, deadlineMs: 30_000 });
  expect(child.process.exitCode, child.text()).toBe(0);
  return JSON.parse(child.lines[0] ?? '');
}

describe.skipIf(!hasNamespaces)('in a network of their own', { concurrent: true }, () => {
  it('two islands become one cluster once DNS gives all of them', async () => {
    expect(await playScenario('islands')).toEqual({ before: [2, 2, 2, 2] });
  });

  it('an SRV name is joined at its port, and the targets of members are not looked up again', async () => {
    expect(await playScenario('srv')).toEqual({ targetLookUps: 0, joins: 1, isAtItsPort: true });
  });

  it('look-ups that hang delay neither other seeds nor the exit', async () => {
    expect(await playScenario('silence')).toEqual({ pending: 8, join: 'ERR_STATE' });
  });

  it('one live seed behind forty silent ones is enough, for join too', async () => {
    expect(await playScenario('deadSeeds')).toEqual({ members: ['joiner', 'live', 'seeded'] });
  });

  it('a node advertises an address of a reserved range, and says when it is gone', async () => {
    expect(await playScenario('addressGone')).toEqual({
      address: '240.0.9.3',
      present: ['240.0.9.44'],
      text: expect.stringContaining('no longer has the address'),
      isAddressGone: true,
    });
  });
});

describe.concurrent('a command', () => {
  it('gives seeds, and the metrics report the results of their joins', async () => {
    await using a = await embed('a');
    const dead = `127.0.0.1:${await freePort('127.0.0.1')}`;
    const seeds = [
      `exec=printf '%s\\r\\n' ${dead} ${at(a)}`,
      'exec=echo denied >&2; exit 3',
      'exec=yes',
    ];
    await using b = await embed('b', { seeds });
    const sources = await waitFor(async () => {
      const { seeds: all, isReady } = await b.stats();
      return (
        isReady && all.every(({ lookUps }) => lookUps > 0) && all[0]?.joinFailures !== 0 && all
      );
    });
    expect(b.members.has('a')).toBe(true);
    expect(sources).toMatchObject([
      {
        source: 'exec=printf',
        addressCount: 2,
        joins: 1,
        failures: [{ address: dead, reason: 'refused' }],
      },
      { source: 'exec=echo', error: 'the command ended with exit code 3: denied' },
      { source: 'exec=yes', error: 'the command printed more than 1048576 bytes' },
    ]);
    const { text } = await metricsText(b);
    expect(text).toContain('folkmoot_ready 1');
    expect(text).toContain('folkmoot_seed_addresses{source="exec=printf"} 2');
    expect(text).toContain('folkmoot_seed_joins_total{source="exec=printf",result="ok"} 1');
    expect(text).toMatch(/folkmoot_seed_lookups_total\{source="exec=echo",result="failed"\} [1-9]/);
  });

  it('that hangs is ended with the node, and so is what it has started', async () => {
    await using folder = temporaryFolder();
    const file = join(folder.path, 'pid');
    const node = await embed('a', { seeds: [`exec=sleep 600 & echo $! > ${file}; wait`] });
    const pid = await waitFor(async () => Number(await readFile(file, 'utf8')));
    await node.stop();
    await waitFor(() => hasExited(pid));
  });
});

describe.concurrent('an agent', () => {
  it('warns of a failed seed only in its own words', async () => {
    await using agent = await startFolkmootAgent({ config: { retry_join: ['127.0.0.1:1'] } });
    await agent.says('Join failed: 127.0.0.1:1');
    expect(agent.text).not.toContain('no seed could be joined');
  });

  it('names a provider that it lacks, joins by the other seeds, and has the doctor report on them', async () => {
    await using resources = new Resources();
    const seed = resources.add(await embed('seed'));
    const config = {
      retry_join: ['provider=aws secret_access_key=hush', 'no address', `exec=echo ${at(seed)}`],
    };
    const agent = resources.add(await startFolkmootAgent({ config }));
    await agent.says('Join completed. Synced with 1 initial agents');
    expect(agent.text).toMatch(/\[ERR\].*no seed provider "aws".*exec=COMMAND/);
    expect(agent.text).toContain("'no address' is not a valid address");
    expect(agent.text).not.toContain('hush');
    const main = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));
    const args = [main, 'doctor', `-rpc-addr=${agent.rpcAddress}`];
    const doctor = resources.add(new Child({ command: process.execPath, args }));
    await doctor.ended;
    expect(doctor.text()).toMatch(new RegExp(`^ok +seeds +exec=echo gives ${at(seed)}$`, 'm'));
  });
});

it('three nodes with snapshots that are killed one after the other find each other again', async () => {
  await using folder = temporaryFolder();
  const ports = [
    await freePort('127.0.0.1'),
    await freePort('127.0.0.1'),
    await freePort('127.0.0.1'),
  ];
  const start = (index: number, seeds: readonly string[] = []) =>
    embed(`n${index}`, {
      bind: `127.0.0.1:${ports[index]}`,
      snapshot: join(folder.path, `${index}`),
      seeds,
    });
  await using resources = new Resources();
  const first = resources.add(await start(0));
  const before = [
    first,
    resources.add(await start(1, [at(first)])),
    resources.add(await start(2, [at(first)])),
  ];
  await waitFor(() => before.every(({ members }) => members.size === 3));
  for (const [index, node] of before.entries()) {
    await node.shutdown();
    const rest = before.slice(index + 1);
    await waitFor(() => rest.every(({ members }) => members.get(node.name)?.status === 'failed'));
  }
  // The last to stop starts first. Its file has failed members only.
  const last = resources.add(await start(2));
  await last.ready();
  await rm(join(folder.path, '0'));
  await rm(join(folder.path, '1'));
  const after = [last, resources.add(await start(0)), resources.add(await start(1))];
  await waitFor(() => after.every(({ members }) => members.size === 3), { deadlineMs: 40_000 });
});
