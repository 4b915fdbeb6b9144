/** A node with an RPC port, and Folkmoot's client at it by each of its methods: real sockets, real threads. */
// @module-tag long

import { once } from 'node:events';
import { connect } from 'node:net';

import { createRegistry } from 'folkmoot/registry';
import { connectRpc, serveRpc } from 'folkmoot/rpc';
import type { RpcAnswer, RpcClient, RpcServer, StreamEvent } from 'folkmoot/rpc';
import type { FolkmootNode } from 'folkmoot';
import { ReplaySubject, firstValueFrom, interval, map, toArray } from 'rxjs';
import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const loopback = { ip: '127.0.0.1', port: 0 };
const key = 'A3eSqH/PmQTjS8mmep8IJ3bFQZxsiW12+kxDMfNIl6U=';
const other = 'ZNiJaW13SqmHI02RIUDYJOqTpMG8XuWRTI50ppcywVw=';

const addressOf = (server: RpcServer): string => `127.0.0.1:${server.address.port}`;

interface Served {
  readonly node: FolkmootNode;
  readonly server: RpcServer;
  readonly client: RpcClient;
}

async function serve(
  resources: Resources,
  name: string,
  options: Parameters<typeof embed>[1] = {},
  served: Partial<Parameters<typeof serveRpc>[1]> = {},
): Promise<Served> {
  const node = resources.add(await embed(name, options));
  const server = resources.add(await serveRpc(node, { listen: loopback, ...served }));
  const authKey = served.authKey ?? '';
  const client = resources.add(await connectRpc({ address: addressOf(server), authKey }));
  return { node, server, client };
}

describe('a program that serves RPC', () => {
  it('refuses an oversized request, and the client names the limit', async () => {
    await using resources = new Resources();
    const { client, server } = await serve(resources, 'a', {}, { authKey: 'secret' });
    await expect(client.emit('deploy', new Uint8Array(2_000_000))).rejects.toMatchObject({
      code: 'ERR_RPC_CONNECTION',
      message: expect.stringMatching(
        /request event has 2000\d+ bytes.* at most 1048576\. Send less\.$/,
      ),
    });
    const stranger = resources.add(await connectRpc({ address: addressOf(server) }));
    await expect(stranger.emit('deploy', new Uint8Array(20_000))).rejects.toThrow(
      /request event has 200\d+ bytes.* at most 16384 while it waits for an auth key/,
    );
  });

  it('refuses no event of 64 clients that pipeline, and keeps the order of each client', async () => {
    await using resources = new Resources();
    const { node, server } = await serve(resources, 'a');
    await node.join([at(resources.add(await embed('b')))]);
    const numbers = Array.from({ length: 20 }, (_, number) => number);
    const emitted = Array.from({ length: 64 }, (): number[] => []);
    node.event$.subscribe(({ name, payload }) => emitted[Number(name)]?.push(payload[0] ?? -1));
    const clients = await Promise.all(
      emitted.map(async () => resources.add(await connectRpc({ address: addressOf(server) }))),
    );
    const emits = clients.flatMap((client, index) =>
      numbers.map((number) => client.emit(`${index}`, Uint8Array.of(number), { coalesce: false })),
    );
    await Promise.all(emits);
    expect(emitted).toEqual(emitted.map(() => numbers));
  });

  it('answers for its services and reasons as an agent does, at each of its ports', async () => {
    await using resources = new Resources();
    const { node, client } = await serve(resources, 'a');
    await expect(client.ask('folkmoot-services', null)).rejects.toThrow(
      /calls createRegistry\(node\)/,
    );
    const registry = resources.add(await createRegistry(node));
    await registry.register('web', { port: 8080 });
    const own = new Map([['folkmoot-why', { ask: async () => 'because' }]] as const);
    const second = resources.add(await serveRpc(node, { listen: loopback, extensions: own }));
    const byNext = resources.add(await connectRpc({ address: addressOf(second) }));
    for (const asked of [client, byNext]) {
      expect(await asked.ask('folkmoot-services', null)).toMatchObject([
        { service: 'web', instances: 1 },
      ]);
      expect(await asked.ask('folkmoot-doctor', {})).toMatchObject({ node: 'a' });
    }
    expect(await client.ask('folkmoot-why', { name: 'a' })).toMatchObject({ status: 'alive' });
    expect(await byNext.ask('folkmoot-why', { name: 'a' })).toBe('because');
    await registry.close();
    await expect(client.ask('folkmoot-services', null)).rejects.toThrow(/no open registry/);
  });
});

