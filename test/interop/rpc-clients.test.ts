/** Folkmoot's RPC client at Go agents, by each of its methods; and the npm package `serf-rpc` at a Folkmoot agent. */
// @module-tag long

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { FolkmootError } from 'folkmoot';
import { connectRpc } from 'folkmoot/rpc';
import type { RpcAnswer, RpcClient, StreamEvent } from 'folkmoot/rpc';
import { firstValueFrom, take, toArray } from 'rxjs';
import { expect, it } from 'vitest';

import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent, GoAgentOptions } from '../support/agents/go-agent.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { waitFor } from '../support/results/wait-for.ts';

const firstKey = 'A3eSqH/PmQTjS8mmep8IJ3bFQZxsiW12+kxDMfNIl6U=';
const secondKey = 'ZNiJaW13SqmHI02RIUDYJOqTpMG8XuWRTI50ppcywVw=';
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (payload: Uint8Array): string => new TextDecoder().decode(payload);

async function connectTo(resources: Resources, agent: GoAgent, authKey = ''): Promise<RpcClient> {
  return resources.add(await connectRpc({ address: agent.rpcAddress, authKey }));
}

/** The first so many answers to a query, as lines in an order: a Go agent waits until the time is up. */
async function answersTo(
  client: RpcClient,
  count: number,
  name: string,
  options: Parameters<RpcClient['query']>[2],
): Promise<readonly string[]> {
  const query = client.query(name, undefined, options);
  const answers = await firstValueFrom(query.pipe(take(count), toArray()));
  return answers.map(inWords).toSorted();
}

function inWords(answer: RpcAnswer): string {
  return answer.kind === 'ack'
    ? `ack ${answer.from}`
    : `response ${answer.from} ${text(answer.payload)}`;
}

