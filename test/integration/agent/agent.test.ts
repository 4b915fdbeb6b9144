/** `folkmoot agent` as an operator meets it: start, signals and exit codes, files, joins, reload. */
// @module-tag long

import { chmod, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { Resources } from '../../support/processes/resources.ts';
import { hasProc } from '../../support/machine/host.ts';
import { launchFolkmootAgent, startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { startMuteServer } from '../../support/network/mute-server.ts';
import { freePort } from '../../support/machine/ports.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

let folder = '';

beforeAll(async () => {
  folder = makeFolder();
  await chmod(folder, 0o755);
});

afterAll(() => removeFolder(folder));

const statuses = (view: Readonly<Record<string, { readonly status: string }>>) =>
  Object.fromEntries(Object.entries(view).map(([name, { status }]) => [name, status]));

describe.concurrent('an agent', () => {
  // Go: TestCommandRun, TestCommandRun_rpc
  it('prints its addresses, answers by RPC, and exits with 0 when a client tells it to leave', async () => {
    await using agent = await startFolkmootAgent({ name: 'a', flags: ['-tag=role=web'] });
    expect(agent.text).toContain(`Node name: 'a'`);
    expect(agent.text).toContain(`Bind addr: '${agent.address}'`);
    expect(agent.text).toContain(`RPC addr: '${agent.rpcAddress}'`);
    expect(await agent.view()).toEqual({
      a: { address: agent.address, status: 'alive', tags: { role: 'web' } },
    });
    await agent.rpc((client) => client.leave());
    expect(await agent.exitCode()).toBe(0);
  });

  it.runIf(hasProc)('appears in the process list as folkmoot, with its arguments', async () => {
    await using agent = await startFolkmootAgent({ name: 'a' });
    const [name, line] = await Promise.all(
      ['comm', 'cmdline'].map((file) => readFile(`/proc/${agent.pid}/${file}`, 'utf8')),
    );
    // `pkill -HUP -x folkmoot` where it was `pkill -HUP -x serf`.
    expect(name).toBe('folkmoot\n');
    expect(line).toContain('\0agent\0');
    expect(line).toContain('\0-node=a\0');
  });

  it.runIf(hasProc)(
    'appears in the process list as serf if a link of that name starts it',
    async () => {
      await using resources = new Resources();
      const link = join(folder, 'serf');
      await symlink(fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url)), link);
      const args = [link, 'agent', '-node=a', '-bind=127.0.0.1:0', '-rpc-addr=127.0.0.1:0'];
      const agent = resources.add(new Child({ command: process.execPath, args }));
      await waitFor(() => agent.text().includes('Log data will now stream'), {
        describe: 'it runs',
      });
      const { pid } = agent.process;
      expect(await readFile(`/proc/${pid}/comm`, 'utf8')).toBe('serf\n');
      // What `pidof` compares: the name, where the first argument has a blank. Init scripts look for the path.
      const [first] = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0');
      expect(first).toBe(args.join(' '));
    },
  );

  // Go: TestCommandRun_advertiseAddr
  it('shows the address that it advertises, and other members see that address', async () => {
    await using agent = await startFolkmootAgent({ flags: ['-advertise=127.0.0.10:12345'] });
    expect(agent.text).toContain("Advertise addr: '127.0.0.10:12345'");
    expect((await agent.view())[agent.name]?.address).toBe('127.0.0.10:12345');
  });

  // Go: TestAgent_eventHandler, TestAgentUserEvent
  it('runs event handlers for its own join, for its own leave and for user events', async () => {
    const seen = join(folder, 'handlers');
    await using agent = await startFolkmootAgent({
      name: 'a',
      flags: [`-event-handler=echo $SERF_EVENT $SERF_USER_EVENT $(cat) >> ${seen}`],
    });
    await agent.rpc((client) => client.emit('deploy', Buffer.from('sha-1'), { coalesce: false }));
    const read = (): Promise<string> => readFile(seen, 'utf8');
    const says = (line: RegExp): Promise<true> =>
      waitFor(async () => line.test(await read()) || undefined, { describe: `it says ${line}` });
    await says(/^member-join a 127\.0\.0\.1/m);
    await says(/^user deploy sha-1$/m);
    agent.signal('SIGINT');
    expect(await agent.exitCode()).toBe(0);
    // A script that takes long goes on when the agent is gone.
    await says(/^member-leave a 127\.0\.0\.1/m);
  });

  // Go: TestAgentQuery_BadPrefix
  it('refuses a query whose name has Serf’s reserved prefix', async () => {
    await using agent = await startFolkmootAgent();
    const refused = agent.rpc(
      (client) =>
        new Promise((resolve, reject) => {
          client.query('_serf_conflict').subscribe({ error: reject, complete: () => resolve(0) });
        }),
    );
    await expect(refused).rejects.toThrow(/cannot contain the '_serf_' prefix/);
  });
});

