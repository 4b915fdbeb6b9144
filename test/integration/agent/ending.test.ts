/** How an agent handles a slow leave, a crashing worker, a name conflict and a missing metrics server. */
// @module-tag long

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { gracefulLeaveMsMax } from '../../../src/agent/run-agent.ts';
import { Resources } from '../../support/processes/resources.ts';
import { launchFolkmootAgent, startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { startMuteServer } from '../../support/network/mute-server.ts';
import { freePort } from '../../support/machine/ports.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

/** Rounds of gossip are 500 ms apart, and a leave takes some of them, and then a second. */
const slow = '-profile=wan';

describe.concurrent('a leave', () => {
  it('that takes longer than Serf waits for is given up, with exit code 1', async () => {
    await using resources = new Resources();
    const other = resources.add(await startFolkmootAgent({ flags: [slow] }));
    const agent = resources.add(
      await startFolkmootAgent({ flags: [slow, `-join=${other.address}`] }),
    );
    agent.signal('SIGINT');
    await agent.says('requesting graceful leave from Serf');
    // Its time goes on while it does not.
    agent.signal('SIGSTOP');
    const stoppedAt = performance.now();
    const isOver = (): boolean => performance.now() - stoppedAt > gracefulLeaveMsMax;
    await waitFor(isOver, { describe: 'it has waited for as long as it does' });
    agent.signal('SIGCONT');
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toContain('Gracefully shutting down agent...');
    expect(agent.text).toMatch(/^==> The leave took too long: shutting down without\.$/m);
  });

  it.each<[string, NodeJS.Signals, NodeJS.Signals, object]>([
    ['interrupt', 'SIGINT', 'SIGINT', {}],
    ['termination', 'SIGINT', 'SIGTERM', {}],
    ['interrupt', 'SIGTERM', 'SIGINT', { leave_on_terminate: true }],
  ])('is cut short by another %s (%s, %s), with exit code 1', async (_, first, second, config) => {
    await using resources = new Resources();
    const other = resources.add(await startFolkmootAgent({ flags: [slow] }));
    const agent = resources.add(
      await startFolkmootAgent({ config: { ...config }, flags: [slow, `-join=${other.address}`] }),
    );
    agent.signal(first);
    await agent.says('requesting graceful leave from Serf');
    agent.signal(second);
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).not.toContain('The leave took too long');
  });
});

describe.concurrent('an agent', () => {
  it('whose worker is lost again and again says so, and ends with exit code 1', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const doom = join(folder, 'doom');
    const preload = new URL('../../support/faults/worker-doom.mjs', import.meta.url).href;
    const agent = resources.add(
      await startFolkmootAgent({
        environment: { NODE_OPTIONS: `--import=${preload}`, FOLKMOOT_TEST_DOOM: doom },
      }),
    );
    await writeFile(doom, '');
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toMatch(/^==> .*worker/m);
  });

  it('with name conflict resolution turned off keeps its name despite a conflict', async () => {
    await using resources = new Resources();
    const config = { disable_name_resolution: true };
    const first = resources.add(await startFolkmootAgent({ name: 'same', config }));
    const second = resources.add(await startFolkmootAgent({ name: 'same', config }));
    const one = resources.add(await startFolkmootAgent({ flags: [`-join=${first.address}`] }));
    const two = resources.add(await startFolkmootAgent({ flags: [`-join=${second.address}`] }));
    await two.rpc((client) => client.join([one.address]));
    // It tells the first of the second itself: by chance that could take several push/pulls.
    await two.rpc((client) => client.join([first.address]));
    const hearsOfTheOther = ({ text }: FolkmootAgent): boolean =>
      text.includes('uses a known name');
    await waitFor(() => hearsOfTheOther(first) || hearsOfTheOther(second), {
      describe: 'one of them hears of the other',
      deadlineMs: 60_000,
    });
    // As long as a vote would have taken, had there been one: it would be counted by now.
    await two.rpc(
      (client) =>
        new Promise<void>((resolve, reject) => {
          client.query('anybody').subscribe({ error: reject, complete: resolve });
        }),
    );
    for (const agent of [first, second]) {
      expect((await agent.view())['same']?.address).toBe(agent.address);
    }
  });

  it('runs without the metrics servers that are not there, and says that they are not', async () => {
    const nobody = await freePort('127.0.0.1');
    await using agent = await startFolkmootAgent({
      config: { statsite_addr: `127.0.0.1:${nobody}`, statsd_addr: 'nowhere.invalid:8125' },
    });
    await agent.says(/\[ERR\] agent: Error connecting to statsite! Err: .*ECONNREFUSED/);
    await agent.says(/\[ERR\] agent: Error connecting to statsd! Err: .*nowhere\.invalid/);
    expect(Object.keys(await agent.view())).toEqual([agent.name]);
    agent.signal('SIGINT');
    expect(await agent.exitCode()).toBe(0);
  });

  it('that is stopped while it joins logs the signal as JSON, and exits with 1', async () => {
    await using mute = await startMuteServer();
    await using agent = await launchFolkmootAgent({
      flags: [`-join=127.0.0.1:${mute.port}`, slow, '-log-format=json'],
    });
    // What it logs is held back until then: the RPC port is there when it joins.
    await waitFor(() => agent.view(), { describe: 'it answers', deadlineMs: 60_000 });
    agent.signal('SIGTERM');
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toMatch(/^\{.*"component":"agent","msg":"Caught signal: terminated"\}$/m);
  });
});
