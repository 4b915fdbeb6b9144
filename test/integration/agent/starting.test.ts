/** An agent loses no signal while it starts, and tells systemd when it is ready. */

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { hasProc } from '../../support/machine/host.ts';
import { launchFolkmootAgent, startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

/** Resolves as soon as `pkill folkmoot` would find the agent. */
function named({ pid }: FolkmootAgent): Promise<unknown> {
  return waitFor(() => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'folkmoot\n', { everyMs: 1 });
}

describe.concurrent('an agent that is starting', () => {
  it.runIf(hasProc)('reloads after an early SIGHUP', async () => {
    await using agent = await launchFolkmootAgent({});
    await named(agent);
    agent.signal('SIGHUP');
    agent.signal('SIGUSR2');
    await agent.says('configuration reloaded');
    expect(agent.hasEnded).toBe(false);
  });

  it.runIf(hasProc)('ends on an early SIGTERM, by itself', async () => {
    await using agent = await launchFolkmootAgent({});
    await named(agent);
    agent.signal('SIGTERM');
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toContain('Caught signal: terminated');
  });

  it('ends on a SIGINT that arrives while it reads its configuration', async () => {
    await using resources = new Resources();
    const pipe = join(resources.add(temporaryFolder()).path, 'config');
    execFileSync('mkfifo', [pipe]);
    const agent = resources.add(await launchFolkmootAgent({ flags: [`-config-file=${pipe}`] }));
    // Opening a pipe for writing waits for its reader.
    const writer = await open(pipe, 'w');
    agent.signal('SIGINT');
    await writer.writeFile('{}');
    await writer.close();
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toContain('Caught signal: interrupt');
  });

  it('tells systemd that it is ready only when it knows its cluster', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const told = join(folder, 'told');
    const script = `#!/bin/sh\necho "$NOTIFY_SOCKET $*" >'${told}'\n`;
    await writeFile(join(folder, 'systemd-notify'), script, { mode: 0o755 });
    const environment = { NOTIFY_SOCKET: '@unit', PATH: `${folder}:${process.env['PATH']}` };
    const agent = resources.add(
      await startFolkmootAgent({ environment, flags: ['-min-members=2'] }),
    );
    const other = resources.add(await startFolkmootAgent());
    expect(existsSync(told)).toBe(false);
    await other.rpc((client) => client.join([agent.address]));
    expect(await waitFor(() => readFile(told, 'utf8').catch(() => ''))).toBe('@unit --ready\n');
  });
});
