/** The RPC client sends the same bytes as Go's client, and understands the recorded answers of Go agents. */
// @module-tag io

import type { Socket } from 'node:net';

import { firstValueFrom, toArray } from 'rxjs';
import { describe, expect, it } from 'vitest';

import { FolkmootError } from '../../../../../src/model/error.ts';
import type {
  CommandName,
  KeyOperationResponse,
  RequestOf,
} from '../../../../../src/ports/rpc/protocol.ts';
import { connectRpc } from '../../../../../src/ports/rpc/client/rpc-client.ts';
import type { RpcClient } from '../../../../../src/ports/rpc/client/rpc-client.ts';
import type { LogLevel } from '../../../../../src/ports/rpc/log-level.ts';
import { waitFor } from '../../../../support/results/wait-for.ts';
import { fromHex, loadVectors, toHex } from '../../../../support/wire/vectors.ts';
import { FakeAgent } from '../fake-agent.ts';
import { bytesFrom, readAgent, readClient } from '../../../../support/wire/rpc-transcript.ts';
import type { Asked, Chunk, Transcript } from '../../../../support/wire/rpc-transcript.ts';

const transcripts = loadVectors<Transcript>('ipc-transcripts');

describe('Folkmoot’s client in the place of a Go client', () => {
  it.each(transcripts)(
    'gets $clientResult for $command $note from $agent, and sends the recorded bytes',
    async (record) => {
      const said = bytesFrom('client', record.chunks);
      const { asked } = readClient(said);
      await using agent = await FakeAgent.start((socket) => replay(record.chunks, socket));
      const auth = asked.find(({ command }) => command === 'auth')?.body as { AuthKey: string };
      const client = await connectRpc({
        address: agent.address,
        ...(auth !== undefined && { authKey: auth.AuthKey }),
      });
      const { sent } = readAgent(bytesFrom('agent', record.chunks), asked);
      const records = sent.filter(({ isRecord }) => isRecord).length;
      const rest = asked.filter(({ command }) => command !== 'handshake' && command !== 'auth');
      expect(await resultOf(client, rest, records)).toBe(record.clientResult);
      await waitFor(() => agent.heard.length >= said.length, {
        describe: 'the agent has heard all that the recorded one did',
        deadlineMs: 5_000,
        everyMs: 5,
      });
      await client.close();
      const heard = readClient(agent.heard);
      expect(heard.asked).toEqual(asked);
      // What a client says is the same in both codecs but for signed durations.
      const isSigned = record.client.includes('2.1.5') && record.command === 'query';
      expect(unsigned(agent.heard)).toBe(isSigned ? unsigned(said) : toHex(said));
    },
  );
});

/** Bytes with the tag of a signed 32-bit timeout as that of an unsigned one. */
function unsigned(bytes: Uint8Array): string {
  const key = toHex(Buffer.from('Timeout'));
  return toHex(bytes).replace(`${key}d2`, `${key}ce`);
}

/** Sends the agent's chunks, each once the client has said what came before it. */
function replay(chunks: readonly Chunk[], socket: Socket): void {
  let next = 0;
  let expected = 0;
  let heard = 0;
  const goOn = (): void => {
    for (let chunk = chunks[next]; chunk !== undefined; chunk = chunks[next]) {
      if (chunk.from === 'client') expected += fromHex(chunk.hex).length;
      else if (heard < expected) return;
      else socket.write(fromHex(chunk.hex));
      next += 1;
    }
  };
  socket.on('data', (bytes: Buffer) => {
    heard += bytes.length;
    goOn();
  });
}

/** Does what was asked, and says how it went in the words of the recorder. */
async function resultOf(
  client: RpcClient,
  rest: readonly Asked[],
  records: number,
): Promise<string> {
  const [first] = rest;
  if (first === undefined) return 'ok';
  const { command, body } = first;
  if (command === 'query') return queryResult(client, body as RequestOf<'query'>);
  if (command === 'stream') return streamResult(client, rest, records);
  if (command === 'monitor') return monitorResult(client, body as { LogLevel: LogLevel }, records);
  try {
    const answer = await client.request(command as CommandName, body as never);
    return `${prefixOf(command, answer)}ok`;
  } catch (error) {
    if (!FolkmootError.is(error) || error.code !== 'ERR_RPC') throw error;
    return `${prefixOf(command, error.details['body'])}error: ${error.message}`;
  }
}

