/** An agent remembers what clients have told it, also when it is killed. */
// @module-tag long

import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { createNode, formatAddress } from '../../../src/index.ts';
import { systemClock } from '../../../src/registry/clock.ts';
import { openRegistry } from '../../../src/registry/create-registry.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgentOptions } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

/** An agent with an HTTP port. `config` gets a folder for its state. */
async function start(config: (folder: string) => object, options: FolkmootAgentOptions = {}) {
  const folder = makeFolder();
  const address = `127.0.0.1:${await freePort('127.0.0.1')}`;
  const all = (more = {}) => ({ http_addr: address, ...config(folder), ...more });
  const agent = await startFolkmootAgent({ name: 'app', ...options, config: all() });
  const url = (path: string) => `http://${address}/v1/agent/${path}`;
  const headers = { connection: 'close' };
  return {
    agent,
    folder,
    get: async (path: string) => {
      const text = await (await fetch(url(path), { headers })).text();
      // Indexes only rise, also over a restart.
      return JSON.parse(text, (key, value) =>
        key.endsWith('Index') ? undefined : value,
      ) as object;
    },
    put: async (path: string, body: object = {}) => {
      const answer = await fetch(url(path), { method: 'PUT', headers, body: JSON.stringify(body) });
      expect([answer.status, await answer.text()]).toEqual([200, '']);
    },
    configure: (more: object) => agent.configure(all(more)),
    restart: async (signal: NodeJS.Signals = 'SIGKILL') => {
      agent.signal(signal);
      await agent.exitCode();
      agent.start();
      await agent.says('Log data will now stream');
    },
    [Symbol.asyncDispose]: async () => {
      await agent[Symbol.asyncDispose]();
      await removeFolder(folder);
    },
  };
}

const withDataDir = (folder: string) => ({ data_dir: folder });
const ttl = (id: string, TTL = '1h') => ({ CheckID: id, Name: `Check ${id}`, TTL });

