/** SIGHUP reloads an agent's log level, handlers and services. An invalid configuration changes nothing. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

async function reload(
  agent: FolkmootAgent,
  config: Readonly<Record<string, unknown>>,
): Promise<void> {
  await agent.configure(config);
  agent.signal('SIGHUP');
}

/** How each instance of a service is, as the agent's registry has it. */
async function health(agent: FolkmootAgent, service: string): Promise<readonly string[]> {
  const found = await agent.rpc((client) =>
    client.ask('folkmoot-resolve', { service, healthy: false }),
  );
  // The agent is of the same package.
  return (found as readonly { readonly status: string }[]).map(({ status }) => status);
}

describe.concurrent('a reload', () => {
  it('changes the log level, and keeps the old level if the new one is invalid', async () => {
    await using agent = await startFolkmootAgent({
      logLevel: 'file',
      config: { log_level: 'ERR' },
    });
    const heard = async (name: string): Promise<void> => {
      await agent.rpc((client) => client.emit(name, new Uint8Array(0), { coalesce: false }));
    };
    await heard('unheard');
    await reload(agent, { log_level: 'debug' });
    await agent.says('configuration reloaded');
    await heard('heard');
    await agent.says('Received event: user-event: heard');
    expect(agent.text).not.toContain('unheard');
    await reload(agent, { log_level: 'LOUD', tags: { a: 'b' } });
    await agent.says(/^==> Failed to reload configs: .*log_level.*LOUD/m);
    await heard('still');
    await agent.says('Received event: user-event: still');
    expect((await agent.view())[agent.name]?.tags).toEqual({});
  });

  it('runs new scripts for the events that come after it', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const seen = join(folder, 'seen');
    const record = (text: string) => `user=echo ${text} $SERF_USER_EVENT >> ${seen}`;
    const agent = resources.add(
      await startFolkmootAgent({ config: { event_handlers: [record('old')] } }),
    );
    const said = async (line: string): Promise<void> => {
      await waitFor(async () => (await readFile(seen, 'utf8')).split('\n').includes(line), {
        describe: `the script wrote ${line}`,
      });
    };
    const emit = (name: string) =>
      agent.rpc((client) => client.emit(name, new Uint8Array(0), { coalesce: false }));
    await emit('one');
    await said('old one');
    await reload(agent, { event_handlers: [record('new')] });
    await agent.says('configuration reloaded');
    await emit('two');
    await said('new two');
    expect(await readFile(seen, 'utf8')).not.toContain('old two');
  });

  it('follows the checks of services, and the scripts that they run', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const runs = join(folder, 'runs');
    const script = (name: string, exit: number) => ({
      script: ['/bin/sh', '-c', `echo ${name} >> ${runs}; exit ${exit}`],
      intervalMs: 100,
    });
    const web = (...checks: readonly object[]) => ({
      zone: 'z1',
      services: [{ service: 'web', port: 80, checks }],
    });
    const agent = resources.add(await startFolkmootAgent({ config: web(script('good', 0)) }));
    const isHealthy = (wanted: string) =>
      waitFor(async () => (await health(agent, 'web')).join() === wanted, {
        describe: `web is ${wanted}`,
      });
    await isHealthy('passing');
    await reload(agent, web(script('good', 0), script('bad', 2)));
    await agent.says('services: changed web');
    await isHealthy('critical');
    await reload(agent, web(script('other', 1)));
    await isHealthy('warning');
    // What is not declared any more does not run any more.
    await writeFile(runs, '');
    const ran = async () => new Set((await readFile(runs, 'utf8')).split('\n'));
    await waitFor(async () => (await ran()).has('other'), { describe: 'the new script runs' });
    expect(await ran()).toEqual(new Set(['other', '']));
    await reload(agent, { zone: 'z1' });
    await agent.says('services: removed web');
    expect(await health(agent, 'web')).toEqual([]);
  });

  it('of a broken file keeps the old configuration, with its services and checks', async () => {
    const config = {
      zone: 'z1',
      tags: { role: 'web' },
      services: [{ service: 'web', port: 80, checks: [{ script: ['true'] }] }],
    };
    await using agent = await startFolkmootAgent({ config });
    await agent.configureText('{ "tags": { "role": "db" }, ');
    agent.signal('SIGHUP');
    await agent.says(/^==> Failed to reload configs: .*agent\.json: this is not valid JSON/m);
    expect((await agent.view())[agent.name]?.tags).toMatchObject({ role: 'web' });
    expect(await health(agent, 'web')).toHaveLength(1);
    await reload(agent, { ...config, tags: { role: 'db' } });
    await waitFor(async () => (await agent.view())[agent.name]?.tags['role'] === 'db', {
      describe: 'what is mended is taken',
    });
  });
});