function prefixOf(command: string, answer: unknown): string {
  switch (command) {
    case 'join':
      return `${(answer as { Num: number }).Num} `;
    case 'members':
    case 'members-filtered':
      return `${(answer as { Members: readonly unknown[] }).Members.length} members `;
    case 'stats':
      return `${(answer as ReadonlyMap<string, unknown>).size} sections `;
    case 'get-coordinate':
      return `${(answer as { Ok: boolean }).Ok} `;
    case 'list-keys': {
      const { Keys, NumNodes, Messages } = answer as KeyOperationResponse;
      return `${goMap(Keys)} ${NumNodes} ${goMap(Messages)}`;
    }
    case 'install-key':
    case 'use-key':
    case 'remove-key':
      return goMap((answer as KeyOperationResponse).Messages);
    default:
      return '';
  }
}

/** A map as Go prints it. */
function goMap(map: ReadonlyMap<string, string | number> | null): string {
  const entries = Array.from(map ?? [], ([key, value]) => `${key}:${value}`);
  return `map[${entries.toSorted().join(' ')}]`;
}

async function queryResult(client: RpcClient, body: RequestOf<'query'>): Promise<string> {
  const answer$ = client.query(body.Name, body.Payload ?? undefined, {
    timeoutMs: Number(body.Timeout) / 1e6,
    requestAck: body.RequestAck,
    relayFactor: body.RelayFactor,
    ...(body.FilterNodes !== null && { nodes: body.FilterNodes }),
    ...(body.FilterTags !== null && { tags: Object.fromEntries(body.FilterTags) }),
  });
  try {
    const answers = await firstValueFrom(answer$.pipe(toArray()));
    const acks = answers.filter(({ kind }) => kind === 'ack').length;
    const responses = `${answers.length - acks} responses ok`;
    return acks === 0 ? responses : `${acks} acks ${responses}`;
  } catch (error) {
    return `error: ${(error as Error).message}`;
  }
}

async function monitorResult(
  client: RpcClient,
  { LogLevel }: { readonly LogLevel: LogLevel },
  records: number,
): Promise<string> {
  return new Promise((resolve) => {
    let seen = 0;
    const subscription = client.monitor(LogLevel).subscribe({
      next: () => {
        seen += 1;
        if (seen < records) return;
        subscription.unsubscribe();
        resolve(`stop ok ${seen > 0}`);
      },
      error: (error: Error) => resolve(`error: ${error.message}`),
    });
  });
}

/** Follows a stream, does what the recorded client did at each event, and stops. */
async function streamResult(
  client: RpcClient,
  rest: readonly Asked[],
  records: number,
): Promise<string> {
  const [stream, ...later] = rest;
  const told: string[] = [];
  const { Type } = (stream?.body ?? {}) as { Type: string };
  const responds = later.filter(({ command }) => command === 'respond');
  await new Promise<void>((resolve, reject) => {
    let seen = 0;
    const work: Promise<void>[] = [];
    const subscription = client.stream(Type).subscribe({
      next: (event) => {
        seen += 1;
        told.push(event.kind);
        if (event.kind === 'query') work.push(respondTwice(client, responds, told));
        if (seen < records) return;
        void Promise.all(work)
          .then(() => subscription.unsubscribe())
          .then(resolve, reject);
      },
      error: reject,
    });
    for (const { command, body } of later) {
      // In order, behind the stream: its own request is sent in the next turn.
      if (command === 'event') {
        void client
          .connect()
          .then(() => client.request('event', body as RequestOf<'event'>))
          .catch(reject);
      }
    }
  });
  return responds.length === 0 ? `stop ok ${told.length}` : `${told.join(';')};stop ok`;
}

async function respondTwice(
  client: RpcClient,
  responds: readonly Asked[],
  told: string[],
): Promise<void> {
  for (const [index, { body }] of responds.entries()) {
    const { ID, Payload } = body as RequestOf<'respond'>;
    try {
      await client.respond(Number(ID), Payload ?? new Uint8Array(0));
      told.push('respond ok');
    } catch (error) {
      told.push(`respond${index > 0 ? ' again' : ''} error: ${(error as Error).message}`);
      // What the recorder's other client, which asked, was answered.
      told.push('response from node-a');
    }
  }
}
