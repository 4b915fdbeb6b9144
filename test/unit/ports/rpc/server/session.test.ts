/** What the server does with one client's requests, beyond what was recorded of Go agents. */
// @module-tag io

import { Observable, Subject, of } from 'rxjs';
import { describe, expect, it } from 'vitest';

import { decodeValue, encodeValues, valueOf } from '../../../../../src/ports/rpc/messages.ts';
import {
  commands,
  extensionBody,
  extensionRecord,
  requestHeader,
  responseHeader,
} from '../../../../../src/ports/rpc/protocol.ts';
import type { CommandName, RequestOf } from '../../../../../src/ports/rpc/protocol.ts';
import type { AgentEvent } from '../../../../../src/ports/rpc/backend.ts';
import { rpcLimits } from '../../../../../src/ports/rpc/limits.ts';
import { waitFor } from '../../../../support/results/wait-for.ts';
import { Conversation } from '../../../../support/wire/rpc-conversation.ts';
import type { ConversationOptions } from '../../../../support/wire/rpc-conversation.ts';
import { ScriptedBackend, namedMember } from '../../../../support/fakes/scripted-backend.ts';
import { plain, readAgent, valuesOf } from '../../../../support/wire/rpc-transcript.ts';
import type { Asked } from '../../../../support/wire/rpc-transcript.ts';

/** A client by hand: what it asks is encoded, what it is answered decoded. */
class Caller {
  readonly backend = new ScriptedBackend();
  readonly conversation: Conversation;
  readonly #asked: Asked[] = [];
  #seq = 0;

  constructor(options: ConversationOptions = {}) {
    this.conversation = new Conversation(this.backend, options);
  }

  static async shaken(options: ConversationOptions = {}): Promise<Caller> {
    const caller = new Caller(options);
    await caller.ask('handshake', { Version: 1 });
    return caller;
  }

  /** Sends a request; returns its sequence. */
  async ask<C extends CommandName>(command: C, body: RequestOf<C>): Promise<number> {
    const seq = ++this.#seq;
    this.#asked.push({ seq, command, body });
    const header = valueOf(requestHeader, { Command: command, Seq: seq });
    const { request } = commands[command];
    await this.conversation.feed(
      request === undefined
        ? encodeValues(header)
        : encodeValues(header, valueOf(request as never, body as never)),
    );
    return seq;
  }

