/** Replication in the log example, without a registry: the test tells each server its peers. */

import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';

import { Copies } from '../../../examples/distributed-log/copies.ts';
import { HttpApi } from '../../../examples/distributed-log/http-api.ts';
import { parseRecords } from '../../../examples/distributed-log/record.ts';
import { Replicator } from '../../../examples/distributed-log/replicator.ts';
import type { Peer } from '../../../examples/distributed-log/replicator.ts';
import { Store } from '../../../examples/distributed-log/store.ts';
import { Followers } from '../../../src/node/follow.ts';
import { silentLogger } from '../../../src/node/logger.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

let home = '';
const servers = new Set<TestServer>();
beforeEach(() => {
  home = folderUntil(onTestFinished);
});
afterEach(() => {
  for (const server of servers) server.crash();
  servers.clear();
});

describe('servers of the log', () => {
  it('acknowledge a record when enough of them have it', async () => {
    const [a, b, c] = [await start('a', 3), await start('b', 3), await start('c', 3)];
    acquaint(a, b, c);
    const answer = await a.post(0);
    expect(answer).toEqual({ status: 201, place: { origin: a.store.origin, offset: 0 } });
    for (const server of [a, b, c]) expect(server.sequences()).toEqual([0]);
  });

  it('confirm no record while too few have it, and store it once when it is sent again', async () => {
    const [a, b, c] = [await start('a', 3, 500), await start('b', 3), await start('c', 3)];
    acquaint(a, b);
    await expect(a.post(0)).resolves.toMatchObject({ status: 503 });
    acquaint(a, b, c);
    // Sent to another one this time: it knows the record by its producer and sequence.
    await expect(b.post(0)).resolves.toEqual({
      status: 201,
      place: { origin: a.store.origin, offset: 0 },
    });
    await expectAllHave([a, b, c], [0]);
    expect([a, b, c].map(({ store }) => store.doubles)).toEqual([0, 0, 0]);
  });

  it('replicate the records of a dead server', async () => {
    const [a, b] = [await start('a', 2), await start('b', 2)];
    acquaint(a, b);
    for (const sequence of [0, 1, 2]) await a.post(sequence);
    a.crash();
    const c = await start('c', 1);
    acquaint(b, c);
    await expectAllHave([b, c], [0, 1, 2]);
    expect(c.store.offsets.get(a.store.origin)).toBe(3);
  });

  it('replicate the records of a running server that others cannot reach', async () => {
    const [a, b, c] = [await start('a', 2), await start('b', 2), await start('c', 1)];
    acquaint(a, b);
    await a.post(0);
    b.follow([a.peer, c.peer]);
    c.follow([{ ...a.peer, url: 'http://127.0.0.1:9' }, b.peer]);
    await expectAllHave([a, b, c], [0]);
  });

  it('neither lose nor duplicate records of a server that returns with its files', async () => {
    const [a, b] = [await start('a', 2), await start('b', 2)];
    acquaint(a, b);
    for (const sequence of [0, 1]) await a.post(sequence);
    a.crash();
    b.follow([]);
    const again = await start('a', 2);
    expect(again.sequences()).toEqual([0, 1]);
    acquaint(again, b);
    for (const sequence of [2, 3]) await again.post(sequence);
    await expectAllHave([again, b], [0, 1, 2, 3]);
    expect(b.store.doubles).toBe(0);
    expect([...b.store.offsets]).toEqual([
      [a.store.origin, 2],
      [again.store.origin, 2],
    ]);
  });

  it('show a record once if two of them accepted it, and all show the same copy', async () => {
    const [a, b, c] = [await start('a', 1), await start('b', 1), await start('c', 1)];
    await a.post(0);
    await b.post(0);
    acquaint(a, b, c);
    await waitFor(() => [a, b, c].every(({ store }) => store.doubles === 1), {
      describe: 'all have both copies',
    });
    await expectAllHave([a, b, c], [0]);
    const seen = await Promise.all([a, b, c].map((server) => server.read()));
    expect(seen[1]).toEqual(seen[0]);
    expect(seen[2]).toEqual(seen[0]);
  });

  it('replicate long records, and more than one page of records', async () => {
    const [a, b] = [await start('a', 1), await start('b', 1)];
    const body = '\u0000'.repeat(16_000);
    for (let sequence = 0; sequence < 40; sequence += 1) await a.post(sequence, body);
    acquaint(a, b);
    await waitFor(() => b.store.records === 40, { describe: 'b has all' });
    expect(await b.read()).toEqual(await a.read());
  });

  it('do not count the copy on a server that has gone', async () => {
    const [a, b, c] = [await start('a', 3, 500), await start('b', 3), await start('c', 3)];
    acquaint(a, b, c);
    await a.post(0);
    a.follow([b.peer]);
    c.crash();
    await expect(a.post(0)).resolves.toMatchObject({ status: 503 });
  });

  it('refuse invalid records, invalid requests and unknown routes', async () => {
    const a = await start('a', 1);
    const answers = [
      await a.ask('POST', '/records', '{"producer":"p","sequence":-1,"body":"x"}'),
      await a.ask('POST', '/records', 'junk'),
      await a.ask('POST', '/replicate', '{"reader":"x"}'),
      await a.ask('GET', '/nowhere'),
      await a.ask(
        'POST',
        '/records',
        Buffer.from('{"producer":"p","sequence":1,"body":"é"}', 'latin1'),
      ),
    ];
    expect(answers.map(({ status }) => status)).toEqual([400, 400, 400, 404, 415]);
    await a.post(8);
    await expect(a.post(7)).resolves.toMatchObject({ status: 409 });
    const { status, text } = await a.ask('GET', `/records?origin=${a.store.origin}&from=0`);
    expect(status).toBe(200);
    expect(parseRecords(text).map(({ sequence }) => sequence)).toEqual([8]);
  });
});