describe.concurrent('a signal', { tags: 'long' }, () => {
  it.each<[string, NodeJS.Signals, Record<string, unknown>, number, string]>([
    ['an interrupt', 'SIGINT', {}, 0, 'left'],
    ['an interrupt, not to leave', 'SIGINT', { skip_leave_on_interrupt: true }, 1, 'failed'],
    ['a termination', 'SIGTERM', {}, 1, 'failed'],
    ['a termination, to leave', 'SIGTERM', { leave_on_terminate: true }, 0, 'left'],
  ])('ends the agent as it ends a Serf agent: %s', async (_, signal, config, exitCode, status) => {
    await using resources = new Resources();
    const other = resources.add(await startFolkmootAgent());
    const agent = resources.add(
      await startFolkmootAgent({ name: 'a', config, flags: [`-join=${other.address}`] }),
    );
    agent.signal(signal);
    expect(await agent.exitCode()).toBe(exitCode);
    expect(agent.text).toMatch(/^==> Caught signal: (?:interrupt|terminated)$/m);
    await waitFor(async () => statuses(await other.view())['a'] === status, {
      describe: `the other one sees it ${status}`,
    });
  });

  it('that is repeated during the leave ends the agent at once', async () => {
    await using resources = new Resources();
    // Who is alone has nobody to tell, and is gone before anybody can press a key twice.
    const other = resources.add(await startFolkmootAgent());
    const agent = resources.add(await startFolkmootAgent({ flags: [`-join=${other.address}`] }));
    agent.signal('SIGINT');
    await agent.says('Gracefully shutting down agent...');
    agent.signal('SIGINT');
    expect(await agent.exitCode()).toBe(1);
  });

  it('during the first join ends the agent at once', async () => {
    await using mute = await startMuteServer();
    await using agent = await launchFolkmootAgent({
      flags: [`-join=127.0.0.1:${mute.port}`, '-profile=wan'],
    });
    await agent.says('Joining cluster...(replay: false)');
    agent.signal('SIGTERM');
    expect(await agent.exitCode()).toBe(1);
  });

  it.each<NodeJS.Signals>(['SIGUSR1', 'SIGUSR2'])(
    '%s dumps the metrics, and opens no debugger',
    async (signal) => {
      await using agent = await startFolkmootAgent();
      agent.signal(signal);
      agent.signal('SIGHUP');
      await agent.says('Caught signal: hangup');
      expect(agent.text).not.toContain('Debugger');
      expect(statuses(await agent.view())).toEqual({ [agent.name]: 'alive' });
    },
  );
});

describe.concurrent('a tags file', { tags: 'long' }, () => {
  // Go: TestAgentTagsFile
  it('keeps tags over restarts and reloads', async () => {
    const path = join(folder, 'tags-kept.json');
    await using agent = await startFolkmootAgent({ name: 'a', flags: [`-tags-file=${path}`] });
    await agent.rpc((client) => client.updateTags({ role: 'web', dc: 'east' }, []));
    agent.signal('SIGHUP');
    await agent.says('Reloading configuration');
    await agent.rpc((client) => client.updateTags({}, ['dc']));
    await agent.kill();
    agent.start();
    await agent.says('Log data will now stream');
    expect((await agent.view())['a']?.tags).toEqual({ role: 'web' });
    expect(JSON.parse(await readFile(path, 'utf8'))).toEqual({ role: 'web' });
    await agent.says(`Restored 1 tag(s) from ${path}`);
  });

  it('that cannot be written is reported at the start, and to a client that sets tags', async () => {
    await using agent = await startFolkmootAgent({ flags: ['-tags-file=/nowhere/tags.json'] });
    await agent.says(/\[WARN\] agent: The tags file \/nowhere\/tags\.json cannot be written/);
    const refused = agent.rpc((client) => client.updateTags({ role: 'web' }, []));
    await expect(refused).rejects.toThrow(/it cannot be written .* The folder has to be writable/);
  });

  it('is not changed by tags that cannot be gossiped', async () => {
    const path = join(folder, 'tags-large.json');
    await using agent = await startFolkmootAgent({ flags: [`-tags-file=${path}`] });
    await agent.rpc((client) => client.updateTags({ role: 'web' }, []));
    const large = agent.rpc((client) => client.updateTags({ note: 'x'.repeat(600) }, []));
    await expect(large).rejects.toThrow(/512 is the most/);
    expect(JSON.parse(await readFile(path, 'utf8'))).toEqual({ role: 'web' });
  });
});

