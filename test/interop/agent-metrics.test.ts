/** A Go agent and a Folkmoot agent in the same small cluster tell a metrics server the same names. */
// @module-tag long

import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { connectRpc } from '../../src/ports/rpc/index.ts';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

/** A server of statsd, which keeps the names that it heard of: their kinds, and an example each. */
class Statsd implements AsyncDisposable {
  readonly #socket: Socket = createSocket('udp4');
  readonly seen = new Map<string, string>();

  async open(): Promise<this> {
    this.#socket.on('message', (packet) => {
      for (const line of packet.toString().split('\n')) this.#take(line);
    });
    this.#socket.bind(0, '127.0.0.1');
    await once(this.#socket, 'listening');
    return this;
  }

  get address(): string {
    return `127.0.0.1:${this.#socket.address().port}`;
  }

  /** `kind name`, without the host name that gauges have, sorted. */
  get names(): readonly string[] {
    return [...this.seen.keys()].sort();
  }

  #take(line: string): void {
    const { name, kind } = /^(?<name>[^|]*):[^|:]*\|(?<kind>\w+)$/.exec(line)?.groups ?? {};
    if (name === undefined || kind === undefined) return;
    this.seen.set(`${kind} ${name.replace(`serf-agent.${hostname()}.`, 'serf-agent.')}`, line);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close();
    await once(this.#socket, 'close');
  }
}

/**
 * The names in the first columns of a part of docs/reference/HANDLERS.md, as patterns: `a.b`, `.c` is `a.b` and `a.c`.
 */
async function documented(from: string, to: string): Promise<readonly RegExp[]> {
  const text = await readFile(new URL('../../docs/reference/HANDLERS.md', import.meta.url), 'utf8');
  const part = text.slice(text.indexOf(`\n${from}\n`), text.indexOf(`\n${to}\n`));
  return [...part.matchAll(/^\| (`[^|]+`) *\|/gm)].flatMap(([, column = '']) => {
    let last = '';
    return [...column.matchAll(/`([^`]+)`/g)].map(([, name = '']) => {
      last = name.startsWith('.') ? last.replace(/\.[^.]*$/, name) : name;
      const pattern = last.replaceAll('.', '\\.').replace(/\b[A-Z]{4,}$/, '.+');
      return new RegExp(`^serf-agent\\.${pattern}$`);
    });
  });
}

/**
 * Whether they come depends on what happens to happen: on load, the clock, the collector; and on who hears
 * first that a member is suspected, has failed or has left.
 */
const circumstantial =
  /\.(?:member\.left|member\.failed|msg\.suspect|degraded\..*|health\.score|zero-rtt|rejected|query_duplicate_.*|flap|gc_pause_ns|compact)$/;

const nameOf = (seen: string): string => seen.slice(seen.indexOf(' ') + 1);

/** Asks and tells by an agent what makes it count. */
async function ask(address: string): Promise<void> {
  const client = await connectRpc({ address });
  try {
    await client.emit('deploy', new Uint8Array(0), { coalesce: false });
    await new Promise<void>((resolve, reject) => {
      client
        .query('ask', new Uint8Array(0), { requestAck: true, timeoutMs: 1_000 })
        .subscribe({ error: reject, complete: resolve });
    });
  } finally {
    await client.close();
  }
}

describeWithPeers('the names of metrics', (peer) => {
  it('are those of the Go agent, but for the documented ones', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    const goServer = resources.add(await new Statsd().open());
    const folkmootServer = resources.add(await new Statsd().open());
    const encrypt = Buffer.alloc(32, 7).toString('base64');
    const handlers = { event_handlers: ['query:ask=echo yes', 'user:deploy=true'] };
    await writeFile(join(folder, 'keyring'), JSON.stringify([encrypt]));
    const common = { ...handlers, reconnect_interval: '1s' };
    const go = resources.add(
      await startGoAgent({
        peer,
        name: 'go',
        encrypt,
        config: { ...common, statsd_addr: goServer.address, snapshot_path: join(folder, 'go') },
      }),
    );
    const folkmoot = resources.add(
      await startFolkmootAgent({
        name: 'folkmoot',
        flags: [`-encrypt=${encrypt}`],
        config: {
          ...common,
          statsd_addr: folkmootServer.address,
          snapshot_path: join(folder, 'folkmoot'),
        },
      }),
    );
    // Two others: one leaves, one fails. Both agents join, ask, tell and change.
    const leaver = resources.add(await startGoAgent({ peer, name: 'leaver', encrypt }));
    const failing = resources.add(await startGoAgent({ peer, name: 'failing', encrypt }));
    await go.join(leaver.address, failing.address, folkmoot.address);
    await folkmoot.rpc((client) => client.join([leaver.address, failing.address, go.address]));
    for (const { rpcAddress } of [go, folkmoot]) await ask(rpcAddress);
    await leaver.setTags({ role: 'x' });
    await waitFor(
      async () => {
        const views = await Promise.all([go.view(), folkmoot.view()]);
        return views.every((view) => view['leaver']?.tags['role'] === 'x');
      },
      { describe: 'both see the new tag', deadlineMs: 30_000 },
    );
    await leaver.leave();
    await failing.kill();
    const isGone = (status: string) => status !== 'alive';
    await waitFor(
      async () => {
        const views = await Promise.all([go.view(), folkmoot.view()]);
        return views.every(
          (view) =>
            isGone(view['leaver']?.status ?? 'alive') && isGone(view['failing']?.status ?? 'alive'),
        );
      },
      { describe: 'both see who is gone', deadlineMs: 30_000 },
    );
    await failing.start();
    await waitFor(async () => (await go.view())['failing']?.status === 'alive', {
      describe: 'the one that failed is back',
      deadlineMs: 30_000,
    });
    const sent = await documented('## Metrics', '### Not sent');
    const notSent = await documented('### Not sent', '## Discovery by mDNS');
    const isOneOf = (names: readonly RegExp[], seen: string): boolean =>
      names.some((name) => name.test(nameOf(seen)));
    await waitFor(
      () => {
        const theirs = goServer.names.filter(
          (seen) => !isOneOf(notSent, seen) && !circumstantial.test(nameOf(seen)),
        );
        expect(theirs.filter((seen) => !folkmootServer.names.includes(seen))).toEqual([]);
        return true;
      },
      { describe: 'Folkmoot has sent what the Go agent sent', deadlineMs: 30_000 },
    );
    expect(goServer.names.length).toBeGreaterThan(30);
    expect(folkmootServer.names.filter((seen) => !isOneOf(sent, seen))).toEqual([]);
    expect(folkmootServer.names.filter((seen) => isOneOf(notSent, seen))).toEqual([]);
  });
});
