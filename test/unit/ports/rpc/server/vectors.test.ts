/** The RPC server gets recorded requests, and must answer as the Go agents did. */

import { describe, expect, it } from 'vitest';
import { Subject, from } from 'rxjs';

import type { AgentEvent, BackendAnswer } from '../../../../../src/ports/rpc/backend.ts';
import type {
  KeyOperationResponse,
  QueryRecord,
  RpcMember,
  RpcCoordinate,
  StreamRecord,
} from '../../../../../src/ports/rpc/protocol.ts';
import { fromHex, loadVectors } from '../../../../support/wire/vectors.ts';
import { Conversation } from '../../../../support/wire/rpc-conversation.ts';
import { ScriptedBackend, scriptedMember } from '../../../../support/fakes/scripted-backend.ts';
import {
  bytesFrom,
  readAgent,
  readClient,
  valuesOf,
} from '../../../../support/wire/rpc-transcript.ts';
import type {
  Asked,
  Chunk,
  Mishap,
  Sent,
  Transcript,
} from '../../../../support/wire/rpc-transcript.ts';

const transcripts = loadVectors<Transcript>('ipc-transcripts');
const mishaps = loadVectors<Mishap>('ipc-errors');

/** Where we are better, or as the newest Go agent is: docs/operations/DIFFERENCES.md. */
const differing: ReadonlyMap<string, { readonly decoded: unknown; readonly isClosed: boolean }> =
  new Map([
    [
      'no auth: the body of a refused command is left in the stream and read as the next header',
      {
        decoded: [
          { Error: '', Seq: 0 },
          { Error: 'Authentication required', Seq: 3 },
        ],
        isClosed: false,
      },
    ],
    [
      'event: name as bin8 closes the connection',
      {
        decoded: [
          { Error: '', Seq: 0 },
          { Error: '', Seq: 6 },
        ],
        isClosed: false,
      },
    ],
  ]);

describe('Folkmoot’s server in the place of a Go agent', () => {
  it.each(transcripts)('answers $command $note of $client as $agent did', async (record) => {
    const { said, isClosed } = await replay(record.chunks);
    expect(said).toEqual(record.agentDecoded);
    expect(isClosed).toBe(false);
  });

  it.each(mishaps)('takes $name as $agent did', async ({ name, chunks, ...record }) => {
    const { said, isClosed } = await replay(chunks, name);
    const expected = differing.get(name);
    expect(said).toEqual(expected?.decoded ?? record.agentDecoded);
    const isClosing = record.closedByAgent && !name.startsWith('leave');
    expect(isClosed).toBe(expected?.isClosed ?? isClosing);
  });
});

/** Plays a recorded client to Folkmoot's server, with a backend that has what the Go agent had. */
async function replay(
  chunks: readonly Chunk[],
  name = '',
): Promise<{ readonly said: readonly unknown[]; readonly isClosed: boolean }> {
  const { asked } = readClient(bytesFrom('client', chunks));
  const { sent } = readAgent(bytesFrom('agent', chunks), asked);
  const script = new Script(asked, sent);
  const hasKey = asked.some(({ body }) => (body as { AuthKey?: string })?.AuthKey === 'sekret');
  const isGuarded = hasKey || name === 'auth wrong' || name.startsWith('no auth');
  const conversation = new Conversation(script.backend, { authKey: isGuarded ? 'sekret' : '' });
  for (const { from: side, hex } of chunks) {
    if (side === 'client') await conversation.feed(fromHex(hex));
    else script.told(valuesOf(fromHex(hex)).length);
  }
  const said = readAgent(conversation.said, asked).parts.map(({ value }) => value);
  conversation.session.close();
  return { said, isClosed: conversation.isClosed };
}

/** What the agent's part was, as a backend says it. */
class Script {
  readonly backend = new ScriptedBackend();
  readonly #sent: readonly Sent[];
  readonly #lines = new Subject<string>();
  readonly #asked: readonly Asked[];
  #values = 0;
  #told = 0;