describe.concurrent('an agent that restarts', () => {
  it.each(['SIGKILL', 'SIGINT'] as const)(
    'has services, checks, maintenance and TTL states as before %s',
    async (signal) => {
      await using app = await start(withDataDir);
      const wan = { Address: 'example.com', Port: 443 };
      const web = { Name: 'Web', Port: 80, Tags: ['b', 'a'], TaggedAddresses: { wan } };
      await app.put('service/register', { ...web, Check: { ...ttl('alive'), Notes: 'why' } });
      await app.put('service/register', { Name: 'gone' });
      await app.agent.rpc((client) => client.ask('folkmoot-register', { service: 'by-rpc' }));
      await app.put('check/register', { Name: 'of-node', TTL: '1h' });
      await app.put('check/warn/alive?note=slow');
      await app.put('check/pass/of-node');
      await app.put('service/maintenance/by-rpc?enable=true&reason=upgrade');
      await app.put('maintenance?enable=true&reason=disks');
      await app.put('service/deregister/gone');
      const state = () => Promise.all([app.get('services'), app.get('checks')]);
      const before = await state();
      expect(before).toMatchObject([
        { Web: { Port: 80 }, 'by-rpc': {} },
        { alive: { Status: 'warning', Output: 'slow' }, _node_maintenance: { Notes: 'disks' } },
      ]);
      await app.restart(signal);
      expect(await state()).toEqual(before);
      await app.agent.says('restored a service that a client registered service=Web id=Web');
      await app.agent.says(/WARN.*restored the maintenance mode of a service .*reason=upgrade/);
      await app.agent.says(/WARN.*restored the maintenance mode of the node reason=disks/);
      await app.agent.says('restored the checks that clients added to the node');
    },
  );

  it('never lets another member see a healthy service vanish, even one that a reload has changed', async () => {
    await using node = await createNode({
      name: 'reader',
      bind: '127.0.0.1:0',
      runtime: 'inline',
      logger: false,
    });
    // The promise holds for a restart within the grace period. How long a restart takes depends on the machine, so no
    // time passes for the reader. The end of the period is tested in virtual time, in restart-grace.test.ts.
    const registry = await openRegistry(node, {}, { ...systemClock, after: () => () => undefined });
    const check = { tcp: formatAddress(node.address), interval: '1s' };
    const declared = { name: 'web', id: 'declared', port: 80, check };
    const changed = { ...declared, id: 'changed' };
    await using app = await start((folder) => ({
      snapshot_path: join(folder, 'snapshot'),
      start_join: [formatAddress(node.address)],
      services: [declared, changed],
    }));
    await app.configure({ services: [declared, { ...changed, tags: ['new'] }] });
    await app.put('reload');
    await registry.waitFor('web', { tag: 'new' });
    await app.put('service/register', { Name: 'web', ID: 'registered', Port: 81, Check: check });
    const [{ epoch } = { epoch: 0 }] = await registry.waitFor('web', { min: 3 });
    const counts: number[] = [];
    registry.watch('web').subscribe(({ instances }) => counts.push(instances.length));
    await app.restart();
    await waitFor(() => registry.resolve('web').filter((one) => one.epoch > epoch).length === 3);
    expect(new Set(counts)).toEqual(new Set([3]));
  });

  it('restores the maximum number of services', async () => {
    await using app = await start(withDataDir);
    await app.agent.kill();
    const services = Array.from({ length: 1_024 }, (_, index) => ({
      input: { service: 'web', id: `w${index}` },
      added: [],
      reports: [],
    }));
    const file = { format: 'folkmoot-registrations', version: 1, savedAt: Date.now(), services };
    await writeFile(join(app.folder, 'registrations'), JSON.stringify(file));
    await app.restart();
    await app.agent.says('Restored 1024 service(s)');
    // This changes all services at once.
    await app.put('maintenance?enable=true');
    expect(Object.keys(await app.get('services'))).toHaveLength(1_024);
  });

  it('keeps nothing beside its snapshot if that is turned off', async () => {
    await using app = await start((folder) => ({ snapshot_path: join(folder, 'snapshot') }));
    await app.put('service/register', { Name: 'web' });
    await app.configure({ disable_snapshot_services: true });
    await app.restart();
    expect(await app.get('services')).toEqual({});
  });

  it('follows its configuration, and keeps what clients have added to it', async () => {
    await using app = await start(withDataDir);
    const check = (name: string) => ({ name, ttl: '1h' });
    await app.configure({
      services: [{ name: 'web', port: 80, check: { ttl: '1h' } }, { name: 'old' }],
      checks: [check('stays'), check('goes')],
    });
    await app.put('reload');
    await app.put('check/register', { Name: 'added', ServiceID: 'web', TTL: '1h' });
    for (const id of ['service:web', 'stays', 'added']) await app.put(`check/pass/${id}`);
    const changed = (port: number) => ({
      service: { name: 'web', port, check: { ttl: '1h' } },
      check: check('stays'),
    });
    const statuses = async () =>
      Object.entries(await app.get('checks'))
        .map(([id, { Status }]) => `${id} ${Status}`)
        .sort();
    const passing = ['added passing', 'service:web passing', 'stays passing'];
    await app.configure(changed(81));
    await app.restart();
    expect(await app.get('services')).toEqual({ web: expect.objectContaining({ Port: 81 }) });
    expect(await statuses()).toEqual(passing);
    await app.configure({ ...changed(82), check: [] });
    await app.put('reload');
    expect(await app.get('services')).toMatchObject({ web: { Port: 82 } });
    expect(await statuses()).toEqual(passing.slice(0, 2));
  });

  it('suspends scripts that are no longer allowed, and keeps a copy of what a limit refuses', async () => {
    await using app = await start((folder) => ({ data_dir: folder, enable_script_checks: true }));
    const Check = { Args: ['true'], Interval: '1h' };
    await app.put('service/register', { Name: 'scripted', Check });
    await app.put('service/register', { Name: 'tagged', Tags: ['a', 'b'] });
    await app.configure({ enable_script_checks: false, registry_tags_max: 1 });
    await app.restart();
    expect(Object.keys(await app.get('services'))).toEqual(['scripted']);
    expect(await app.get('checks')).toMatchObject({ 'service:scripted': { Status: 'critical' } });
    await app.agent.says(/a script check is suspended: enable_script_checks/);
    await app.agent.says(/not restored id=tagged reason="The limit registry_tags_max is 1/);
    expect(await readdir(app.folder)).toEqual(['registrations', 'registrations.refused']);
    await app.configure({ enable_script_checks: true });
    await app.restart();
    await expect
      .poll(() => app.get('checks'))
      .toMatchObject({ 'service:scripted': { Status: 'passing', Type: 'script' } });
  });

  it('lets a script register its service again, once, and lets a TTL run out meanwhile', async () => {
    await using app = await start(withDataDir);
    const register = (port: number) =>
      app.agent.rpc((client) => client.ask('folkmoot-register', { service: 'api', port }));
    await register(80);
    await app.put('check/register', { Name: 'brief', TTL: '50ms', Status: 'passing' });
    await app.restart();
    expect(await app.get('checks')).toMatchObject({ brief: { Status: 'critical' } });
    await register(81);
    expect(await app.get('services')).toMatchObject({ api: { Port: 81 } });
    await expect(register(82)).rejects.toThrow('already');
  });

  it('warns at the first registration of a client if it has nowhere to store it', async () => {
    await using app = await start(() => ({ service: { name: 'declared' } }));
    await app.configure({ services: [{ name: 'reloaded' }] });
    await app.put('reload');
    await app.agent.says('configuration reloaded');
    expect(app.agent.text).not.toContain('-data-dir');
    await app.put('service/register', { Name: 'first' });
    await app.put('service/register', { Name: 'second' });
    await app.put('leave');
    await app.agent.exitCode();
    expect(app.agent.text.match(/lost when this agent restarts: give it -data-dir/g)).toHaveLength(
      1,
    );
  });
});
