/** The RPC client copes with agents that answer late, in part or never, or that drop the connection. */
// @module-tag io

import type { Socket } from 'node:net';

import { lastValueFrom, toArray } from 'rxjs';
import { describe, expect, it } from 'vitest';

import { connectRpc } from '../../../../../src/ports/rpc/client/rpc-client.ts';
import type { RpcClientOptions } from '../../../../../src/ports/rpc/client/rpc-options.ts';
import { rpcLimits } from '../../../../../src/ports/rpc/limits.ts';
import { encodeHeader, encodeValues, valueOf } from '../../../../../src/ports/rpc/messages.ts';
import { commands, queryRecord, userEventRecord } from '../../../../../src/ports/rpc/protocol.ts';
import { freePort } from '../../../../support/machine/ports.ts';
import { waitFor } from '../../../../support/results/wait-for.ts';
import { FakeAgent } from '../fake-agent.ts';
import { readClient } from '../../../../support/wire/rpc-transcript.ts';
import type { Asked } from '../../../../support/wire/rpc-transcript.ts';

/** An agent that answers each request by what `answer` makes of it; `undefined`: nothing. */
function answering(answer: (asked: Asked, socket: Socket) => Uint8Array | undefined) {
  return (socket: Socket): void => {
    let heard = Buffer.alloc(0);
    let done = 0;
    socket.on('data', (chunk: Buffer) => {
      heard = Buffer.concat([heard, chunk]);
      const { asked } = readClient(heard);
      for (const one of asked.slice(done)) {
        done += 1;
        const bytes = one.command === 'handshake' ? encodeHeader(one.seq, '') : answer(one, socket);
        if (bytes !== undefined) socket.write(bytes);
      }
    });
  };
}

const ok = ({ seq }: Asked): Uint8Array => encodeHeader(seq, '');
const joined = ({ seq }: Asked, Num: number): Uint8Array =>
  Buffer.concat([encodeHeader(seq, ''), encodeValues(valueOf(commands.join.response, { Num }))]);

const told = (seq: number | bigint, Name: string): Uint8Array =>
  Buffer.concat([
    encodeHeader(seq, ''),
    encodeValues(
      valueOf(userEventRecord, { Event: 'user', LTime: 1, Name, Payload: null, Coalesce: false }),
    ),
  ]);

describe('a query', () => {
  it('ignores the acks and responses without a sender, which Go agents send at the deadline', async () => {
    await using agent = await FakeAgent.start(
      answering(({ seq }) => {
        const record = (Type: string, From: string): Uint8Array =>
          Buffer.concat([
            encodeHeader(seq, ''),
            encodeValues(valueOf(queryRecord, { Type, From, Payload: null })),
          ]);
        return Buffer.concat([
          encodeHeader(seq, ''),
          record('ack', 'a'),
          record('ack', ''),
          record('response', ''),
          record('done', ''),
        ]);
      }),
    );
    await using client = await connectRpc({ address: agent.address });
    const answers = await lastValueFrom(client.query('load').pipe(toArray()));
    expect(answers).toEqual([{ kind: 'ack', from: 'a' }]);
  });
});