  /** All that was answered and told, in order, as `seq: error` and `seq: body`. */
  get said(): readonly string[] {
    const { sent } = readAgent(this.conversation.said, this.#asked);
    return sent.map(({ seq, error, body, isRecord }) => {
      if (isRecord) return `${seq}> ${JSON.stringify(plain(body))}`;
      const text = error === '' ? 'ok' : error;
      return body === undefined
        ? `${seq}: ${text}`
        : `${seq}: ${text} ${JSON.stringify(plain(body))}`;
    });
  }

  get last(): string {
    return this.said.at(-1) ?? '';
  }
}

const query = (deadlineAt: number, respond = async (): Promise<void> => undefined): AgentEvent => ({
  kind: 'query',
  time: 1,
  name: 'ask',
  payload: new Uint8Array(0),
  deadlineAt,
  respond,
});

describe('a client of the RPC port', () => {
  it('can authenticate and go on after a command was refused for lack of the key', async () => {
    const caller = await Caller.shaken({ authKey: 'sekret' });
    await caller.ask('event', { Name: 'x', Payload: null, Coalesce: true });
    await caller.ask('auth', { AuthKey: 'sekret' });
    await caller.ask('event', { Name: 'y', Payload: null, Coalesce: true });
    expect(caller.said.slice(1)).toEqual(['2: Authentication required', '3: ok', '4: ok']);
    expect(caller.backend.asked).toEqual(['event y 0 true']);
    expect(caller.conversation.session.isAdmitted).toBe(true);
  });

  it('is admitted only after the handshake and the auth key', async () => {
    const caller = new Caller({ authKey: 'sekret' });
    expect(caller.conversation.session.isAdmitted).toBe(false);
    await caller.ask('handshake', { Version: 1 });
    expect(caller.conversation.session.isAdmitted).toBe(false);
    await caller.ask('auth', { AuthKey: 'wrong' });
    expect(caller.conversation.session.isAdmitted).toBe(false);
    await caller.ask('auth', { AuthKey: 'sekret' });
    expect(caller.conversation.session.isAdmitted).toBe(true);
  });

  it('has all its requests counted from the handshake on, also refused and unknown ones', async () => {
    const caller = new Caller({ authKey: 'sekret' });
    await caller.ask('handshake', { Version: 1 });
    await caller.ask('members', undefined);
    await caller.ask('auth', { AuthKey: 'sekret' });
    await caller.ask('event', { Name: 'x', Payload: null, Coalesce: true });
    await caller.conversation.feed(
      encodeValues(valueOf(requestHeader, { Command: 'bogus', Seq: 9 })),
    );
    expect(caller.conversation.heard).toEqual(['handshake', 'members', 'auth', 'event', 'bogus']);
    expect(caller.conversation.refusedCommands).toBe(2);
    const stranger = new Caller();
    await stranger.ask('members', undefined);
    expect(stranger.conversation.heard).toEqual([]);
    expect(stranger.conversation.refusedCommands).toBe(1);
  });

  it('may send a wrong key a few times, and is closed if it keeps trying', async () => {
    const caller = await Caller.shaken({ authKey: 'sekret' });
    const { conversation } = caller;
    for (let attempt = 1; attempt < rpcLimits.wrongKeysMax; attempt += 1) {
      await caller.ask('auth', { AuthKey: `wrong-${attempt}` });
    }
    expect(conversation.isClosed).toBe(false);
    await caller.ask('auth', { AuthKey: 'sekres' });
    expect(conversation.isClosed).toBe(true);
    await caller.ask('auth', { AuthKey: 'sekret' });
    expect(conversation.session.isAdmitted).toBe(false);
    expect(caller.said.slice(1)).toEqual(
      Array.from({ length: rpcLimits.wrongKeysMax }, (_, index) => {
        return `${index + 2}: Invalid authentication token`;
      }),
    );
    expect(conversation.heard.filter((what) => what === 'wrong key')).toHaveLength(
      rpcLimits.wrongKeysMax,
    );
  });

  it('gets the backend’s error, with the response body of the command', async () => {
    const caller = await Caller.shaken();
    for (const [command, body, answer] of [
      ['join', { Existing: ['a'], Replay: false }, '{"Num":0}'],
      ['stats', undefined, '{}'],
      [
        'get-coordinate',
        { Node: 'a' },
        '{"Coord":{"Vec":null,"Error":0,"Adjustment":0,"Height":0},"Ok":false}',
      ],
      ['list-keys', undefined, '{"Messages":{},"Keys":null,"NumNodes":0,"NumErr":0,"NumResp":0}'],
    ] as const) {
      caller.backend.refusal = 'out of order';
      const seq = await caller.ask(command, body);
      expect(caller.last).toBe(`${seq}: out of order ${answer}`);
    }
    expect(caller.conversation.isClosed).toBe(false);
  });

  it('gets a success for a join without addresses', async () => {
    const caller = await Caller.shaken();
    await caller.ask('join', { Existing: null, Replay: false });
    expect(caller.last).toBe('2: ok {"Num":0}');
    expect(caller.backend.asked).toEqual([]);
  });

  it('has the agent shut down after a leave, also one that failed', async () => {
    const caller = await Caller.shaken();
    caller.backend.refusal = 'not all heard of it';
    await caller.ask('leave', undefined);
    expect(caller.last).toBe('2: not all heard of it');
    expect(caller.backend.asked).toEqual(['leave', 'shutdown']);
  });

  // Go: TestRPCClientMembersFiltered
  it('finds members by expressions that are anchored as Serf does it', async () => {
    const caller = await Caller.shaken();
    caller.backend.memberList = [
      namedMember('web-1', 'alive', { role: 'web' }),
      namedMember('db-1', 'failed', { role: 'db' }),
      namedMember('cache', 'left'),
    ];
    const found = async (filter: Partial<RequestOf<'members-filtered'>>): Promise<unknown> => {
      await caller.ask('members-filtered', { Name: '', Status: '', Tags: null, ...filter });
      return [...caller.last.matchAll(/"Name":"([^"]+)"/g)].map(([, name]) => name);
    };
    expect(await found({ Name: 'web' })).toEqual([]);
    expect(await found({ Name: 'web.*' })).toEqual(['web-1']);
    expect(await found({ Name: 'web|1' })).toEqual(['web-1', 'db-1']);
    expect(await found({ Status: 'failed|left' })).toEqual(['db-1', 'cache']);
    expect(await found({ Tags: new Map([['role', '.+']]) })).toEqual(['web-1', 'db-1']);
    expect(await found({ Tags: new Map([['role', '.*']]) })).toEqual(['web-1', 'db-1', 'cache']);
  });

  it('gets the current members, which are encoded only once until they change', async () => {
    const caller = await Caller.shaken();
    caller.backend.memberList = [namedMember('a')];
    await caller.ask('members', undefined);
    expect(caller.last).toContain('"Name":"a"');
    caller.backend.memberList = [namedMember('b')];
    await caller.ask('members', undefined);
    expect(caller.last).toContain('"Name":"a"');
    caller.backend.revision += 1;
    await caller.ask('members', undefined);
    expect(caller.last).toContain('"Name":"b"');
  });
});

describe('a stream of the RPC port', () => {
  const deploy: AgentEvent = {
    kind: 'user',
    time: 7,
    name: 'deploy',
    payload: Uint8Array.of(1),
    coalesce: true,
  };
  const told = '{"Event":"user","LTime":7,"Name":"deploy","Payload":{"$hex":"01"},"Coalesce":true}';

  // Go: TestIPCEventStream, TestRPCClientStream_User, TestRPCClientStream_Member
  // Go: TestRPCClientStream_Query
  it('sends the member, user and query events of its filter, with the sequence number of its request', async () => {
    const caller = await Caller.shaken();
    await caller.ask('stream', { Type: 'member-join,user:deploy,query' });
    const before = caller.said.length;
    caller.backend.event$.next({ kind: 'member-join', members: [namedMember('a')] });
    caller.backend.event$.next({ kind: 'member-failed', members: [namedMember('a')] });
    caller.backend.event$.next(deploy);
    caller.backend.event$.next({ ...deploy, name: 'other' });
    caller.backend.event$.next(query(Infinity));
    const records = caller.said.slice(before);
    expect(records).toHaveLength(3);
    expect(records[0]).toContain('2> {"Event":"member-join","Members":[{"Name":"a"');
    expect(records[1]).toBe(`2> ${told}`);
    expect(records[2]).toBe('2> {"Event":"query","ID":1,"LTime":1,"Name":"ask","Payload":null}');
  });

  it('sends the same to each stream of a client, and nothing after a stop or a disconnect', async () => {
    const caller = await Caller.shaken();
    const first = await caller.ask('stream', { Type: '*' });
    const second = await caller.ask('stream', { Type: '' });
    caller.backend.event$.next(deploy);
    expect(caller.said.slice(-2)).toEqual([`${first}> ${told}`, `${second}> ${told}`]);
    await caller.ask('stop', { Stop: first });
    caller.backend.event$.next(deploy);
    expect(caller.said.slice(-1)).toEqual([`${second}> ${told}`]);
    expect(caller.backend.event$.observed).toBe(true);
    caller.conversation.session.close();
    expect(caller.backend.event$.observed).toBe(false);
  });

  it('counts towards a limit of 128, together with running queries', async () => {
    const caller = await Caller.shaken();
    const answer$ = new Subject<never>();
    caller.backend.answer$ = answer$;
    for (let count = 0; count < rpcLimits.streamsPerConnectionMax - 1; count += 1) {
      await caller.ask('stream', { Type: '*' });
    }
    const ask = { Name: 'q', Payload: null, FilterNodes: null, FilterTags: null };
    const flags = { RequestAck: false, RelayFactor: 0, Timeout: 0 };
    expect(await caller.ask('query', { ...ask, ...flags })).toBe(129);
    expect(caller.last).toBe('129: ok');
    await caller.ask('query', { ...ask, ...flags });
    expect(caller.last).toContain('130: Too many streams');
    await caller.ask('stream', { Type: '*' });
    expect(caller.last).toContain('131: Too many streams');
    await caller.ask('stop', { Stop: 2 });
    await caller.ask('stream', { Type: '*' });
    expect(caller.last).toBe('133: ok');
    answer$.complete();
    await caller.ask('stream', { Type: '*' });
    expect(caller.last).toBe('134: ok');
    caller.conversation.session.close();
  });

  it('can be stopped as a monitor, and keeps the session open if the log or the events fail', async () => {
    const caller = await Caller.shaken();
    const lines = new Subject<string>();
    caller.backend.line$ = lines;
    const monitor = await caller.ask('monitor', { LogLevel: 'debug' });
    lines.next('one');
    expect(caller.last).toBe(`${monitor}> {"Log":"one"}`);
    await caller.ask('stop', { Stop: monitor });
    expect(lines.observed).toBe(false);
    await caller.ask('monitor', { LogLevel: 'ERR' });
    expect(caller.last).toBe(`${monitor + 2}: ok`);
    await caller.ask('stream', { Type: '*' });
    lines.error(new Error('no more log'));
    caller.backend.event$.error(new Error('no more events'));
    await caller.ask('stop', { Stop: 99 });
    expect(caller.last).toBe(`${monitor + 4}: ok`);
  });
});

describe('a query', () => {
  it('that two streams deliver has two ids, and each can be answered until its deadline', async () => {
    const caller = await Caller.shaken();
    await caller.ask('stream', { Type: '*' });
    await caller.ask('stream', { Type: 'query' });
    let answers = 0;
    const respond = async (): Promise<void> => {
      answers += 1;
    };
    const soon = performance.timeOrigin + performance.now() + 60_000;
    caller.backend.event$.next(query(soon, respond));
    await caller.ask('respond', { ID: 1, Payload: null });
    await caller.ask('respond', { ID: 2, Payload: null });
    expect(caller.last).toBe('5: ok');
    expect(answers).toBe(2);
  });

  it('is no longer pending after its deadline', async () => {
    const caller = await Caller.shaken();
    await caller.ask('stream', { Type: '*' });
    caller.backend.event$.next(query(performance.timeOrigin + performance.now()));
    await caller.ask('respond', { ID: 1, Payload: null });
    expect(caller.last).toBe('3: No pending queries matching ID');
  });

  it('may be answered again after an answer that was refused', async () => {
    const caller = await Caller.shaken();
    await caller.ask('stream', { Type: '*' });
    let tries = 0;
    const respond = async (): Promise<void> => {
      tries += 1;
      if (tries === 1) throw new Error('too large');
    };
    caller.backend.event$.next(query(Infinity, respond));
    await caller.ask('respond', { ID: 1, Payload: Uint8Array.of(1) });
    expect(caller.last).toBe('3: too large');
    await caller.ask('respond', { ID: 1, Payload: null });
    expect(caller.last).toBe('4: ok');
  });

  it('is dropped, oldest first, when more than 1,024 wait for an answer', async () => {
    const caller = await Caller.shaken();
    await caller.ask('stream', { Type: '*' });
    for (let count = 0; count <= rpcLimits.pendingQueriesMax; count += 1) {
      caller.backend.event$.next(query(Infinity));
    }
    await caller.ask('respond', { ID: 1, Payload: null });
    expect(caller.last).toBe('3: No pending queries matching ID');
    await caller.ask('respond', { ID: 2, Payload: null });
    expect(caller.last).toBe('4: ok');
  });

  it('of a client is given up when the client goes', async () => {
    const caller = await Caller.shaken();
    caller.backend.answer$ = new Subject();
    await caller.ask('query', {
      Name: 'q',
      Payload: null,
      FilterNodes: ['a'],
      FilterTags: new Map([['role', 'web']]),
      RequestAck: true,
      RelayFactor: 2,
      Timeout: 1_500_000_000,
    });
    const { queried } = caller.backend;
    expect(queried).toMatchObject({
      name: 'q',
      nodes: ['a'],
      tags: new Map([['role', 'web']]),
      requestAck: true,
      relayFactor: 2,
      timeoutMs: 1500,
    });
    expect(queried?.signal.aborted).toBe(false);
    caller.conversation.session.close();
    expect(queried?.signal.aborted).toBe(true);
  });

  it('is reported as done a while after its last answer, because the Go client shows no answer after that', async () => {
    const caller = await Caller.shaken({ queryQuietMs: 20 });
    caller.backend.answer$ = of({ kind: 'ack', from: 'a', payload: null });
    const rest = { FilterNodes: null, FilterTags: null, RequestAck: true, RelayFactor: 0 };
    const startedAt = performance.now();
    await caller.ask('query', { Name: 'q', Payload: null, Timeout: 0, ...rest });
    expect(caller.last).toBe('2> {"Type":"ack","From":"a","Payload":null}');
    await waitFor(() => caller.last.includes('done'), { describe: 'it is done', everyMs: 1 });
    expect(performance.now() - startedAt).toBeGreaterThan(18);
  });

  it('that ends in an error is done all the same', async () => {
    const caller = await Caller.shaken();
    const answers = new Subject<never>();
    caller.backend.answer$ = answers;
    const rest = { FilterNodes: null, FilterTags: null, RequestAck: false, RelayFactor: 0 };
    await caller.ask('query', { Name: 'q', Payload: null, Timeout: 0, ...rest });
    answers.error(new Error('the node is gone'));
    expect(caller.last).toBe('2> {"Type":"done","From":"","Payload":null}');
  });
});

describe('a Folkmoot command', () => {
  const extensions = new Map([
    ['folkmoot-double', { ask: async (body: unknown) => Number(body) * 2 }],
    ['folkmoot-fail', { ask: async () => Promise.reject(new Error('not today')) }],
    ['folkmoot-count', { follow: (body: unknown) => of(1, body) }],
    ['folkmoot-break', { follow: () => new Observable((to) => to.error(new Error('broken'))) }],
  ] as const);

  const asking = async (command: string, json: string): Promise<readonly unknown[]> => {
    const conversation = new Conversation(new ScriptedBackend(), { extensions });
    const shake = valueOf(requestHeader, { Command: 'handshake', Seq: 1 });
    await conversation.feed(
      encodeValues(shake, valueOf(commands.handshake.request, { Version: 1 })),
    );
    const header = valueOf(requestHeader, { Command: command, Seq: 2 });
    await conversation.feed(encodeValues(header, valueOf(extensionBody, { Json: json })));
    const [, { Error: error } = { Error: '' }, ...bodies] = valuesOf(conversation.said).map(
      (value) => ({
        ...decodeValue(extensionRecord, value),
        Error: decodeValue(responseHeader, value).Error,
      }),
    );
    const said = bodies.filter((body) => body.Json !== '');
    return [error, ...said.map(({ Type, Json }) => `${Type}${Json}`), conversation.isClosed];
  };

  it('answers in JSON, and reports a failure in the error field', async () => {
    expect(await asking('folkmoot-double', '21')).toEqual(['', '42', false]);
    expect(await asking('folkmoot-fail', '')).toEqual(['not today', 'null', false]);
    const [error] = await asking('folkmoot-double', '{');
    expect(error).toContain('JSON');
  });

  it('streams values until it completes or fails', async () => {
    expect(await asking('folkmoot-count', '"x"')).toEqual([
      '',
      'null',
      'more1',
      'more"x"',
      'donenull',
      false,
    ]);
    expect(await asking('folkmoot-break', '')).toEqual(['', 'null', 'error"broken"', false]);
  });

  it('that is not known is refused as Go agents refuse it', async () => {
    expect(await asking('folkmoot-other', '1')).toEqual(['Unsupported command', true]);
  });
});
