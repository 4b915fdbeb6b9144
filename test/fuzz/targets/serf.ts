/** Serf's messages, relays, what internal queries carry, states, and the messages that only Folkmoot has. */

import type { SerfMessage } from '../../../src/model/messages/serf-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { protocolWords } from '../dictionary.ts';
import { assertThat } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { hexOf } from '../vectors.ts';

const me = { name: 'node-a', tags: new Map([['role', 'web']]) };

export const target: FuzzTarget = {
  name: 'serf',
  bytesMax: 1_024,
  dictionary: protocolWords,
  seeds: () => [
    ...hexOf('serf-messages', 'hex'),
    ...hexOf('serf-relay', 'hex'),
    ...hexOf('serf-push-pull-live', 'hex'),
    ...ownMessages.map((message) => codec.encodeSerf(message)),
  ],
  run(input) {
    const read = codec.decodeSerf(input);
    if (!read.ok) return;
    const { value } = read;
    const written = codec.encodeSerf(value);
    const again = codec.decodeSerf(written);
    assertThat(again.ok, `what was written of a ${value.kind} cannot be read`);
    assertThat(again.value.kind === value.kind, 'what was written is something else');
    assertThat(sameBytes(codec.encodeSerf(again.value), written), 'written again it is different');
    if (value.kind === 'query') codec.matchesFilters(value.filters, me);
    if (value.kind === 'query' || value.kind === 'query-response') {
      if (value.payload !== null) codec.decodeSerf(value.payload);
    }
    if (value.kind === 'catalogue-deltas') {
      for (const delta of value.deltas)
        assertThat(codec.deltaBytes(delta) > 0, 'a delta of no bytes');
    }
  },
};

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

const body = Uint8Array.of(0x99, 0xa1, 0x61);

const ownMessages: readonly SerfMessage[] = [
  { kind: 'refusal-report', from: 'node-a', node: 'node-b', refusals: 2 },
  {
    kind: 'catalogue-deltas',
    deltas: [
      {
        owner: 'node-a',
        epoch: 3,
        from: 1,
        to: 3,
        entries: [
          { id: 'api-1', version: 2, time: 5, body },
          { id: 'api-2', version: 3, time: 5, body: null },
        ],
      },
    ],
  },
  { kind: 'catalogue-digest', hashes: new Uint8Array(128).fill(1) },
  { kind: 'catalogue-notice', isReply: true, heads: [{ owner: 'node-a', epoch: 3, version: 3 }] },
  { kind: 'catalogue-pull', isComplete: false, heads: [{ owner: 'b', epoch: 1, version: 0 }] },
  { kind: 'check-outputs-request', id: 'api-1' },
  { kind: 'check-outputs-reply', body },
];