describe('a request', () => {
  it('rejects when the connection ends between the header and the body of its answer', async () => {
    await using agent = await FakeAgent.start(
      answering((asked, socket) => {
        socket.end(encodeHeader(asked.seq, ''));
        return undefined;
      }),
    );
    await using client = await connectRpc({ address: agent.address });
    await expect(client.join(['a'])).rejects.toMatchObject({ code: 'ERR_RPC_CONNECTION' });
    await expect(client.join(['a'])).rejects.toMatchObject({ code: 'ERR_RPC_CONNECTION' });
  });

  it('rejects, with all other requests, if a response cannot be decoded', async () => {
    await using agent = await FakeAgent.start(
      answering(({ seq }) => Buffer.concat([encodeHeader(seq, ''), Uint8Array.of(0xc1)])),
    );
    await using client = await connectRpc({ address: agent.address });
    const both = await Promise.allSettled([client.join(['a']), client.stats()]);
    for (const outcome of both) {
      expect(outcome).toMatchObject({ reason: { code: 'ERR_RPC_CONNECTION' } });
    }
  });

  it('that is answered too late does not disturb later requests', async () => {
    const late: { asked: Asked; socket: Socket }[] = [];
    await using agent = await FakeAgent.start(
      answering((asked, socket) => {
        late.push({ asked, socket });
        // The first is answered only once the second was asked.
        const [first] = late;
        if (late.length < 2 || first === undefined) return undefined;
        return Buffer.concat([joined(first.asked, 1), joined(asked, 2)]);
      }),
    );
    await using client = await connectRpc({ address: agent.address, responseTimeoutMs: 1_000 });
    await expect(client.join(['a'])).rejects.toMatchObject({ code: 'ERR_TIMEOUT' });
    expect(await client.join(['b'])).toBe(2);
  });

  it('is refused at once if a thousand wait already', async () => {
    await using agent = await FakeAgent.start(answering(() => undefined));
    const client = await connectRpc({ address: agent.address });
    const waiting = Array.from({ length: rpcLimits.requestsWaitingMax }, () => client.stats());
    const settled = Promise.allSettled(waiting);
    await waitFor(
      () =>
        client.stats().then(
          () => false,
          (error: { code: string }) => error.code === 'ERR_OVERLOAD',
        ),
      { describe: 'one too many is refused', everyMs: 1 },
    );
    await client.close();
    const codes = new Set((await settled).map((one) => one.status));
    expect([...codes]).toEqual(['rejected']);
  });

  it('is refused with an option error for a value that the protocol cannot carry', async () => {
    await using agent = await FakeAgent.start(answering(ok));
    await using client = await connectRpc({ address: agent.address });
    await expect(client.respond(0.5, new Uint8Array(0))).rejects.toMatchObject({
      code: 'ERR_OPTION',
    });
    await client.emit('still here');
  });
});

describe('connecting', () => {
  it('times out if the agent accepts the connection and stays silent', async () => {
    await using agent = await FakeAgent.start(() => undefined);
    const connecting = connectRpc({ address: agent.address, timeoutMs: 30 });
    await expect(connecting).rejects.toMatchObject({
      code: 'ERR_RPC_CONNECTION',
      details: { reason: 'no answer within 30 ms' },
    });
    await waitFor(() => agent.connections === 1, { describe: 'it was tried', everyMs: 1 });
  });

  it('is aborted by its signal, before or during the wait', async () => {
    await using agent = await FakeAgent.start(() => undefined);
    const gone = new Error('enough');
    const before = connectRpc({ address: agent.address, signal: AbortSignal.abort(gone) });
    await expect(before).rejects.toBe(gone);
    const controller = new AbortController();
    const during = connectRpc({ address: agent.address, signal: controller.signal });
    await waitFor(() => agent.connections > 0, { describe: 'it is tried', everyMs: 1 });
    controller.abort(gone);
    await expect(during).rejects.toBe(gone);
  });

  it('says which port was refused, and which option is wrong', async () => {
    const port = await freePort('127.0.0.1');
    await expect(connectRpc({ address: `localhost:${port}` })).rejects.toMatchObject({
      code: 'ERR_RPC_CONNECTION',
      message: expect.stringContaining(`localhost:${port}: connect ECONNREFUSED`) as string,
    });
    for (const address of ['', ':7373', '7373', 'a:b', '127.0.0.1:70000', '127.0.0.1:0']) {
      await expect(connectRpc({ address })).rejects.toMatchObject({ code: 'ERR_OPTION' });
    }
    for (const wrong of [{ authkey: 'x' }, { authKey: 5 }, { reconnect: 'no' }]) {
      await expect(connectRpc(wrong as RpcClientOptions)).rejects.toMatchObject({
        code: 'ERR_OPTION',
        message: expect.stringContaining(Object.keys(wrong).join()) as string,
      });
    }
    for (const timeoutMs of [0, -1, Number.NaN, 2 ** 31]) {
      await expect(connectRpc({ timeoutMs })).rejects.toMatchObject({ code: 'ERR_OPTION' });
    }
  });
});

