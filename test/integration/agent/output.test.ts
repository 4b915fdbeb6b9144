/** An agent keeps running when its log can no longer be written. */
// @module-tag long

import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { hasTerminals } from '../../support/machine/host.ts';
import { launchFolkmootAgent, startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { makeSmallDisk } from '../../support/snapshot/snapshot-place.ts';

const isRoot = process.getuid?.() === 0;
const diskBytes = 16 * 4_096;

/** Before a command: a shell that does this, and knows the command as `"$@"`. */
const shell = (script: string): readonly string[] => ['bash', '-c', script, 'bash'];

const emit = (agent: FolkmootAgent, name: string): Promise<void> =>
  agent.rpc((client) => client.emit(name, undefined, { coalesce: false }));

it.skipIf(!isRoot)(
  'an agent loses log lines while the disk is full, and logs again when there is room',
  async () => {
    await using resources = new Resources();
    const { folder } = resources.add(await makeSmallDisk(diskBytes));
    const log = join(folder, 'agent.log');
    const filler = join(folder, 'filler');
    const prefix = shell(`exec "$@" >>'${log}'`);
    const agent = resources.add(await launchFolkmootAgent({ name: 'logged', prefix }));
    const isLogged = (what: string): Promise<unknown> =>
      waitFor(async () => (await readFile(log, 'utf8')).includes(what), {
        describe: `the log has ${what}`,
      });
    await isLogged('Log data will now stream');

    await expect(writeFile(filler, new Uint8Array(2 * diskBytes))).rejects.toThrow('ENOSPC');
    // More than fits into what is left of the log's last page.
    for (let count = 0; count < 100; count += 1) await emit(agent, `lost-${count}`);
    expect((await agent.view())['logged']).toMatchObject({ status: 'alive' });
    expect(await readFile(log, 'utf8')).not.toContain('lost-99');

    await rm(filler);
    await emit(agent, 'kept');
    await isLogged('user-event: kept\n');
    const lines = (await readFile(log, 'utf8')).split('\n');
    const time = String.raw`\d{4}/\d\d/\d\d \d\d:\d\d:\d\d`;
    expect(lines.find((line) => line.includes('kept'))).toMatch(new RegExp(`^ {4}${time} \\[`));
  },
);

it.runIf(hasTerminals)(
  'an agent outlives its terminal, and still ends with exit code 0',
  async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const exitCode = join(folder, 'exit-code');
    // The shell on the terminal is told of its end as well, and has to outlive the agent.
    const line = `trap : HUP; \${*@Q}; echo \\$? >'${exitCode}'`;
    const prefix = shell(`exec script --quiet --command "${line}" /dev/null`);
    const environment = { SHELL: '/bin/sh' };
    const agent = resources.add(
      await startFolkmootAgent({ name: 'on-terminal', prefix, environment }),
    );

    // With `script` the terminal goes.
    agent.signal('SIGKILL');
    await waitFor(() => agent.hasEnded, { describe: 'the terminal is gone' });
    await emit(agent, 'unheard');
    expect((await agent.view())['on-terminal']).toMatchObject({ status: 'alive' });
    await agent.rpc((client) => client.leave());
    const code = await waitFor(() => readFile(exitCode, 'utf8').catch(() => ''), {
      describe: 'the agent has ended',
    });
    expect(code).toBe('0\n');
  },
);
