/** A cluster and a real Consul side by side, by the command line. */
// @module-tag long

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { connectConsul } from 'folkmoot/consul';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { Terminal } from '../../src/agent/commands/command-context.ts';
import { enterScreen, leaveScreen } from '../../src/agent/commands/screen.ts';
import { Child } from '../support/processes/child.ts';
import {
  consulPeer,
  ConsulServer,
  consulToken as token,
} from '../support/servers/consul-server.ts';
import { Resources } from '../support/processes/resources.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { resolved } from '../support/contracts/registry-contract.ts';
import { RunningSubcommand } from '../support/commands/running-subcommand.ts';
import { Customer, startShop } from '../support/load/shop.ts';
import { waitFor } from '../support/results/wait-for.ts';
import { embed } from '../support/nodes/embedded.ts';

const script = fileURLToPath(new URL('../../dist/agent/main.js', import.meta.url));
const { status, version, reason } = consulPeer ?? {};

/** `compare` ends as soon as both sides agree, so this is the deadline of a wait. */
const untilSettled = '-settle=20s';

describe.skipIf(status !== 'ready')(`beside Consul (${version ?? reason ?? 'not set up'})`, () => {
  let consul: ConsulServer;
  let agent: FolkmootAgent;
  /** A program that has its services on Consul. */
  let program: Registry;
  let sides: string;

  beforeAll(async () => {
    [consul, agent] = await Promise.all([
      ConsulServer.start(),
      startFolkmootAgent({ name: 'a', flags: ['-registry'] }),
    ]);
    program = await connectConsul({ url: consul.url, token, name: 'program', ttlMs: 2_000 });
    sides = `-from=gossip -to=consul://127.0.0.1:${consul.port}`;
  });

  afterAll(async () => {
    await program?.close();
    await agent?.[Symbol.asyncDispose]();
    await consul?.[Symbol.asyncDispose]();
  });

  function begin(line: string, terminal?: Terminal): RunningSubcommand {
    const environment = { FOLKMOOT_RPC_ADDR: agent.rpcAddress, CONSUL_HTTP_TOKEN: token };
    return new RunningSubcommand(line.split(' '), environment, terminal);
  }

  it('compare finds what differs, and says when nothing does any more', async () => {
    const watching = begin(`compare ${sides} -watch -settle=0 -format=json`);
    await agent.rpc((client) => client.ask('folkmoot-register', { service: 'api', port: 80 }));
    await waitFor(() => watching.out.includes('"missing"'), { describe: 'api is missing' });
    const window = { rows: () => 20, columns: () => 80, colour: false };
    const drawing = begin(`compare ${sides} -watch -settle=0`, window);
    // It draws once a second, so a late frame can skip a number.
    await waitFor(() => /[2-9]s {3}only in gossip/.test(drawing.out), { describe: 'it is drawn' });
    drawing.interrupt();
    const { out: drawn, ...ended } = await drawing.end();
    expect(ended).toEqual({ exitCode: 0, err: '' });
    expect(drawn.startsWith(enterScreen) && drawn.endsWith(leaveScreen)).toBe(true);
    const found = await begin(`compare ${sides} -settle=100ms`).end();
    expect(found).toMatchObject({ exitCode: 1, err: '' });
    expect(found.out).toMatch(/^api {6}127\.0\.0\.1:80 {2}0s {3}only in gossip$/m);
    await using api = await program.register('api', { port: 80, address: '127.0.0.1' });
    const same = await begin(`compare ${sides} -service=api -service=nix`).end();
    expect(same).toMatchObject({ exitCode: 0, out: expect.stringContaining('agree: 1 instances') });
    await api.update({ tags: ['v2'] });
    const { exitCode, out } = await begin(`compare ${sides} -settle=100ms -format=json`).end();
    expect(exitCode).toBe(1);
    expect(JSON.parse(out)).toMatchObject({
      instances: { from: 1, to: 1 },
      differences: [{ service: 'api', fields: { tags: { from: [], to: ['v2'] } } }],
    });
    await waitFor(() => watching.out.includes('"differs"'), { describe: 'the watch has seen it' });
    watching.interrupt();
    expect(await watching.end()).toMatchObject({ exitCode: 0, err: '' });
    await agent.rpc((client) => client.ask('folkmoot-deregister', { id: 'api' }));
  });

  it('mirrors copy both ways, survive restarts of both sides, and agree at the end', async () => {
    const there = begin(`mirror ${sides} -ttl=3s`);
    const back = begin(`mirror -from=consul://127.0.0.1:${consul.port} -to=gossip -ttl=3s`);
    const ask = (command: `folkmoot-${string}`, body: object) =>
      agent.rpc((client) => client.ask(command, body));
    const checks = [{ name: 'beat', ttlMs: 600_000, initialStatus: 'passing' }];
    const here = { service: 'here', port: 81, meta: { x: '1' }, checks };
    await ask('folkmoot-register', here);
    await using far = await program.register('far', { port: 82, address: '127.0.0.1' });
    await resolved(program, 'here', 1);
    await waitFor(async () => (await begin('resolve far').end()).out === '127.0.0.1:82\n');
    expect(await consul.get('health/service/here?passing')).toMatchObject([
      { Service: { Port: 81, Meta: { x: '1', 'mirrored-from': 'a' } } },
    ]);
    await ask('folkmoot-report', { id: 'here', check: 'beat', status: 'critical' });
    await resolved(program, 'here', 0);
    await ask('folkmoot-report', { id: 'here', check: 'beat', status: 'passing' });
    await far.update({ tags: ['v2'] });
    await waitFor(async () => (await begin('resolve -tag=v2 far').end()).exitCode === 0);
    await consul.kill();
    await consul.start();
    await resolved(program, 'here', 1);
    let least = 1;
    const watching = program.watch('here').subscribe(({ instances }) => {
      least = Math.min(least, instances.length);
    });
    await agent.kill();
    agent.start();
    await agent.says('Log data will now stream');
    await waitFor(async () => (await begin('resolve far').end()).exitCode === 0);
    await ask('folkmoot-register', here);
    watching.unsubscribe();
    expect(least).toBe(1);
    expect(await begin(`compare ${sides} ${untilSettled}`).end()).toMatchObject({
      exitCode: 0,
      out: expect.stringContaining('agree: 2 instances'),
    });
    // One copy of each, however often they have seen each other's.
    const { out } = await begin('services').end();
    expect(out.match(/^(?:far|here) +1\/1/gm)).toHaveLength(2);
    for (const mirror of [there, back]) mirror.interrupt();
    expect(await Promise.all([there, back].map((mirror) => mirror.end()))).toMatchObject([
      { exitCode: 0 },
      { exitCode: 0 },
    ]);
    await resolved(program, 'here', 0, { healthy: false });
    expect((await begin('services').end()).out).toBe('here  1/1\n');
    await ask('folkmoot-deregister', { id: 'here' });
  });

  it('the next mirror takes over from a killed one without a gap, and leaves nothing when killed', async () => {
    const url = `consul://127.0.0.1:${consul.port}`;
    const found = async (service: string) => {
      const answer = await agent.rpc((client) => client.ask('folkmoot-resolve', { service }));
      return (answer as readonly unknown[]).length;
    };
    const toGossip = { service: 'up', port: 90, address: '127.0.0.1' };
    const toConsul = { service: 'down', port: 91, address: '127.0.0.1' };
    await using _up = await program.register(toGossip);
    await agent.rpc((client) => client.ask('folkmoot-register', toConsul));
    const least = await Promise.all([
      killMirrors(`mirror -from=${url} -to=gossip -service=up`, () => found('up')),
      killMirrors(
        `mirror -from=gossip -to=${url} -service=down`,
        async () => program.resolve('down').length,
      ),
    ]);
    expect(least).toEqual([1, 1]);
    await agent.rpc((client) => client.ask('folkmoot-deregister', { id: 'down' }));
  });

  /**
   * Runs two mirrors as processes, and kills one after the other. `copies`: how many there are on the target.
   * Resolves to the least number while one of them lived.
   */
  async function killMirrors(line: string, copies: () => Promise<number>): Promise<number> {
    await using resources = new Resources();
    const env = { FOLKMOOT_RPC_ADDR: agent.rpcAddress, CONSUL_HTTP_TOKEN: token };
    const args = [script, ...line.split(' '), '-ttl=4s'];
    const start = (): Child => resources.add(new Child({ command: process.execPath, args, env }));
    const first = start();
    await waitFor(async () => first.text().includes('Copies: 1') && (await copies()) === 1);
    const second = start();
    await waitFor(() => second.text().includes('stands by'));
    await first.kill();
    let least = Infinity;
    // Wait until the first mirror's copy has expired.
    await waitFor(async () => {
      const count = await copies();
      least = Math.min(least, count);
      return second.text().includes('Copies: 1') && count === 1;
    });
    await second.kill();
    await waitFor(async () => (await copies()) === 0, { deadlineMs: 15_000 });
    return least;
  }

  it.each([
    { title: 'From Consul to gossip', isToGossip: true },
    { title: 'From gossip to Consul', isToGossip: false },
  ])('a program moves by the guide, and no request is lost: $title', async (direction) => {
    const lines = guideLines(direction.title, consul.port);
    const compare = lines.find((line) => line.startsWith('compare')) ?? '';
    const agree = async (): Promise<void> => {
      const { out, ...ended } = await begin(`${compare} ${untilSettled}`).end();
      expect(ended, out).toEqual({ exitCode: 0, err: '' });
    };
    await using resources = new Resources();
    const node = resources.add(await embed('moving'));
    const onGossip = await createRegistry(node);
    await node.join([agent.address]);
    // The load runs in this process, and can delay it for longer than the short TTL of `program`.
    await using onConsul = await connectConsul({ url: consul.url, token, name: 'shop' });
    const [from, to] = direction.isToGossip ? [onConsul, onGossip] : [onGossip, onConsul];
    const fixtures = [from, to];
    const before = await startShop(from);
    const mirrors = lines.filter((line) => line.startsWith('mirror')).map((line) => begin(line));
    expect(mirrors).toHaveLength(2);
    for (const registry of fixtures) await resolved(registry, 'shop', 1);
    await agree();
    // A hundred requests a second from programs on each side.
    const clients = fixtures.map((registry) => new Customer(registry));
    await waitFor(() => clients.every(({ served }) => served > 20));
    const after = await startShop(to);
    for (const registry of fixtures) await resolved(registry, 'shop', 2);
    await before.end();
    await agree();
    const served = clients.map((client) => client.served);
    await waitFor(() =>
      clients.every((client, index) => client.served > (served[index] ?? 0) + 20),
    );
    for (const client of clients) expect(await client.end()).toEqual([]);
    for (const mirror of mirrors) mirror.interrupt();
    for (const mirror of mirrors)
      expect(await mirror.end()).toMatchObject({ exitCode: 0, err: '' });
    await resolved(from, 'shop', 0, { healthy: false });
    await resolved(to, 'shop', 1);
    await after.end();
    await onGossip.close();
  });

  it('compare refuses a value that is not a registry', async () => {
    const wrong = await begin('compare -from=gossip -to=redis://x').end();
    expect(wrong).toMatchObject({
      exitCode: 1,
      err: expect.stringContaining('consul://host:port'),
    });
    const half = await begin('compare -from=gossip').end();
    expect(half).toMatchObject({ exitCode: 1, err: expect.stringContaining('Give both') });
  });
});

/** The subcommands under a heading of the guide, for this Consul. */
function guideLines(title: string, port: number): readonly string[] {
  const page = readFileSync(new URL('../../docs/guides/MOVING.md', import.meta.url), 'utf8');
  const [, section = ''] = page.split(`## ${title}\n`);
  const [text = ''] = section.split('\n## ');
  return [...text.matchAll(/^ *folkmoot (?<line>.*)$/gm)].map(({ groups }) =>
    (groups?.['line'] ?? '').replace('consul://127.0.0.1:8500', `consul://127.0.0.1:${port}`),
  );
}