describe('a connection that was lost', () => {
  it('is not replaced unless it was asked for', async () => {
    await using agent = await FakeAgent.start(answering(ok));
    await using client = await connectRpc({ address: agent.address });
    await client.emit('a');
    agent.hangUp();
    await waitFor(
      () =>
        client.emit('b').then(
          () => false,
          () => true,
        ),
      { describe: 'the loss shows', everyMs: 1 },
    );
    await expect(client.emit('c')).rejects.toMatchObject({ code: 'ERR_RPC_CONNECTION' });
    expect(agent.connections).toBe(1);
  });

  it('is replaced once, for however many requests', async () => {
    await using agent = await FakeAgent.start(answering(ok));
    await using client = await connectRpc({ address: agent.address, reconnect: true });
    agent.hangUp();
    await waitFor(
      () => Promise.all([1, 2, 3, 4].map((count) => client.emit(`${count}`))).then(() => true),
      { describe: 'four requests at once are answered', everyMs: 1 },
    );
    expect(agent.connections).toBe(2);
  });

  it('keeps trying to resume its streams until the agent is back', async () => {
    const begin = answering((asked) => Buffer.concat([ok(asked), told(asked.seq, 'here')]));
    const agent = await FakeAgent.start(begin);
    const { address, port } = agent;
    await using client = await connectRpc({ address, reconnect: true });
    let heard = 0;
    let isComplete = false;
    client.stream('user').subscribe({
      next: () => (heard += 1),
      complete: () => (isComplete = true),
    });
    await waitFor(() => heard === 1, { describe: 'the stream has begun', everyMs: 1 });
    await agent[Symbol.asyncDispose]();
    await expect(client.emit('x')).rejects.toMatchObject({ code: 'ERR_RPC_CONNECTION' });
    await using again = await FakeAgent.start(begin, port);
    await waitFor(() => heard === 2, { describe: 'the stream goes on', everyMs: 5 });
    expect(again.connections).toBe(1);
    await client.close();
    expect(isComplete).toBe(true);
  });

  it('is replaced as soon after many losses as after the first', async () => {
    const begin = answering((asked) => Buffer.concat([ok(asked), told(asked.seq, 'here')]));
    await using agent = await FakeAgent.start(begin);
    await using client = await connectRpc({ address: agent.address, reconnect: true });
    let heard = 0;
    client.stream('user').subscribe(() => (heard += 1));
    // Doubled each time, the pauses would come to more than a minute.
    for (let losses = 0; losses < 10; losses += 1) {
      const reason = { describe: 'the stream goes on', everyMs: 5 };
      await waitFor(() => heard === losses + 1, reason);
      agent.hangUp();
    }
  });

  it('ends its streams with an error if it is not replaced, once', async () => {
    await using agent = await FakeAgent.start(answering(ok));
    await using client = await connectRpc({ address: agent.address });
    const errors: unknown[] = [];
    client.stream().subscribe({ error: (error: unknown) => errors.push(error) });
    client.monitor().subscribe({ error: (error: unknown) => errors.push(error) });
    await client.emit('a');
    agent.hangUp();
    await waitFor(() => errors.length === 2, { describe: 'both end', everyMs: 1 });
    expect(errors).toMatchObject([{ code: 'ERR_RPC_CONNECTION' }, { code: 'ERR_RPC_CONNECTION' }]);
  });

  it('fails a stream that the agent had not confirmed yet, with one error', async () => {
    await using agent = await FakeAgent.start(
      answering((_, socket) => {
        socket.destroy();
        return undefined;
      }),
    );
    await using client = await connectRpc({ address: agent.address, reconnect: true });
    const errors: unknown[] = [];
    client.stream().subscribe({ error: (error: unknown) => errors.push(error) });
    await waitFor(() => errors.length > 0, { describe: 'it ends', everyMs: 1 });
    expect(errors).toHaveLength(1);
    expect(agent.connections).toBe(1);
  });
});

describe('a client that is closed', () => {
  it('rejects a request that waits for its response with ERR_STATE', async () => {
    let isAsked = false;
    await using agent = await FakeAgent.start(answering(() => void (isAsked = true)));
    const client = await connectRpc({ address: agent.address });
    const failure = client.stats().catch((error: unknown) => error);
    await waitFor(() => isAsked, { describe: 'the request has arrived', everyMs: 1 });
    await client.close();
    expect(await failure).toMatchObject({ code: 'ERR_STATE' });
  });

  it('refuses later calls, aborts a pending connection, and may be closed twice', async () => {
    await using agent = await FakeAgent.start(answering(ok));
    const client = await connectRpc({ address: agent.address });
    const ends: string[] = [];
    const end = {
      error: () => ends.push('error'),
      complete: () => ends.push('complete'),
    };
    client.stream().subscribe(end);
    await Promise.all([client.close(), client.close()]);
    expect(ends).toEqual(['complete']);
    await expect(client.stats()).rejects.toMatchObject({ code: 'ERR_STATE' });
    client.stream().subscribe(end);
    await waitFor(() => ends.length === 2, { describe: 'a later stream ends', everyMs: 1 });
    expect(ends).toEqual(['complete', 'error']);
  });
});
