/** A slow or scarce resource stops nothing else in an agent, and the log and the doctor name it. */
// @module-tag long

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { constants, existsSync } from 'node:fs';
import { open, readFile, rm, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { describe, expect, it } from 'vitest';

import type { Examination } from '../../../src/diagnostics/doctor/examination.ts';
import { Resources } from '../../support/processes/resources.ts';
import { hasProc } from '../../support/machine/host.ts';
import { launchFolkmootAgent, startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const stuckDisk = fileURLToPath(new URL('../../support/faults/stuck-disk.cjs', import.meta.url));
const shell = (script: string): readonly string[] => ['bash', '-c', script, 'bash'];
const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort('127.0.0.1')}`;

async function warnings(agent: FolkmootAgent, check: string): Promise<string> {
  const { findings } = (await agent.rpc((rpc) => rpc.ask('folkmoot-doctor', {}))) as Examination;
  const found = findings.filter((one) => one.check === check && one.verdict === 'warn');
  return found.map(({ text }) => text).join('\n');
}

describe.concurrent('an agent', () => {
  it('serves and reports failures while its disk is stuck, and confirms changes only afterwards', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const [gate, keyring] = [join(folder, 'gate'), join(folder, 'keyring')];
    const [first, second] = [1, 2].map(() => randomBytes(16).toString('base64'));
    await writeFile(keyring, JSON.stringify([first]));
    const [http, dns] = [await freeAddress(), await freeAddress()];
    const files = { data_dir: folder, keyring_file: keyring, tags_file: join(folder, 'tags') };
    const agent = await startFolkmootAgent({
      config: { ...files, http_addr: http, dns_addr: dns },
      environment: { NODE_OPTIONS: `--require=${JSON.stringify(stuckDisk)}`, STUCK_DISK: gate },
    });
    resources.add(agent);
    const put = (path: string, body = {}): Promise<unknown> =>
      fetch(`http://${http}/v1/agent/${path}`, { method: 'PUT', body: JSON.stringify(body) });
    const resolver = new Resolver();
    resolver.setServers([dns]);
    const lookUp = (): Promise<unknown> =>
      resolver.resolve4('web.service.folkmoot').catch(({ code }: NodeJS.ErrnoException) => code);
    await put('service/register', { Name: 'web', Check: { TTL: '1h', Status: 'passing' } });

    await writeFile(gate, '');
    let confirmed = 0;
    const confirming = (change: Promise<unknown>) => change.then(() => (confirmed += 1));
    const registered = confirming(put('service/register', { Name: 'late' }));
    const tagged = confirming(agent.rpc((client) => client.updateTags({ role: 'new' })));
    await waitFor(() => existsSync(`${gate}.waits`));
    expect(await lookUp()).toEqual(['127.0.0.1']);
    const failed = confirming(put('check/fail/service:web'));
    await waitFor(async () => (await lookUp()) === 'ENOTFOUND');
    // The query for the key times out if the disk is stuck for long. The key is in use nevertheless.
    const installed = agent.rpc((client) => client.installKey(second ?? '')).catch(() => undefined);
    await waitFor(() => existsSync(`${keyring}.folkmoot.new`));
    // The gossip thread answers this request.
    await agent.rpc((client) => client.emit('heard', undefined, { coalesce: false }));
    expect(confirmed).toBe(0);

    await rm(gate);
    await Promise.all([registered, tagged, failed, installed]);
    expect(await readFile(join(folder, 'registrations'), 'utf8')).toMatch(/"critical".*"late"/s);
    await waitFor(async () => (await readFile(keyring, 'utf8')).includes(second ?? ''));
  });

  it('confirms heartbeats while its disk is stuck, but no repeat of a change that is not stored', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const [gate, http] = [join(folder, 'gate'), await freeAddress()];
    const agent = await startFolkmootAgent({
      config: { data_dir: folder, http_addr: http },
      environment: { NODE_OPTIONS: `--require=${JSON.stringify(stuckDisk)}`, STUCK_DISK: gate },
    });
    resources.add(agent);
    const put = async (path: string, body = {}): Promise<void> => {
      const request = { method: 'PUT', body: JSON.stringify(body) };
      expect((await fetch(`http://${http}/v1/agent/${path}`, request)).status).toBe(200);
    };
    const register = (Name: string, Port = 80) =>
      put('service/register', { Name, Port, Check: { TTL: '1h', Status: 'passing' } });
    for (const name of ['web', 'moved', 'tagged']) await register(name);
    const tag = () =>
      agent.rpc((client) => client.ask('folkmoot-update', { id: 'tagged', tags: ['v2'] }));

    await writeFile(gate, '');
    let confirmed = 0;
    const changes = [register('moved', 81), register('moved', 81), tag(), tag()].map((change) =>
      change.then(() => (confirmed += 1)),
    );
    await waitFor(() => existsSync(`${gate}.waits`));
    await register('web');
    await put('check/pass/service:web?note=jobs-1');
    await put('check/pass/service:web?note=jobs-2');
    expect(confirmed).toBe(0);

    await rm(gate);
    await Promise.all(changes);
    await waitFor(async () =>
      (await readFile(join(folder, 'registrations'), 'utf8')).includes('jobs-2'),
    );
  });

  it('confirms no repeat of a critical report while its disk is stuck, but that of a passing one', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const [gate, http] = [join(folder, 'gate'), await freeAddress()];
    const agent = await startFolkmootAgent({
      config: { data_dir: folder, http_addr: http },
      environment: { NODE_OPTIONS: `--require=${JSON.stringify(stuckDisk)}`, STUCK_DISK: gate },
    });
    resources.add(agent);
    const put = async (path: string, body = {}): Promise<void> => {
      const request = { method: 'PUT', body: JSON.stringify(body) };
      expect((await fetch(`http://${http}/v1/agent/${path}`, request)).status).toBe(200);
    };
    const isOffered = async (name: string): Promise<boolean> =>
      (await (await fetch(`http://${http}/v1/health/service/${name}?passing`)).text()).includes(
        name,
      );
    await put('service/register', { Name: 'sick', Check: { TTL: '1h', Status: 'passing' } });
    await put('service/register', { Name: 'well', Check: { TTL: '1h', Status: 'critical' } });

    await writeFile(gate, '');
    let confirmed = 0;
    const confirming = (path: string) => put(path).then(() => (confirmed += 1));
    const reports = ['check/fail/service:sick', 'check/pass/service:well'].map(confirming);
    await waitFor(async () => !(await isOffered('sick')) && (await isOffered('well')));
    reports.push(confirming('check/fail/service:sick?note=again'));
    // Each of these waits as long as a report with an unchanged status does.
    for (const note of ['one', 'two', 'three']) await put(`check/pass/service:well?note=${note}`);
    expect(confirmed).toBe(0);

    await rm(gate);
    await Promise.all(reports);
  });

  it('keeps running when the reader of its log has ended', async () => {
    await using resources = new Resources();
    const agent = resources.add(await startFolkmootAgent());
    agent.child.process.stdout?.destroy();
    await waitFor(async () => (await warnings(agent, 'resources')).includes('log lines are lost'));
    await agent.rpc((client) => client.leave());
    expect(await agent.exitCode()).toBe(0);
  });

  it('ends although nobody reads its log any more', async () => {
    await using resources = new Resources();
    const pipe = join(resources.add(temporaryFolder()).path, 'log');
    execFileSync('mkfifo', [pipe]);
    // The test holds the other end of the pipe, which is full from the start.
    const held = resources.add(await open(pipe, constants.O_RDWR | constants.O_NONBLOCK));
    await expect(held.writeFile(Buffer.alloc(2 ** 22))).rejects.toThrow('EAGAIN');
    const prefix = shell(`exec "$@" >'${pipe}'`);
    const agent = resources.add(await launchFolkmootAgent({ prefix }));
    await waitFor(() => agent.view().catch(() => undefined));
    agent.signal('SIGTERM');
    expect(await agent.exitCode()).toBe(1);
  });

  // The agent reads its limit on descriptors from `/proc`.
  it.runIf(hasProc)(
    'keeps descriptors for its clients while checks hang, and says once what it refuses',
    async () => {
      await using resources = new Resources();
      const silent = createServer((socket) => socket.on('error', () => undefined).resume());
      await once(silent.listen(0, '127.0.0.1').unref(), 'listening');
      resources.add({ [Symbol.asyncDispose]: async () => void silent.close() });
      const { port } = silent.address() as AddressInfo;
      const checks = Array.from({ length: 5 }, () => ({
        http: '/',
        intervalMs: 60_000,
        timeoutMs: 60_000,
      }));
      const services = Array.from({ length: 30 }, (_, at) => ({ service: `s${at}`, port, checks }));
      const prefix = shell('ulimit -n 128; exec "$@"');
      const agent = resources.add(await startFolkmootAgent({ prefix, config: { services } }));
      await agent.says('health checks run late');
      expect(await warnings(agent, 'resources')).toContain('health checks run late');

      const rpcPort = Number(agent.rpcAddress.split(':')[1]);
      const crowd = Array.from({ length: 128 }, () =>
        connect(rpcPort, '127.0.0.1')
          .on('error', () => undefined)
          .resume(),
      );
      await waitFor(() => crowd.filter(({ destroyed }) => destroyed).length > 16);
      for (const socket of crowd) socket.destroy();
      const text = 'the RPC port refuses connections, because it has run out of descriptors';
      expect(await waitFor(() => warnings(agent, 'resources').catch(() => ''))).toContain(text);
      await agent.says(text);
      expect(agent.text.split(text)).toHaveLength(2);
      expect(agent.text).not.toContain('EMFILE');
    },
  );
});