describeWithPeers('Folkmoot’s client', (peer) => {
  const start = async (
    resources: Resources,
    options: Partial<GoAgentOptions> & { readonly name: string },
  ): Promise<GoAgent> => resources.add(await startGoAgent({ peer, ...options }));

  it('reads members, statistics and coordinates from a Go agent, joins, and forces leaves', async () => {
    await using resources = new Resources();
    const a = await start(resources, { name: 'a', tags: { role: 'web' } });
    const b = await start(resources, { name: 'b' });
    const client = await connectTo(resources, a);
    expect(await client.members()).toMatchObject([
      {
        name: 'a',
        ip: '127.0.0.1',
        port: a.port,
        status: 'alive',
        tags: new Map([['role', 'web']]),
      },
    ]);
    expect(await client.join([b.address])).toBe(1);
    await expect(client.join(['127.0.0.1:1'])).rejects.toMatchObject({
      code: 'ERR_RPC',
      details: { command: 'join', body: { Num: 0 } },
    });
    const names = async (filter: Parameters<RpcClient['members']>[0]): Promise<unknown> =>
      (await client.members(filter)).map(({ name }) => name);
    expect(await names({ name: 'b.*' })).toEqual(['b']);
    expect(await names({ tags: { role: 'web' }, status: 'alive' })).toEqual(['a']);
    const stats = await client.stats();
    expect(stats.get('agent')).toEqual(new Map([['name', 'a']]));
    expect(stats.get('serf')?.get('members')).toBe('2');
    expect((await client.coordinate('a'))?.vec).toHaveLength(8);
    expect(await client.coordinate('nobody')).toBeUndefined();
    await b.kill();
    await waitFor(async () => (await client.members({ status: 'failed' })).length === 1, {
      describe: 'b failed',
    });
    await client.forceLeave('b');
    await waitFor(async () => (await client.members({ status: 'left' })).length === 1, {
      describe: 'b left',
    });
    await client.forceLeave('b', { prune: true });
    await waitFor(async () => (await client.members()).length === 1, { describe: 'b is gone' });
    await client.leave();
    await waitFor(() => a.hasEnded, { describe: 'the agent has ended' });
    await expect(client.members()).rejects.toMatchObject({ code: 'ERR_RPC_CONNECTION' });
  });

  it('changes tags and hears events, queries and logs of a Go agent', async () => {
    await using resources = new Resources();
    const a = await start(resources, { name: 'a', tags: { role: 'web' } });
    const b = await start(resources, {
      name: 'b',
      join: [a.address],
      config: { event_handlers: ['query:load=printf 0.5'] },
    });
    const client = await connectTo(resources, a);
    const other = await connectTo(resources, b);
    const events: StreamEvent[] = [];
    const lines: string[] = [];
    const stream = client.stream('user,query,member-update').subscribe((event) => {
      events.push(event);
      if (event.kind === 'query') void event.respond(bytes(`a has ${text(event.payload)}`));
    });
    const monitor = client.monitor('DEBUG').subscribe((line) => lines.push(line));
    await waitFor(() => lines.some((line) => line.includes('Serf agent starting')), {
      describe: 'the latest lines of the log came',
    });
    await client.updateTags({ role: 'db', dc: 'east' }, ['none']);
    await client.emit('deploy', bytes('v2'), { coalesce: false });
    const response = await firstValueFrom(
      other.query('ask', bytes('it'), { nodes: ['a'], timeoutMs: 15_000 }),
    );
    expect(inWords(response)).toBe('response a a has it');
    await waitFor(() => events.length >= 3, { describe: 'all three events came' });
    const byKind = new Map(events.map((event) => [event.kind, event]));
    expect(byKind.get('user')).toMatchObject({ name: 'deploy', coalesce: false });
    expect(byKind.get('query')).toMatchObject({ name: 'ask', id: 1 });
    expect(byKind.get('member-update')).toMatchObject({
      members: [
        {
          name: 'a',
          tags: new Map([
            ['role', 'db'],
            ['dc', 'east'],
          ]),
        },
      ],
    });
    await expect(client.respond(1, bytes('again'))).rejects.toMatchObject({ code: 'ERR_RPC' });
    await expect(client.respond(99, bytes(''))).rejects.toThrow('No pending queries matching ID');
    const twice = firstValueFrom(client.monitor().pipe(toArray()));
    await expect(twice).rejects.toThrow('Monitor already exists');
    monitor.unsubscribe();
    stream.unsubscribe();
    const again = client.monitor('INFO').subscribe((line) => lines.push(line));
    again.unsubscribe();
    const options = { requestAck: true, timeoutMs: 15_000 };
    expect(await answersTo(client, 3, 'load', { ...options, relayFactor: 1 })).toEqual([
      'ack a',
      'ack b',
      'response b 0.5',
    ]);
    expect(await answersTo(client, 2, '_serf_ping', options)).toEqual(['ack a', 'ack b']);
    await expect(answersTo(client, 1, '_serf_foo', options)).rejects.toThrow(
      "Queries cannot contain the '_serf_' prefix",
    );
  });

  it('rotates the keys of a cluster through a Go agent', async () => {
    await using resources = new Resources();
    const a = await start(resources, { name: 'a', encrypt: firstKey });
    await start(resources, { name: 'b', encrypt: firstKey, join: [a.address] });
    const client = await connectTo(resources, a);
    // It asks everybody by UDP: where a packet is lost it is asked again.
    const succeeds = (check: () => Promise<void>): Promise<true> =>
      waitFor(() => check().then(() => true as const), { describe: 'both have done it' });
    const lists = (keys: ReadonlyMap<string, number>): Promise<true> =>
      succeeds(async () => expect((await client.listKeys()).keys).toEqual(keys));
    await succeeds(async () => {
      const report = await client.installKey(secondKey);
      expect(report).toMatchObject({ nodes: 2, responses: 2, errors: 0 });
    });
    await lists(new Map([firstKey, secondKey].map((key) => [key, 2])));
    await succeeds(async () => void (await client.useKey(secondKey)));
    await succeeds(() =>
      expect(client.removeKey(secondKey)).rejects.toMatchObject({
        code: 'ERR_RPC',
        message: '2/2 nodes reported failure',
        details: { body: { NumErr: 2 } },
      }),
    );
    await succeeds(async () => void (await client.removeKey(firstKey)));
    await lists(new Map([[secondKey, 2]]));
    await expect(client.installKey('not base64')).rejects.toThrow('base64');
  });

  it('authenticates at a Go agent, which refuses a wrong key', async () => {
    await using resources = new Resources();
    const a = await start(resources, { name: 'a', config: { rpc_auth: 'sekret' } });
    const client = await connectTo(resources, a, 'sekret');
    expect(await client.members()).toHaveLength(1);
    await expect(connectTo(resources, a, 'wrong')).rejects.toMatchObject({
      code: 'ERR_RPC',
      message: 'Invalid authentication token',
    });
    const stranger = await connectTo(resources, a);
    await expect(stranger.members()).rejects.toThrow('Authentication required');
    // A Go agent takes the body of what it refused for the next request, and refuses that too.
    await expect(stranger.emit('x')).rejects.toThrow('Authentication required');
    await expect(stranger.stats()).rejects.toThrow('Authentication required');
  });

  it('says so where a Go agent does not know a Folkmoot command', async () => {
    await using resources = new Resources();
    const a = await start(resources, { name: 'a' });
    const client = await connectTo(resources, a);
    const refusal: unknown = await client.ask('folkmoot-services', {}).catch((error) => error);
    expect(FolkmootError.is(refusal) && refusal.message).toBe('Unsupported command');
  });

  it('resumes its stream after a Go agent was killed and restarted', async () => {
    await using resources = new Resources();
    const a = await start(resources, { name: 'a' });
    const client = resources.add(await connectRpc({ address: a.rpcAddress, reconnect: true }));
    const heard: string[] = [];
    client.stream('user').subscribe((event) => {
      if (event.kind === 'user') heard.push(event.name);
    });
    await waitFor(
      async () => {
        await client.emit('first', undefined, { coalesce: false });
        return heard.includes('first');
      },
      { describe: 'the stream has begun' },
    );
    await a.kill();
    await waitFor(
      () =>
        client.members().then(
          () => false,
          () => true,
        ),
      { describe: 'the agent is missed' },
    );
    await a.start();
    await waitFor(
      async () => {
        await client.emit('back', undefined, { coalesce: false });
        return heard.includes('back');
      },
      { describe: 'the stream goes on', everyMs: 300 },
    );
  });
});

