/** What an agent reports to systemd, and hides from its scripts. A script stands in for `systemd-notify`. */
// @module-tag long

import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { createNode } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { describe, expect, it } from 'vitest';

import { bootWaitMsMax } from '../../../src/agent/daemon/notify-ready.ts';
import { Resources } from '../../support/processes/resources.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgentOptions } from '../../support/agents/folkmoot-agent.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at } from '../../support/nodes/embedded.ts';

const newKey = (): string => randomBytes(32).toString('base64');

async function underSystemd(resources: Resources, options: FolkmootAgentOptions) {
  const { path } = resources.add(temporaryFolder());
  const file = join(path, 'told');
  const script = `#!/bin/sh\necho "$NOTIFY_SOCKET $*" >>'${file}'\n`;
  await writeFile(join(path, 'systemd-notify'), script, { mode: 0o755 });
  const environment = { NOTIFY_SOCKET: '@unit', PATH: `${path}:${process.env['PATH']}` };
  const agent = resources.add(await startFolkmootAgent({ ...options, environment }));
  const told = (index: number): Promise<string> =>
    waitFor(async () => (await readFile(file, 'utf8')).split('\n')[index], {
      deadlineMs: bootWaitMsMax + 30_000,
    });
  return { agent, told };
}

async function member(
  resources: Resources,
  name: string,
  encryptKey?: string,
): Promise<FolkmootNode> {
  const options = { name, bind: '127.0.0.1:0', runtime: 'inline', logger: false } as const;
  return resources.add(await createNode({ ...options, ...(encryptKey && { encryptKey }) }));
}

describe.concurrent('an agent under systemd', () => {
  it('ends the wait although its key is outdated, and says why until it is ready', async () => {
    await using resources = new Resources();
    const key = newKey();
    const seed = await member(resources, 'seed', newKey());
    const config = { encrypt_key: key, retry_join: [at(seed)] };
    const { agent, told } = await underSystemd(resources, { config });
    expect(await told(0)).toMatch(/^@unit --ready --status=Not ready: 127\.0\.0\.1:\d+.*key/);
    await (await member(resources, 'other', key)).join([agent.address]);
    expect(await told(1)).toBe('@unit --status=Ready.');
  });

  it(
    'ends the wait although its name is in use, or members are missing',
    { tags: 'long' },
    async () => {
      await using resources = new Resources();
      const config = { retry_join: [at(await member(resources, 'twin'))] };
      const twin = await underSystemd(resources, { name: 'twin', config });
      const early = await underSystemd(resources, { flags: ['-min-members=3'] });
      expect(await twin.told(0)).toMatch(/^@unit --ready --status=Not ready: .*name/);
      expect(await early.told(0)).toBe(
        '@unit --ready --status=Not ready: it knows 1 of the 3 members that min_members asks for.',
      );
    },
  );

  it('is ready at once if its seed is down, and keeps the socket from all its scripts', async () => {
    await using resources = new Resources();
    const { path } = resources.add(temporaryFolder());
    const note = (name: string) => `echo "$NOTIFY_SOCKET." >'${join(path, name)}'`;
    const config = {
      event_handlers: [`member-join=${note('handler')}`],
      retry_join: [`exec=${note('seed')}; echo 127.0.0.1:1`],
      services: [{ service: 'web', checks: [{ script: ['sh', '-c', note('check')] }] }],
    };
    const { told } = await underSystemd(resources, { config });
    expect(await told(0)).toBe('@unit --ready');
    for (const name of ['handler', 'seed', 'check']) {
      expect(await waitFor(() => readFile(join(path, name), 'utf8'))).toBe('.\n');
    }
  });
});