describe.concurrent('a keyring file', () => {
  // Go: TestAgentKeyringFile
  it('turns encryption on, and the agent lists all its keys', async () => {
    const path = join(folder, 'keyring.json');
    const keys = [1, 2, 3].map((byte) => Buffer.alloc(32, byte).toString('base64'));
    await writeFile(path, JSON.stringify(keys));
    await using agent = await startFolkmootAgent({ flags: [`-keyring-file=${path}`] });
    expect(agent.text).toContain('Encrypted: true');
    const report = await agent.rpc((client) => client.listKeys());
    expect([...report.keys.keys()].sort()).toEqual(keys.toSorted());
  });
});

describe.concurrent('a join', { tags: 'long' }, () => {
  // Go: TestCommandRun_join
  it('at the start forms a cluster of two members', async () => {
    await using resources = new Resources();
    const first = resources.add(await startFolkmootAgent({ name: 'a' }));
    const second = resources.add(
      await startFolkmootAgent({ name: 'b', flags: [`-join=${first.address}`, '-replay'] }),
    );
    expect(second.text).toContain('==> Joining cluster...(replay: true)');
    expect(second.text).toContain('    Join completed. Synced with 1 initial agents');
    expect(statuses(await second.view())).toEqual({ a: 'alive', b: 'alive' });
  });

  // Go: TestCommandRun_joinFail
  it('that nobody answers ends the agent with exit code 1', async () => {
    const nobody = await freePort('127.0.0.1');
    await using agent = await launchFolkmootAgent({ flags: [`-join=127.0.0.1:${nobody}`] });
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toMatch(
      /^==> Error joining the cluster: [^]*connection refused[^]*-retry-join/m,
    );
  });

  // Go: TestCommandRun_retry_join
  it('is tried until it works, in the background', async () => {
    await using resources = new Resources();
    const port = await freePort('127.0.0.1');
    const flags = [`-retry-join=127.0.0.1:${port}`, '-retry-interval=1s'];
    const agent = resources.add(await startFolkmootAgent({ name: 'b', flags }));
    await agent.says(/Join failed: .*, retrying in 1s/);
    resources.add(await startFolkmootAgent({ name: 'a', port }));
    await agent.says('Join completed. Synced with 1 initial agents');
    expect(statuses(await agent.view())).toEqual({ a: 'alive', b: 'alive' });
  });

  // Go: TestCommandRun_retry_joinFail
  it('that fails as often as allowed ends the agent with exit code 1', async () => {
    const nobody = await freePort('127.0.0.1');
    await using agent = await startFolkmootAgent({
      flags: [`-retry-join=127.0.0.1:${nobody}`, '-retry-interval=1s', '-retry-max=1'],
    });
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toContain('maximum retry join attempts made, exiting');
  });
});