class TestServer {
  readonly store: Store;
  readonly http: HttpApi;
  readonly #followers: Followers<Peer>;

  constructor(name: string, acks: number, ackTimeoutMs: number) {
    const copies = new Copies();
    this.store = new Store(join(home, name), name);
    const replicator = new Replicator(this.store, copies);
    const replicate = (peer: Peer, signal: AbortSignal) => replicator.replicate(peer, signal);
    this.#followers = new Followers(replicate, {}, silentLogger);
    this.http = new HttpApi({ store: this.store, copies, acks, ackTimeoutMs });
  }

  get peer(): Peer {
    const { port } = this.http.server.address() as AddressInfo;
    return { origin: this.store.origin, url: `http://127.0.0.1:${port}` };
  }

  /** Follows these from now on, and no others, as the registry would have it. */
  follow(peers: readonly Peer[]): void {
    const others = new Map(peers.map((peer) => [peer.origin, peer]));
    others.delete(this.store.origin);
    for (const { origin } of this.#followers.peers) {
      if (!others.has(origin)) this.#followers.gone(origin);
    }
    for (const [origin, peer] of others) this.#followers.present(origin, peer.url, peer);
  }

  crash(): void {
    this.follow([]);
    this.http.server.close();
    this.http.server.closeAllConnections();
  }

  async ask(
    method: string,
    path: string,
    body?: string | Buffer,
  ): Promise<{ status: number; text: string }> {
    const init = { method, ...(body !== undefined && { body }) };
    const response = await fetch(`${this.peer.url}${path}`, init);
    return { status: response.status, text: await response.text() };
  }

  async post(sequence: number, body = `b${sequence}`): Promise<{ status: number; place: unknown }> {
    const record = JSON.stringify({ producer: 'p', sequence, body });
    const { status, text } = await this.ask('POST', '/records', record);
    return { status, place: JSON.parse(text) as unknown };
  }

  async read(): Promise<string> {
    return (await this.ask('GET', '/records')).text;
  }

  sequences(): readonly number[] {
    const records = [...this.store.all()].flat();
    return records.map(({ sequence }) => sequence).sort((x, y) => x - y);
  }
}

async function start(name: string, acks: number, ackTimeoutMs = 15_000): Promise<TestServer> {
  const server = new TestServer(name, acks, ackTimeoutMs);
  servers.add(server);
  server.http.server.listen(0, '127.0.0.1');
  await once(server.http.server, 'listening');
  return server;
}

function acquaint(...all: readonly TestServer[]): void {
  for (const server of all) server.follow(all.map(({ peer }) => peer));
}

async function expectAllHave(
  all: readonly TestServer[],
  sequences: readonly number[],
): Promise<void> {
  const describing = `${all.length} servers have ${sequences.join(', ')}, once each`;
  await waitFor(
    () => {
      for (const server of all) expect(server.sequences()).toEqual(sequences);
      return true;
    },
    { describe: describing, everyMs: 10 },
  );
}
