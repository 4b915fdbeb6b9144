/** Folkmoot decodes and encodes the recorded RPC traffic between Go's clients and agents. */

import { describe, expect, it } from 'vitest';

import { loadVectors, toHex } from '../../../support/wire/vectors.ts';
import {
  bytesFrom,
  readAgent,
  readClient,
  valuesOf,
} from '../../../support/wire/rpc-transcript.ts';
import type { Mishap, Transcript } from '../../../support/wire/rpc-transcript.ts';

const transcripts = loadVectors<Transcript>('ipc-transcripts');
const mishaps = loadVectors<Mishap>('ipc-errors');

describe('a recorded RPC conversation', () => {
  it.each(transcripts)('$command $note, $client with $agent, is read as Go reads it', (record) => {
    const client = readClient(bytesFrom('client', record.chunks));
    expect(client.parts.map(({ value }) => value)).toEqual(record.clientDecoded);
    const agent = readAgent(bytesFrom('agent', record.chunks), client.asked);
    expect(agent.parts.map(({ value }) => value)).toEqual(record.agentDecoded);
  });

  it('is written by Folkmoot as Go writes it, byte for byte, but for durations that newer Go clients sign', () => {
    let same = 0;
    const others: string[] = [];
    for (const { chunks, client, command } of transcripts) {
      const asked = bytesFrom('client', chunks);
      const answered = bytesFrom('agent', chunks);
      const read = readClient(asked);
      const written = [...read.parts, ...readAgent(answered, read.asked).parts];
      const recorded = [...valuesOf(asked), ...valuesOf(answered)].map(toHex);
      expect(written).toHaveLength(recorded.length);
      for (const [index, part] of written.entries()) {
        if (part.written === recorded[index]) same += 1;
        else others.push(`${command}, ${client}`);
      }
    }
    // A timeout of 128 ns and more is `ce…` from the old codec and `d2…` from the new one.
    expect(others).toEqual(
      Array.from({ length: 6 }, () => 'query, serf client 0.10.2 (go-msgpack 2.1.5)'),
    );
    expect(same).toBe(2385);
  });

  it('is tested for all 198 records and 87 faults', () => {
    expect(transcripts).toHaveLength(198);
    expect(mishaps).toHaveLength(87);
  });
});