const run = promisify(execFile);
const serfRpc = fileURLToPath(new URL('../support/agents/serf-rpc-client.mjs', import.meta.url));

it('the npm package serf-rpc drives a Folkmoot agent by each of its commands', async () => {
  await using resources = new Resources();
  const encrypted = { flags: ['-profile=lan', `-encrypt=${firstKey}`] };
  const config = { rpc_auth: 'sekret' };
  const agent = resources.add(await startFolkmootAgent({ ...encrypted, name: 'packed-1', config }));
  const peer = resources.add(await startFolkmootAgent({ ...encrypted, name: 'packed-2' }));
  const args = [serfRpc, agent.rpcAddress, peer.address, 'sekret'];
  const { stdout } = await run(process.execPath, args, { timeout: 60_000 });
  const answers = JSON.parse(stdout) as Record<string, unknown>;
  const members = { failed: false, answer: { Members: [{ Name: 'packed-1', Status: 'alive' }] } };
  expect(answers).toMatchObject({
    'without auth': { failed: true, answer: { Error: 'Authentication required' } },
    auth: { failed: false },
    members,
    'members-filtered': members,
    stats: { failed: false, answer: { agent: { name: 'packed-1' }, serf: { encrypted: 'true' } } },
    tags: { failed: false },
    join: { failed: false, answer: { Num: 1 } },
    'list-keys': { failed: false, answer: { Keys: { [firstKey]: 2 } } },
    'install-key': { failed: false, answer: { NumNodes: 2, NumResp: 2, NumErr: 0 } },
    'use-key': { failed: false, answer: { NumResp: 2 } },
    // The package looks for an error in the body only.
    'remove-key': { failed: false, answer: { NumErr: 2 } },
    'force-leave': { failed: false },
    'respond to nothing': { failed: true, answer: { Error: 'No pending queries matching ID' } },
    event: { failed: false },
    stop: { failed: false },
    stream: { Event: 'user', Name: 'deploy', Coalesce: false },
    listen: { Event: 'user', Name: 'again' },
    monitor: { Log: expect.stringMatching(/^\d{4}\/\d\d\/\d\d [\d:]+ \[\w+\] /) },
    query: { failed: false },
    respond: { failed: false },
    leave: { failed: false },
  });
  expect(await agent.exitCode()).toBe(0);
  const left = await peer.view();
  expect(left['packed-1']).toMatchObject({ status: 'left', tags: { role: 'web' } });
});
