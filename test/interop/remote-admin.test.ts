/** An operator acts through one agent on real processes that have no RPC port. */
// @module-tag long

import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

import { createNode } from 'folkmoot';
import { createObserver } from 'folkmoot/observer';
import { createRegistry } from 'folkmoot/registry';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { runFolkmootSubcommand } from '../support/commands/run-subcommand.ts';
import { CheckedLoad, LogServers } from '../support/example-logs/partitioned-log.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { lastRelease, present } from '../support/machine/releases.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { Child } from '../support/processes/child.ts';
import { OrderedChild } from '../support/processes/ordered-child.ts';
import { Resources } from '../support/processes/resources.ts';
import { waitFor } from '../support/results/wait-for.ts';

const pricingMember = fileURLToPath(
  new URL('../support/nodes/pricing-member.mjs', import.meta.url),
);
const release = lastRelease();
const patience = { deadlineMs: 60_000 };
const allowed = { allowRemoteAdmin: true };
const success = { exitCode: 0 };
const failure = (text: string) => ({ exitCode: 1, stderr: expect.stringContaining(text) });

function runAt({ rpcAddress }: { readonly rpcAddress: string }, line: string) {
  return runFolkmootSubcommand(line.split(' '), { FOLKMOOT_RPC_ADDR: rpcAddress });
}

/** Waits until the command prints the text. Resolves to all that it has printed. */
function untilPrinted(agent: FolkmootAgent, line: string, text: string | RegExp): Promise<string> {
  return waitFor(async () => {
    const { stdout } = await runAt(agent, line);
    expect(stdout).toMatch(text);
    return stdout;
  }, patience);
}

interface ServerSetting {
  readonly node: object;
  readonly registry?: object;
  readonly rpc?: string;
  /** Whether its `acquire` never ends. */
  readonly isStuck?: boolean;
}

/** Owns partitions of `log` in memory, with the build in `root`. It prints each query that its program gets. */
function startServer(root: string, setting: ServerSetting) {
  const program = `
    const { root, node: options, registry: more, rpc, isStuck } = JSON.parse(process.argv[1]);
    const { createNode } = await import(root + '/dist/index.js');
    const { createRegistry } = await import(root + '/dist/registry/index.js');
    const { serveRpc } = await import(root + '/dist/rpc/index.js');
    const node = await createNode({ bind: '127.0.0.1:0', logger: false, ...options });
    node.query$.subscribe(({ name }) => console.log('query', name));
    const registry = await createRegistry(node, more);
    if (rpc) await serveRpc(node, { listen: rpc });
    const calls = { acquire: () => isStuck && new Promise(() => {}), sync() {}, release() {} };
    await registry.partitions('log', { count: 16 }).own({ ...calls, stored: false });
    console.log('id', (await registry.register('log', { port: 80 })).id);`;
  const input = JSON.stringify({ root: pathToFileURL(root), ...setting });
  return new Child({
    command: process.execPath,
    args: ['--input-type=module', '-e', program, input],
  });
}

function idOf(server: Child): Promise<string> {
  return waitFor(() => /^id (.+)$/m.exec(server.text())?.[1], patience);
}

const startAgent = (flags: readonly string[] = []) =>
  startFolkmootAgent({ name: 'console', flags: ['-registry', ...flags] });

