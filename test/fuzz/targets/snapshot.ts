/** Snapshot files: whole, in pieces, and written anew. */

import { isDeepStrictEqual } from 'node:util';

import { formatLine } from '../../../src/snapshot/snapshot-line.ts';
import type { TextCodec } from '../../../src/snapshot/snapshot-line.ts';
import { SnapshotReplay } from '../../../src/snapshot/snapshot-replay.ts';
import { codec } from '../../../src/wire/codec.ts';
import { replaySnapshot } from '../../support/results/replay-snapshot.ts';
import { assertThat, words } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { bytesOfFile } from '../vectors.ts';

const text: TextCodec = {
  encode: (value) => codec.encodeText(value),
  decode: (bytes) => codec.decodeText(bytes),
};

export const target: FuzzTarget = {
  name: 'snapshot',
  bytesMax: 1_024,
  dictionary: words(
    'alive: ',
    'not-alive: ',
    'clock: ',
    'event-clock: ',
    'query-clock: ',
    'coordinate: ',
    'leave\n',
    'leave',
    '\n',
    '\n\n',
    '#',
    'alive: a 127.0.0.1:7946\n',
    ' 10.0.0.1:7946\n',
    '[::1]:7946\n',
    '18446744073709551615\n',
    '9007199254740991\n',
    ' ',
    ':',
    '99999',
    '-1\n',
  ),
  seeds: () =>
    ['compacted-serf-0.10.2', 'killed-serf-0.10.2', 'left-serf-0.10.1', 'running-serf-0.9.4'].map(
      (name) => bytesOfFile(`snapshot/${name}.snap`),
    ),
  run(input) {
    for (const rejoinAfterLeave of [false, true]) {
      const options = { text, rejoinAfterLeave, nodesMax: 64 };
      const state = replaySnapshot(input, options);
      assertThat(state.wholeBytes + state.tornBytes === input.length, 'bytes went missing');
      assertThat(state.nodes.size <= options.nodesMax, 'too many nodes');
      const inPieces = new SnapshotReplay(options);
      const step = 1 + (input.length % 97);
      for (let at = 0; at < input.length; at += step) inPieces.push(input.subarray(at, at + step));
      inPieces.end();
      assertThat(isDeepStrictEqual(inPieces.state, state), 'in pieces it says something else');
      const lines = [...state.nodes].map(([name, address]) =>
        formatLine({ kind: 'alive', name, address }),
      );
      const again = replaySnapshot(text.encode(lines.join('')), options);
      assertThat(
        isDeepStrictEqual(again.nodes, state.nodes),
        'written anew it says something else',
      );
    }
  },
};
