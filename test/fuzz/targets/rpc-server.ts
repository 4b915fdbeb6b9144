/** What RPC clients send: values cut out of the stream, headers and bodies of all commands, event filters. */

import { ScriptedBackend, namedMember } from '../../support/fakes/scripted-backend.ts';
import { Conversation } from '../../support/wire/rpc-conversation.ts';
import { commands } from '../../../src/ports/rpc/protocol.ts';
import { words } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { textOf } from '../dictionary.ts';
import { chunksOf } from '../vectors.ts';

const members = ['web-1', 'web-2', 'db-1'].map((name) =>
  namedMember(name, 'alive', { role: name.slice(0, -2) }),
);

/** Each input is a conversation of its own, after the handshake. */
const handshake = Uint8Array.from(
  Buffer.from('82a7436f6d6d616e64a968616e647368616b65a35365710181a756657273696f6e01', 'hex'),
);

export const target: FuzzTarget = {
  name: 'rpc-server',
  bytesMax: 1_024,
  dictionary: [
    ...Object.keys(commands).map(textOf),
    ...['Command', 'Seq', 'Version', 'AuthKey', 'Name', 'Payload', 'Coalesce', 'Existing'].map(
      textOf,
    ),
    ...[
      'Tags',
      'Status',
      'Type',
      'LogLevel',
      'Stop',
      'DeleteTags',
      'FilterNodes',
      'FilterTags',
    ].map(textOf),
    ...['RequestAck', 'RelayFactor', 'Timeout', 'ID', 'Key', 'Node', 'Prune', 'Replay'].map(textOf),
    ...words('member-join', 'user:deploy', 'query', '*', 'debug', '(a*)*', 'a{1000}', 'web.*'),
  ],
  seeds: () => [...chunksOf('ipc-transcripts', 'client'), ...chunksOf('ipc-errors', 'client')],
  async run(input) {
    const backend = new ScriptedBackend();
    backend.memberList = members;
    const isFree = input.length % 4 !== 0;
    const conversation = new Conversation(backend, { authKey: isFree ? '' : 'sekret' });
    if (input.length % 2 === 0) await conversation.feed(handshake);
    const half = input.length >> 1;
    await conversation.feed(input.subarray(0, half));
    await conversation.feed(input.subarray(half));
    conversation.session.close();
  },
};