describe('a client of a node', () => {
  // Go: TestRPCClientForceLeave, TestRPCClientForceLeave_prune, TestRPCClientJoin
  // Go: TestRPCClientMembers, TestRPCClientMembersFiltered, TestRPCClientLeave, TestRPCClientStats
  // Go: TestRPCClientGetCoordinate
  it('reads members, statistics and coordinates, joins, forces leaves, and makes the node leave', async () => {
    await using resources = new Resources();
    const { node, server, client } = await serve(resources, 'a', { tags: { role: 'web' } });
    const b = await embed('b', { tags: { role: 'db' } });
    expect(await client.join([at(b)])).toBe(1);
    expect(await client.join([])).toBe(0);
    await expect(client.join(['127.0.0.1:1'])).rejects.toMatchObject({ code: 'ERR_RPC' });
    const names = async (filter?: Parameters<RpcClient['members']>[0]): Promise<unknown> =>
      (await client.members(filter)).map(({ name }) => name).toSorted();
    expect(await names()).toEqual(['a', 'b']);
    expect(await names({ tags: { role: 'd.' } })).toEqual(['b']);
    expect(await names({ name: 'a', status: 'alive' })).toEqual(['a']);
    await expect(client.members({ name: '(' })).rejects.toMatchObject({
      code: 'ERR_RPC_CONNECTION',
    });
    const again = resources.add(await connectRpc({ address: addressOf(server) }));
    expect((await again.stats()).get('serf')?.get('members')).toBe('2');
    expect((await again.coordinate('a'))?.vec).toHaveLength(8);
    expect(await again.coordinate('nobody')).toBeUndefined();
    await b.shutdown();
    await waitFor(async () => (await again.members({ status: 'failed' })).length === 1, {
      describe: 'b failed',
    });
    await again.forceLeave('b');
    await waitFor(async () => (await again.members({ status: 'left' })).length === 1, {
      describe: 'b left',
    });
    await again.forceLeave('b', { prune: true });
    await waitFor(async () => (await again.members()).length === 1, { describe: 'b is gone' });
    await again.leave();
    expect(await node.closed).toEqual({ kind: 'shutdown', hasLeft: true });
    await expect(again.members()).rejects.toMatchObject({ code: 'ERR_RPC_CONNECTION' });
  });

  // Go: TestRPCClientUserEvent, TestRPCClientMonitor, TestRPCClientStream_Query_Respond
  // Go: TestRPCClientUpdateTags, TestRPCClientQuery
  it('changes tags, sends events, asks and answers queries, follows events and the log', async () => {
    await using resources = new Resources();
    const lines = new ReplaySubject<string>(512);
    lines.next('first');
    const { node, client } = await serve(resources, 'a', {}, { monitor: () => lines });
    const events: StreamEvent[] = [];
    const log: string[] = [];
    const stream = client.stream('user,query,member-update').subscribe((event) => {
      events.push(event);
      if (event.kind === 'query') void event.respond(new TextEncoder().encode('fine'));
    });
    client.monitor('DEBUG').subscribe((line) => log.push(line));
    await waitFor(() => log.includes('first'), { describe: 'the log is there' });
    // Two at once start from what the other left.
    await Promise.all([client.updateTags({ x: '1' }), client.updateTags({ y: '2' })]);
    await client.updateTags({ z: '3' }, ['x']);
    expect(Object.fromEntries(node.local.tags)).toEqual({ y: '2', z: '3' });
    await client.emit('deploy', new TextEncoder().encode('v2'), { coalesce: false });
    const answers = await firstValueFrom(
      client.query('how', undefined, { requestAck: true, timeoutMs: 5_000 }).pipe(toArray()),
    );
    expect(answers.map(inWords)).toEqual(['ack a', 'response a fine']);
    await waitFor(() => events.length >= 3, { describe: 'all events came' });
    expect(events.map(({ kind }) => kind).toSorted()).toEqual(['member-update', 'query', 'user']);
    await expect(client.respond(1, new Uint8Array(0))).rejects.toMatchObject({ code: 'ERR_RPC' });
    await expect(client.emit('big', new Uint8Array(10_000))).rejects.toThrow(/512|9,?216/);
    stream.unsubscribe();
    await client.emit('later', undefined, { coalesce: false });
    expect(events).toHaveLength(3);
  });

  // Go: TestRPCClient_Keys
  it('rotates keys', async () => {
    await using resources = new Resources();
    const { client } = await serve(resources, 'a', { encryptKey: key });
    expect(await client.installKey(other)).toMatchObject({ nodes: 1, responses: 1, errors: 0 });
    expect((await client.listKeys()).keys).toEqual(new Map([key, other].map((one) => [one, 1])));
    await client.useKey(other);
    await expect(client.removeKey(other)).rejects.toThrow('1/1 nodes reported failure');
    await client.removeKey(key);
    expect((await client.listKeys()).keys).toEqual(new Map([[other, 1]]));
  });

  // Go: TestRPCClient_Keys_EncryptionDisabledError
  it('gets an error for each key operation if encryption is off', async () => {
    await using resources = new Resources();
    const { client } = await serve(resources, 'a');
    const operations = [
      () => client.listKeys(),
      () => client.installKey(key),
      () => client.useKey(key),
      () => client.removeKey(key),
    ];
    for (const operation of operations) {
      await expect(operation()).rejects.toMatchObject({
        message: '1/1 nodes reported failure',
        details: { body: { Messages: new Map([['a', expect.stringContaining('not enabled')]]) } },
      });
    }
  });

  it('uses commands that were added to the port', async () => {
    await using resources = new Resources();
    const extensions = new Map([
      ['folkmoot-echo', { ask: async (body: unknown) => body }],
      ['folkmoot-tick', { follow: (body: unknown) => interval(5).pipe(map(() => body)) }],
    ] as const);
    const { client } = await serve(resources, 'a', {}, { extensions });
    expect(await client.ask('folkmoot-echo', { a: [1, null, 'ü'] })).toEqual({ a: [1, null, 'ü'] });
    let ticks = 0;
    const ticking = client.follow('folkmoot-tick', 'tick').subscribe(() => (ticks += 1));
    await waitFor(() => ticks > 2, { describe: 'it ticks', everyMs: 5 });
    ticking.unsubscribe();
    await expect(client.ask('folkmoot-none', 1)).rejects.toThrow('Unsupported command');
  });
});