describe('embedded nodes', () => {
  const resources = new Resources();
  let agent: FolkmootAgent;
  let good: OrderedChild;
  let bad: OrderedChild;

  async function start(name: string, role: string, options = {}): Promise<OrderedChild> {
    const args = [pricingMember, name, agent.address, JSON.stringify(options)];
    const member = resources.add(new OrderedChild({ args }));
    await member.ready;
    await member.order(role);
    return member;
  }

  beforeAll(async () => {
    agent = resources.add(await startAgent());
    [good, bad] = await Promise.all([start('good', 'serve'), start('bad', 'serve', allowed)]);
    await start('caller', 'call');
  });

  afterAll(() => resources[Symbol.asyncDispose]());

  it('a bad instance is found, taken out and put back', async () => {
    const requestsOf = (server: OrderedChild) => server.order<number>('requests');
    await bad.order('answerWith', 500);
    const listed = await untilPrinted(agent, 'instances pricing', 'avoided by');
    expect(listed.split('\n')[1]).toMatch(/ bad /);

    expect(await runAt(agent, 'maint -enable -node=bad -service=pricing -reason=errors')).toEqual({
      exitCode: 0,
      stdout: "Maintenance is on for 'pricing' on bad.\n",
      stderr: 'A restart of its process ends this.\n',
    });
    await untilPrinted(agent, 'instances pricing', 'errors (requested through console)');
    await bad.order('answerWith', 200);
    const whileOut = await waitFor(async () => {
      const [ofBad, ofGood] = [await requestsOf(bad), await requestsOf(good)];
      await waitFor(async () => (await requestsOf(good)) >= ofGood + 50);
      return (await requestsOf(bad)) === ofBad && ofBad;
    }, patience);

    expect(await runAt(agent, 'maint -disable -node=bad -service=pricing')).toEqual({
      exitCode: 0,
      stdout: "Maintenance is off for 'pricing' on bad.\n",
      stderr: '',
    });
    await waitFor(async () => (await requestsOf(bad)) > whileOut + 10, patience);
    const story = /from console to begin maintenance \(errors\).*from console to end maintenance/s;
    await untilPrinted(agent, 'instances -history pricing', story);
  });

  it('each refusal says why', async () => {
    await using _ = await createObserver({ address: agent.rpcAddress });
    for (const [flags, text] of [
      [
        '-node=good',
        'good does not allow remote administration. Give its registry allowRemoteAdmin',
      ],
      ['-node=bad -service=prices', "No service has the id 'prices'. There are: pricing."],
      ['-node=observer', 'No member is named observer.'],
      [`-node=bad -reason=${'x'.repeat(2_000)}`, 'shorten name, payload'],
    ] as const) {
      expect(await runAt(agent, `maint -enable ${flags}`)).toMatchObject(failure(text));
    }
    await untilPrinted(agent, 'instances pricing', '2 of 2 instances usable');
  });

  it('force-leave of a live member points to maint', async () => {
    const { stderr } = await runAt(agent, 'force-leave caller');
    expect(stderr).toContain('folkmoot maint -enable -node=caller');
  });
});

it(
  'a server of the log example plans a restart, is drained under load, and comes back',
  { tags: 'night' },
  async () => {
    await using agent = await startFolkmootAgent({
      name: 'console',
      config: { registry: true, label: 'log' },
    });
    const seeds = [agent.address];
    await using node = await createNode({
      bind: '127.0.0.1:0',
      label: 'log',
      seeds,
      logger: false,
    });
    const registry = await createRegistry(node);
    await using servers = new LogServers(registry, { SEEDS: agent.address, BIND: '127.0.0.1:0' });
    await servers.start(['a', 'b', 'c', 'd']);
    await untilPrinted(agent, 'partitions', 'all in place');
    await using load = new CheckedLoad(registry, 1);
    await load.more(20);

    expect(await runAt(agent, 'partitions -restart=b -wait=1m')).toMatchObject({
      exitCode: 0,
      stdout: 'b can stop.\n',
      stderr: 'A stop of log that begins within 10 min keeps its data.\n',
    });
    const drained = await runAt(agent, 'partitions -drain=b');
    expect(drained).toMatchObject({ exitCode: 0, stdout: 'b can stop.\n' });
    await waitFor(() => servers.filesOf('b').length === 0, patience);
    const { confirmed, found } = await load.end();
    expect(found).toEqual(confirmed);

    const undrained = await runAt(agent, 'partitions -undrain=b');
    expect(undrained).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^b +serving/m) });
    await untilPrinted(
      agent,
      'instances -history log',
      'on b carried out a request from console to drain',
    );
  },
);