  constructor(asked: readonly Asked[], sent: readonly Sent[]) {
    this.#asked = asked;
    this.#sent = sent;
    this.backend.line$ = this.#lines;
    const records = sent.filter(({ isRecord }) => isRecord);
    if (asked.some(({ command }) => command === 'query')) {
      this.backend.answer$ = from(records.flatMap(answerOf));
    }
    for (const message of sent) this.#prepare(message);
  }

  /** So many more values of the agent's have been seen: its records among them are told now. */
  told(values: number): void {
    this.#values += values;
    let seen = 0;
    for (const [index, message] of this.#sent.entries()) {
      seen += message.body === undefined ? 1 : 2;
      if (seen > this.#values) return;
      if (index < this.#told) continue;
      this.#told = index + 1;
      if (message.isRecord) this.#tell(message);
    }
  }

  #prepare({ seq, error, body, isRecord }: Sent): void {
    const { backend } = this;
    if (isRecord) return;
    if (body === undefined) {
      if (isFromBelow(error)) backend.refusal = error;
      return;
    }
    const command = this.#asked.find((one) => one.seq === seq)?.command;
    if (command === 'join') backend.joined = (body as { Num: number }).Num;
    if (command === 'members' || command === 'members-filtered') this.#prepareMembers(body);
    if (command === 'stats') backend.statSections = body as typeof backend.statSections;
    if (command === 'get-coordinate') this.#preparePlace(body);
    if (command?.endsWith('-key') === true || command === 'list-keys') {
      this.#prepareKeys(error, body as KeyOperationResponse);
    } else if (isFromBelow(error)) backend.refusal = error;
  }

  #prepareMembers(body: unknown): void {
    const { Members } = body as { Members: readonly RpcMember[] | null };
    if ((Members ?? []).length > 0) this.backend.memberList = (Members ?? []).map(scriptedMember);
  }

  #preparePlace(body: unknown): void {
    const { Coord, Ok } = body as { Coord: RpcCoordinate; Ok: boolean };
    const { Vec, Error: error, Adjustment: adjustment, Height: height } = Coord;
    this.backend.place = Ok ? { vec: Vec ?? [], error, adjustment, height } : undefined;
  }

  #prepareKeys(
    error: string,
    { Messages, Keys, NumNodes, NumErr, NumResp }: KeyOperationResponse,
  ): void {
    this.backend.keyReport = {
      error,
      messages: Messages ?? new Map(),
      keys: Keys,
      nodes: NumNodes,
      errors: NumErr,
      responses: NumResp,
    };
  }

  #tell({ seq, body }: Sent): void {
    const command = this.#asked.find((one) => one.seq === seq)?.command;
    if (command === 'monitor') this.#lines.next((body as { Log: string }).Log);
    if (command === 'stream') this.backend.event$.next(this.#eventOf(body as StreamRecord));
  }

  #eventOf(record: StreamRecord): AgentEvent {
    const { Event, LTime: time, Name: name } = record;
    const payload = record.Payload ?? new Uint8Array(0);
    if (Event === 'user') {
      return { kind: 'user', time: Number(time), name, payload, coalesce: record.Coalesce };
    }
    if (Event !== 'query') {
      return { kind: Event as 'member-join', members: (record.Members ?? []).map(scriptedMember) };
    }
    // A query is answered once; what the agent said to a second answer was recorded.
    const refusal = this.#sent.find(({ error }) => error.includes('already sent'));
    let answers = 0;
    const respond = async (): Promise<void> => {
      answers += 1;
      if (answers > 1) throw new Error(refusal?.error);
    };
    return { kind: 'query', time: Number(time), name, payload, deadlineAt: Infinity, respond };
  }
}

function answerOf({ body }: Sent): readonly BackendAnswer[] {
  const { Type, From, Payload } = body as QueryRecord;
  if (Type === 'ack') return [{ kind: 'ack', from: From, payload: null }];
  return Type === 'response' ? [{ kind: 'response', from: From, payload: Payload }] : [];
}

/** Whether an error is none of the RPC port's own, so that the backend has to say it. */
function isFromBelow(error: string): boolean {
  const own =
    /^$|required|token|IPC|Handshake|Unsupported|filter|sequence|Monitor|log level|pending|already sent/;
  return !own.test(error);
}