describe('the RPC port', () => {
  // Go: TestRPCClientAuth
  it('demands the auth key, and listens beyond loopback without one only if that is allowed', async () => {
    await using resources = new Resources();
    const { node, server, client } = await serve(resources, 'a', {}, { authKey: 'sekret' });
    expect(await client.members()).toHaveLength(1);
    const stranger = resources.add(await connectRpc({ address: addressOf(server) }));
    await expect(stranger.emit('x')).rejects.toThrow('Authentication required');
    await expect(stranger.members()).rejects.toThrow('Authentication required');
    const wrong = connectRpc({ address: addressOf(server), authKey: 'sekres' });
    await expect(wrong).rejects.toThrow('Invalid authentication token');
    expect(server.stats.wrongKeys).toBe(1);
    const everywhere = { ip: '0.0.0.0', port: 0 };
    await expect(serveRpc(node, { listen: everywhere })).rejects.toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringContaining('Set an auth key') as string,
    });
    await expect(
      serveRpc(node, { listen: { ip: '127.evil.example', port: 0 } }),
    ).rejects.toMatchObject({ code: 'ERR_OPTION' });
    await expect(serveRpc(node, { listen: server.address })).rejects.toMatchObject({
      code: 'ERR_BIND',
      details: { reason: 'EADDRINUSE' },
    });
    const mapped = { ip: '::ffff:127.0.0.1', port: 0 };
    expect(resources.add(await serveRpc(node, { listen: mapped })).address.port).toBeGreaterThan(0);
    const guarded = resources.add(await serveRpc(node, { listen: everywhere, authKey: 'sekret' }));
    const open = resources.add(
      await serveRpc(node, { listen: everywhere, allowUnauthenticated: true }),
    );
    expect(guarded.address.port).not.toBe(open.address.port);
  });

  it('answers a client that has half-closed its connection, and then hangs up', async () => {
    await using resources = new Resources();
    const { server } = await serve(resources, 'a');
    const socket = connect(server.address.port, '127.0.0.1');
    let heard = 0;
    socket.on('data', (chunk: Buffer) => (heard += chunk.length));
    // handshake, then members.
    const hex =
      '82a7436f6d6d616e64a968616e647368616b65a35365710181a756657273696f6e01' +
      '82a7436f6d6d616e64a76d656d62657273a353657102';
    socket.end(Buffer.from(hex, 'hex'));
    await once(socket, 'close');
    expect(heard).toBeGreaterThan(100);
  });

  it('hangs up on a client that it refuses, also if that one never hangs up itself', async () => {
    await using resources = new Resources();
    const { server } = await serve(resources, 'a');
    const socket = connect({ port: server.address.port, host: '127.0.0.1', allowHalfOpen: true });
    socket.on('error', () => undefined);
    socket.resume();
    socket.write(Buffer.from('82a7436f6d6d616e64a76d656d62657273a353657101', 'hex'));
    await once(socket, 'end');
    await waitFor(() => server.stats.connections === 1, {
      describe: 'only Folkmoot’s client is left',
    });
    socket.destroy();
  });

  it('refuses clients beyond its limit, and closes with the node', async () => {
    await using resources = new Resources();
    const { node, server, client } = await serve(resources, 'a', {}, { connectionsMax: 2 });
    resources.add(await connectRpc({ address: addressOf(server) }));
    await expect(connectRpc({ address: addressOf(server) })).rejects.toMatchObject({
      code: 'ERR_RPC_CONNECTION',
    });
    expect(server.stats).toMatchObject({ connections: 2, overflowed: 1 });
    await node.shutdown();
    await waitFor(() => server.stats.connections === 0, { describe: 'all are let go' });
    await expect(client.members()).rejects.toMatchObject({ code: 'ERR_RPC_CONNECTION' });
    expect(server.stats.heldBytes).toBe(0);
  });
});

function inWords(answer: RpcAnswer): string {
  if (answer.kind === 'ack') return `ack ${answer.from}`;
  return `response ${answer.from} ${new TextDecoder().decode(answer.payload)}`;
}