it('-restart leaves no plan behind when the server must not stop', async () => {
  await using agent = await startAgent();
  await using resources = new Resources();
  const node = { name: 'only', seeds: [agent.address] };
  resources.add(startServer(present, { node, registry: allowed }));
  await untilPrinted(agent, 'partitions', 'all in place');
  expect(await runAt(agent, 'partitions -restart=only')).toEqual({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringMatching(/^only must not stop/),
  });
});

it('-drain fails when the server restarts during the wait', async () => {
  await using agent = await startAgent();
  await using resources = new Resources();
  const seeds = [agent.address];
  const node = { name: 'leaver', bind: `127.0.0.1:${await freePort('127.0.0.1')}`, seeds };
  const leaver = resources.add(startServer(present, { node, registry: allowed }));
  await untilPrinted(agent, 'partitions', 'all in place');
  resources.add(startServer(present, { node: { name: 'stuck', seeds }, isStuck: true }));
  await untilPrinted(agent, 'partitions', /^stuck +serving/m);
  const drain = runAt(agent, 'partitions -drain=leaver');
  await untilPrinted(agent, 'partitions', /^leaver +draining/m);
  await leaver.kill();
  resources.add(startServer(present, { node, registry: allowed }));
  expect(await drain).toMatchObject(failure('leaver has restarted meanwhile'));
});

it('an agent that cannot store the change says so, and keeps a stored one across a restart', async () => {
  await using agent = await startAgent();
  await using folder = temporaryFolder();
  const data = join(folder.path, 'data');
  await mkdir(data);
  await using owner = await startFolkmootAgent({
    name: 'owner',
    flags: [`-join=${agent.address}`],
    environment: { FOLKMOOT_ALLOW_REMOTE_ADMIN: 'true' },
    config: { data_dir: data, services: [{ service: 'web', port: 80 }] },
  });
  await untilPrinted(agent, 'instances web', '1 of 1');
  const enable = 'maint -enable -node=owner -service=web';
  expect(await runAt(agent, enable)).toMatchObject(failure('No other instance of web is usable'));

  await rename(data, `${data}.away`);
  await writeFile(data, '');
  expect(await runAt(agent, `${enable} -force`)).toMatchObject(
    failure('The change is in effect, but a restart would undo it'),
  );
  await rm(data);
  await rename(`${data}.away`, data);
  expect(await runAt(agent, `${enable} -force`)).toMatchObject({ exitCode: 0, stderr: '' });
  await owner.kill();
  owner.start();
  await untilPrinted(owner, 'maint', '(requested through console)');
});

describeWithPeers("Serf's agent", (peer) => {
  it('is refused as the owner and as the agent', async () => {
    await using agent = await startAgent();
    await using serf = await startGoAgent({
      peer,
      name: 'serf',
      flags: [`-join=${agent.address}`],
    });
    await untilPrinted(agent, 'members', 'serf');
    expect(await runAt(agent, 'maint -enable -node=serf')).toMatchObject(
      failure("serf has no registry. It is Serf's agent"),
    );
    expect(await runAt(agent, 'partitions -drain=serf')).toMatchObject(
      failure('No node named serf owns partitions.'),
    );
    for (const line of ['maint -enable -node=console', 'partitions -drain=console']) {
      expect(await runAt(serf, line)).toMatchObject(failure('an agent of Serf’s own'));
    }
  });
});

