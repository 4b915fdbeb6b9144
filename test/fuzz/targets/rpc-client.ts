/** What an agent may answer to an RPC client: responses to each kind of request, and records of streams. */

import { EventEmitter } from 'node:events';

import { agentMember } from '../../../src/ports/rpc/client/agent-member.ts';
import { callOf, RpcConnection } from '../../../src/ports/rpc/client/rpc-connection.ts';
import { streamEvent } from '../../../src/ports/rpc/client/stream-event.ts';
import { decodeValue } from '../../../src/ports/rpc/messages.ts';
import { logRecord, queryRecord, streamRecord } from '../../../src/ports/rpc/protocol.ts';
import { FolkmootError } from '../../../src/model/error.ts';
import { words } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { textOf } from '../dictionary.ts';
import { chunksOf } from '../vectors.ts';

/** A socket that sends what it is told to. */
class FakeSocket extends EventEmitter {
  cork(): void {}
  uncork(): void {}
  write(): void {}
  destroy(): void {
    this.emit('close');
  }
}

const options = {
  address: { host: '127.0.0.1', port: 7373 },
  authKey: '',
  timeoutMs: 1_000,
  responseTimeoutMs: 1_000,
};

const noFilter = { Tags: null, Status: '', Name: '' };

export const target: FuzzTarget = {
  name: 'rpc-client',
  bytesMax: 1_500,
  dictionary: [
    ...['Error', 'Seq', 'Members', 'Name', 'Addr', 'Port', 'Tags', 'Status', 'Num', 'Messages'].map(
      textOf,
    ),
    ...['Keys', 'NumNodes', 'NumErr', 'NumResp', 'Coord', 'Vec', 'Ok', 'Event', 'LTime', 'ID'].map(
      textOf,
    ),
    ...['Payload', 'Coalesce', 'Log', 'Type', 'From', 'Adjustment', 'Height'].map(textOf),
    ...words('member-join', 'user', 'query', 'ack', 'response', 'done', 'Authentication required'),
    ...Array.from({ length: 9 }, (_, seq) => Uint8Array.of(...textOf('Seq'), seq)),
  ],
  seeds: () => [...chunksOf('ipc-transcripts', 'agent'), ...chunksOf('ipc-errors', 'agent')],
  async run(input) {
    const socket = new FakeSocket();
    // The way in for others is `dial`, which needs a network.
    const connection = Reflect.construct(RpcConnection, [options, socket]) as RpcConnection;
    const listener = {
      shape: streamRecord,
      record: (record: Parameters<typeof streamEvent>[0]) => {
        streamEvent(record, async () => undefined);
      },
      lost: () => undefined,
    };
    const opened = connection.open(callOf('stream', { Type: '*' }), listener);
    const asked = [
      opened,
      connection.request(callOf('members', undefined)),
      connection.request(callOf('members-filtered', noFilter)),
      connection.request(callOf('stats', undefined)),
      connection.request(callOf('list-keys', undefined)),
      connection.request(callOf('get-coordinate', { Node: 'a' })),
      connection.request(callOf('join', { Existing: ['a'], Replay: false })),
    ];
    const settled = Promise.allSettled(asked);
    const half = input.length >> 1;
    socket.emit('data', input.subarray(0, half));
    socket.emit('data', input.subarray(half));
    connection.close();
    for (const result of await settled) {
      if (result.status === 'rejected' && !FolkmootError.is(result.reason)) throw result.reason;
      if (result.status === 'fulfilled') readMembers(result.value);
    }
    readRecords(input);
  },
};

function readMembers(value: unknown): void {
  if (typeof value !== 'object' || value === null || !('Members' in value)) return;
  const { Members } = value as { Members: readonly Parameters<typeof agentMember>[0][] | null };
  for (const member of Members ?? []) agentMember(member);
}

function readRecords(input: Uint8Array): void {
  for (const shape of [logRecord, queryRecord]) {
    try {
      decodeValue<unknown>(shape, input);
    } catch (error) {
      if (!(error instanceof Error) || error.name !== 'WireError') throw error;
    }
  }
}
