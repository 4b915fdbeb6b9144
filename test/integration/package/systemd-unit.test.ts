/** systemd accepts packaging/folkmoot.service, and its command starts a working agent. */
// @module-tag long

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { root, startPackaged } from './packaged-agent.ts';

const text = readFileSync(join(root, 'packaging', 'folkmoot.service'), 'utf8');
const service = sectionsOf(text).get('Service') ?? [];
const one = (key: string): string => {
  const values = service.filter(([name]) => name === key).map(([, value]) => value);
  if (values.length !== 1) throw new Error(`${key} is there ${values.length} times`);
  return values[0] ?? '';
};

const hasAnalyze = spawnSync('systemd-analyze', ['--version']).error === undefined;

/** Of 10, where 0 is a service that can do nothing. */
const exposureMax = 2;

describe('the systemd unit', () => {
  it('starts an agent that reloads on its signal and leaves the cluster when it is stopped', async () => {
    await using agent = await startPackaged(one('ExecStart').split(' '));
    await using client = await agent.client();
    expect((await client.members()).map(({ status }) => status)).toEqual(['alive']);
    expect(existsSync(join(agent.state, 'snapshot'))).toBe(true);
    const [kill, signal, pid] = one('ExecReload').split(' ');
    expect([kill, signal, pid]).toEqual(['kill', '-HUP', '$MAINPID']);
    const tags = JSON.stringify({ tags: { role: 'reloaded' } });
    await writeFile(join(agent.state, 'config', '90-tags.json'), tags);
    agent.child.signal('SIGHUP');
    await waitFor(async () => (await client.members())[0]?.tags.get('role') === 'reloaded', {
      describe: 'the new tag counts',
    });
    expect(one('KillSignal')).toBe('SIGINT');
    agent.child.signal('SIGINT');
    await agent.child.ended;
    expect(agent.child.process.exitCode).toBe(0);
  });

  it('starts an agent that neither leaves nor fails on the signal for a restart', async () => {
    await using agent = await startPackaged(one('ExecStart').split(' '));
    await using other = await startFolkmootAgent();
    await using client = await agent.client();
    await client.join([other.address]);
    const name = await waitFor(async () =>
      Object.keys(await other.view()).find((member) => member !== other.name),
    );
    agent.child.signal(one('RestartKillSignal') as NodeJS.Signals);
    await agent.child.ended;
    expect(agent.child.ending).toBe('exit code 0');
    await waitFor(async () => (await other.view())[name]?.status === 'failed');
  });

  it('writes to journald with a priority in each line', async () => {
    await using agent = await startPackaged(one('ExecStart').split(' '));
    await (await agent.client()).close();
    const line = await waitFor(
      () => agent.child.lines.find((each) => each.includes('EventMemberJoin')),
      { describe: 'it says that it joined' },
    );
    expect(line).toMatch(/^<6>serf: EventMemberJoin: /);
  });

  it("waits for the agent's report, but not for ever", () => {
    const values = ['Type', 'NotifyAccess', 'TimeoutStartSec'].map(one);
    expect(values).toEqual(['notify', 'all', '90']);
  });

  it('repeats no setting, and uses only its state and configuration directories', () => {
    const keys = service.map(([key]) => key).filter((key) => key !== 'SystemCallFilter');
    expect(keys).toEqual([...new Set(keys)]);
    const state = `/var/lib/${one('StateDirectory')}`;
    expect(one('WorkingDirectory')).toBe(state);
    expect(one('ExecStart')).toContain(`-data-dir=${state} `);
    expect(one('ExecStart')).toContain(`-snapshot=${state}/`);
    expect(one('ExecStart')).toContain(`-config-dir=/etc/${one('ConfigurationDirectory')}`);
    // Node compiles at run time: it would not even start.
    expect(keys).not.toContain('MemoryDenyWriteExecute');
  });

  // Where there is no systemd, what is in the unit is what the other tests read.
  it.skipIf(!hasAnalyze)(
    'passes the verification and the security threshold of systemd-analyze',
    async () => {
      using folder = temporaryFolder();
      const unit = join(folder.path, 'folkmoot.service');
      // The command need not be installed here.
      await writeFile(unit, text.replace('ExecStart=folkmoot', 'ExecStart=/bin/sh'));
      const verified = analyze(['verify', '--man=no', unit]);
      expect(verified).toEqual({ status: 0, said: '' });
      const threshold = `--threshold=${exposureMax * 10}`;
      const secured = analyze(['security', '--offline=true', threshold, '--no-pager', unit]);
      expect(secured.status, secured.said).toBe(0);
    },
  );
});

interface Analysis {
  readonly status: number | null;
  readonly said: string;
}

function analyze(args: readonly string[]): Analysis {
  const result = spawnSync('systemd-analyze', args, { encoding: 'utf8' });
  return { status: result.status, said: result.stdout + result.stderr };
}

type Section = readonly (readonly [key: string, value: string])[];

function sectionsOf(unit: string): ReadonlyMap<string, Section> {
  const sections = new Map<string, (readonly [string, string])[]>();
  let section: (readonly [string, string])[] = [];
  for (const line of unit.split('\n')) {
    const name = /^\[(.*)\]$/.exec(line)?.[1];
    const [key = '', ...value] = line.split('=');
    if (name !== undefined) sections.set(name, (section = []));
    else if (line !== '' && !line.startsWith('#')) section.push([key, value.join('=')]);
  }
  return sections;
}
