/** A data folder and a snapshot belong to one node at a time. */
// @module-tag long

import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { LogFile, FileTaken } from '../../../src/snapshot/log-file.ts';
import { nodeDisk } from '../../../src/snapshot/node-disk.ts';
import { lockFile } from '../../../src/system/files/lock-file.ts';
import { Resources } from '../../support/processes/resources.ts';
import { launchFolkmootAgent, startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { findProgram } from '../../support/machine/programs.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

function pathOf(resources: Resources): string {
  const folder = resources.add(temporaryFolder()).path;
  return join(folder, 'state');
}

describe.skipIf(findProgram('flock') === undefined).concurrent('a second owner', () => {
  it.each([
    ['-data-dir', 'another agent uses the folder'],
    ['-snapshot', 'another node uses the snapshot file'],
  ])('is refused the %s of a running agent, and gets it after kill -9', async (flag, text) => {
    await using resources = new Resources();
    const path = pathOf(resources);
    const flags = ['-registry', `${flag}=${path}`];
    const first = resources.add(await startFolkmootAgent({ flags }));
    const second = resources.add(await launchFolkmootAgent({ flags }));
    expect(await second.exitCode()).toBe(1);
    expect(second.text).toContain(`${text} ${path}`);
    await first.rpc((client) => client.ask('folkmoot-register', { service: 'of-first' }));
    await first.kill();
    second.start();
    await second.says('Restored 1 service(s)');
  });

  it('is refused a snapshot after a compaction too, until the file is closed', async () => {
    await using resources = new Resources();
    const lock = async (descriptor: number) => (await lockFile(descriptor, 0)) === 'locked';
    const place = { disk: nodeDisk, path: pathOf(resources), lock };
    const first = await LogFile.open(place, 0o600);
    await first.replace([]);
    await expect(LogFile.open(place, 0o600)).rejects.toThrow(FileTaken);
    await first.close();
    await (await LogFile.open(place, 0o600)).close();
  });
});