describe.concurrent('a name that another node has', { tags: 'long' }, () => {
  it('makes the agent that lost the vote exit with 0, as in Serf', async () => {
    await using resources = new Resources();
    const first = resources.add(await startFolkmootAgent({ name: 'same' }));
    const second = resources.add(await startFolkmootAgent({ name: 'same' }));
    // Who joins a member of its own name is refused: but here two clusters of one each meet.
    const voters = await Promise.all(
      [first, first, second].map(({ address }, index) =>
        startFolkmootAgent({ name: `v${index}`, flags: [`-join=${address}`] }),
      ),
    );
    for (const voter of voters) resources.add(voter);
    // An agent learns of its rival only by a push/pull with the other side; a random one may take minutes.
    await voters[0]?.rpc((client) => client.join([second.address]));
    const loser = await Promise.race([
      first.exitCode().then((code) => ({ code, text: first.text })),
      second.exitCode().then((code) => ({ code, text: second.text })),
    ]);
    expect(loser.code).toBe(0);
    expect(loser.text).toMatch(/^==> .*same/m);
  });
});

describe.concurrent('a reload', () => {
  it('changes tags, handlers, the log level and the shutdown behaviour', async () => {
    await using agent = await startFolkmootAgent({
      name: 'a',
      config: { tags: { role: 'web', dc: 'east' }, event_handlers: ['user:x=true'] },
    });
    await agent.configure({
      tags: { role: 'db' },
      event_handlers: ['query:y=false'],
      leave_on_terminate: true,
    });
    agent.signal('SIGHUP');
    await waitFor(async () => (await agent.view())['a']?.tags['role'] === 'db', {
      describe: 'the tags are new',
    });
    expect((await agent.view())['a']?.tags).toEqual({ role: 'db' });
    const stats = await agent.rpc((client) => client.stats());
    expect([...(stats.get('event_handlers') ?? [])]).toEqual([['query:y', 'false']]);
    agent.signal('SIGTERM');
    expect(await agent.exitCode()).toBe(0);
  });

  it('and the shutdown are logged as JSON with -log-format=json', async () => {
    await using agent = await launchFolkmootAgent({ name: 'a', flags: ['-log-format=json'] });
    const logged = (text: string) => agent.says(new RegExp(`^\\{.*"msg":"[^"]*${text}`, 'm'));
    await logged('EventMemberJoin: a');
    agent.signal('SIGHUP');
    await logged('configuration reloaded');
    agent.signal('SIGINT');
    expect(await agent.exitCode()).toBe(0);
    expect(agent.text).toContain('Caught signal: interrupt');
    const lines = agent.text.split('\n').filter((line) => line !== '');
    expect(lines.filter((line) => !line.startsWith('{'))).toEqual([]);
  });

  it('of a configuration that is not valid changes nothing, and says so', async () => {
    await using agent = await startFolkmootAgent({ name: 'a', config: { tags: { role: 'web' } } });
    await agent.configure({ tags: { role: 'db' }, bogus: 1 });
    agent.signal('SIGHUP');
    await agent.says(/Failed to reload configs: .*agent\.json: unknown keys: bogus/);
    await agent.configure({ tags: { role: 'db' }, event_handlers: ['foo=bar.sh'] });
    agent.signal('SIGHUP');
    await agent.says('The event handlers stay as they are');
    await waitFor(async () => (await agent.view())['a']?.tags['role'] === 'db', {
      describe: 'what is valid is taken',
    });
  });

  it('adds, changes and removes the services that are declared', async () => {
    const services = (...all: readonly object[]) => ({ zone: 'z1', services: all });
    await using agent = await startFolkmootAgent({
      name: 'a',
      config: services({ service: 'log', port: 8_080 }),
    });
    expect(agent.text).toContain('Services: 1');
    expect((await agent.view())['a']?.tags['rg']).toMatch(/^1:/);
    await agent.configure(services({ service: 'web', port: 'x' }));
    agent.signal('SIGHUP');
    await agent.says(/Failed to reload configs: .*services: web: .*port/);
    await agent.configure(services({ service: 'web', port: 80 }, { service: 'log', port: 1 }));
    agent.signal('SIGHUP');
    await agent.says('services: added web, changed log');
    await agent.configure(services({ service: 'web', port: 81 }));
    agent.signal('SIGHUP');
    await agent.says('services: removed log, changed web');
  });
});

describe.concurrent('an agent that is started with a word that is no flag', () => {
  it('does not run without the flags behind that word', async () => {
    await using agent = await launchFolkmootAgent({ flags: ['-rejoin', 'true', '-node=b'] });
    expect(await agent.exitCode()).toBe(1);
    expect(agent.text).toContain('Write a boolean as -rejoin=true.');
  });
});