describe.skipIf(!release.isReady)('beside the last release', () => {
  it('a server of it does nothing and one without the option refuses, but its own port drains it', async () => {
    await using agent = await startAgent();
    await using resources = new Resources();
    const seeds = [agent.address];
    const own = { rpcAddress: `127.0.0.1:${await freePort('127.0.0.1')}` };
    const old = startServer(release.root, { node: { name: 'old', seeds }, rpc: own.rpcAddress });
    resources.add(old);
    resources.add(startServer(present, { node: { name: 'closed', seeds } }));
    await untilPrinted(agent, 'partitions', /all in place.*closed +serving.*old +serving/s);

    const changes = ['maint -enable -node=', 'partitions -drain=', 'partitions -restart='];
    await Promise.all(
      changes.map(async (change) => {
        expect(await runAt(agent, `${change}closed`)).toMatchObject(failure('allowRemoteAdmin'));
        expect(await runAt(own, `${change}closed`)).toMatchObject(failure('an earlier release'));
        expect(await runAt(agent, `${change}old`)).toMatchObject(
          failure('old does not answer, and has done nothing. It runs 0.17.0'),
        );
      }),
    );
    await untilPrinted(agent, 'instances log', '2 of 2 instances usable');
    expect(old.text()).not.toContain('query');

    expect(await runAt(own, 'partitions -drain=old')).toMatchObject({ stdout: 'old can stop.\n' });
    expect(await runAt(own, 'partitions -undrain=old')).toMatchObject(success);
    await untilPrinted(agent, 'instances log', '2 of 2 instances usable');
  });
});

describe('a shared node', () => {
  /** The first root runs the engine. Resolves to the two processes, once the agent lists both. */
  async function share(agent: FolkmootAgent, resources: Resources, roots: readonly string[]) {
    const sharedSocket = join(resources.add(temporaryFolder()).path, 'node.sock');
    const bind = `127.0.0.1:${await freePort('127.0.0.1')}`;
    const node = { name: 'shared', bind, sharedSocket, seeds: [agent.address] };
    const processes: { child: Child; id: string }[] = [];
    for (const root of roots) {
      const registry = root === present ? allowed : {};
      const child = resources.add(startServer(root, { node, registry }));
      processes.push({ child, id: await idOf(child) });
    }
    await untilPrinted(agent, 'instances log', '2 of 2 instances usable');
    return processes;
  }

  it('takes one process out, and drains all of them', async () => {
    await using agent = await startAgent();
    await using resources = new Resources();
    const [, second] = await share(agent, resources, [present, present]);
    const maint = `maint -node=shared -service=${second?.id}`;
    expect(await runAt(agent, 'maint -enable -node=shared')).toMatchObject(failure('-service'));
    expect(await runAt(agent, `${maint} -enable`)).toMatchObject(success);
    await untilPrinted(agent, 'instances log', '1 of 2 instances usable');
    expect(await runAt(agent, `${maint} -disable`)).toMatchObject(success);

    resources.add(startServer(present, { node: { name: 'other', seeds: [agent.address] } }));
    // An instance is listed a moment before it has published that it owns partitions.
    await untilPrinted(agent, 'partitions', /^other\S* +serving .*(?:\nshared.* serving .*){2}/m);
    expect(await runAt(agent, 'partitions -drain=shared')).toMatchObject(success);
    await untilPrinted(agent, 'partitions', /^other +serving +16 /m);
  });

  it.skipIf(!release.isReady)('hides the requests from a process of the last release', async () => {
    await using agent = await startAgent();
    await using resources = new Resources();
    const [current, old] = await share(agent, resources, [present, release.root]);
    const enable = `maint -enable -node=shared -service=${current?.id}`;
    expect(await runAt(agent, enable)).toMatchObject(success);
    await runAt(agent, 'query -timeout=1ms marker');
    await waitFor(() => old?.child.text().includes('query marker'));
    expect(old?.child.lines.filter((line) => line.startsWith('query'))).toEqual(['query marker']);
  });

  it.skipIf(!release.isReady)('does nothing while the last release runs its engine', async () => {
    await using agent = await startAgent();
    await using resources = new Resources();
    const [, current] = await share(agent, resources, [release.root, present]);
    expect(await runAt(agent, `maint -enable -node=shared -service=${current?.id}`)).toMatchObject(
      failure('has done nothing. It runs 0.17.0'),
    );
  });
});
