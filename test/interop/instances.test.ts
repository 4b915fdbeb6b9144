/** `folkmoot instances`, against real agents of this version and of 0.8.0. */

import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { startFolkmootAgent } from '../support/folkmoot-agent.ts';
import type { FolkmootAgent } from '../support/folkmoot-agent.ts';
import { blockWith } from '../support/page-lines.ts';
import { present, releaseOf } from '../support/releases.ts';
import { RunningSubcommand } from '../support/running-subcommand.ts';
import { waitFor } from '../support/wait-for.ts';

const guide = 'guides/TROUBLESHOOTING.md';
const terminal = { columns: () => 80, rows: () => 24, colour: false };
const released = releaseOf('0.8.0');

describe('with agents of this version', () => {
  testAgentsOf(present);
});
describe.skipIf(!released.isReady)('with agents of 0.8.0', { tags: 'long' }, () => {
  testAgentsOf(released.root);
});

function testAgentsOf(root: string): void {
  const start = (number: number, seed?: FolkmootAgent, checks: readonly object[] = []) =>
    startFolkmootAgent({
      name: `web-${number}`,
      script: join(root, 'dist/agent/main.js'),
      flags: ['-registry', ...(seed ? [`-join=${seed.address}`] : [])],
      config: {
        checks,
        services: [
          {
            service: 'web',
            address: `10.0.0.${number}`,
            port: 8080,
            zone: 'eu-1',
            tags: ['v2'],
            meta: { build: '71' },
            checks: [{ name: 'database', ttlMs: 3_600_000, initialStatus: 'passing' }],
          },
        ],
      },
    });

  it('the command of the troubleshooting guide prints what the guide shows', async () => {
    await using first = await start(1);
    await using second = await start(2, first);
    await using third = await start(3, first);
    await using fourth = await start(4, first);
    await expectListed(first, '4 of 4 instances usable');
    await run(
      second,
      'report web -check database -status critical -output',
      'no connection to db-1',
    );
    await run(third, 'maint -enable -service web -reason', 'new disk');
    await fourth.kill();
    await expectListed(first, blockWith(guide, 'instances usable'));
    expect(await run(first, 'instances wbe')).toEqual({
      exitCode: 1,
      out: '',
      err: "No instance of 'wbe' is known. Did you mean 'web'?\n",
    });
  });

  it("shows the output of a node's own check, and the reason for the node's maintenance", async () => {
    const args = ['sh', '-c', 'echo the disk is full; exit 2'];
    await using first = await start(1);
    await using second = await start(2, first, [{ name: 'disk', args, interval: '1s' }]);
    await run(second, 'maint -enable -reason kernel');
    await expectListed(
      first,
      "build=71\n  node in maintenance: kernel\n  node check 'disk' is critical (checked 3s ago)\n    the disk is full\npassing",
    );
  });
}

function run({ rpcAddress }: FolkmootAgent, line: string, ...more: readonly string[]) {
  const args = [...line.split(' '), ...more];
  return new RunningSubcommand(args, { FOLKMOOT_RPC_ADDR: rpcAddress }, terminal).end();
}

/** Waits until the guide's command prints `text`, in which `3s` stands for any age. */
async function expectListed(agent: FolkmootAgent, text: string): Promise<void> {
  const line = blockWith(guide, 'folkmoot instances').trim().replace('folkmoot ', '');
  await waitFor(async () => {
    const { out } = await run(agent, line);
    expect(out.replaceAll(/\d+s ago/g, '3s ago')).toContain(text);
    return true;
  });
}
