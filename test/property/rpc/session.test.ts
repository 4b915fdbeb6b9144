/** Whatever bytes come, in whatever pieces: the RPC server answers the same, and survives. */
// @module-tag long

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { rpcLimits } from '../../../src/ports/rpc/limits.ts';
import { encodeValues, valueOf } from '../../../src/ports/rpc/messages.ts';
import { commands, requestHeader, responseHeader } from '../../../src/ports/rpc/protocol.ts';
import type { CommandName } from '../../../src/ports/rpc/protocol.ts';
import type { ValueShape } from '../../../src/wire/shape.ts';
import { ValueReader } from '../../../src/ports/rpc/value-reader.ts';
import { Conversation } from '../../support/wire/rpc-conversation.ts';
import { ScriptedBackend, namedMember } from '../../support/fakes/scripted-backend.ts';
import { fromHex, loadVectors, outcome, toHex } from '../../support/wire/vectors.ts';
import { bytesFrom, readAgent, readClient } from '../../support/wire/rpc-transcript.ts';
import type { Mishap, Transcript } from '../../support/wire/rpc-transcript.ts';
import { cases } from '../../support/runner/cases.ts';

/** What recorded clients said, for the well-formed part of what comes. */
const recorded = [
  ...loadVectors<Transcript>('ipc-transcripts'),
  ...loadVectors<Mishap>('ipc-errors'),
].map(({ chunks }) => bytesFrom('client', chunks));

/** A command of the table, with a body of zeroes or none. */
const request = fc
  .record({
    command: fc.constantFrom(...(Object.keys(commands) as CommandName[])),
    seq: fc.nat(),
  })
  .map(({ command, seq }) => {
    const shape = commands[command].request as ValueShape<unknown> | undefined;
    const header = valueOf(requestHeader, { Command: command, Seq: seq });
    return shape === undefined
      ? encodeValues(header)
      : encodeValues(header, valueOf(shape, shape.zero()));
  });

const handshake = encodeValues(
  valueOf(requestHeader, { Command: 'handshake', Seq: 0 }),
  valueOf(commands.handshake.request, { Version: 1 }),
);

const welcome = encodeValues(valueOf(responseHeader, { Seq: 0, Error: '' }));

const junk = fc.uint8Array({ maxLength: 200 });
const nested = fc.nat({ max: 5_000 }).map((depth) => new Uint8Array(depth).fill(0x91));
const announced = fc.constantFrom('ddffffffff', 'dfffffffff', 'dbffffffff', 'c6ffffffff');
const hostile = fc.oneof(
  junk,
  nested,
  announced.map((hex) => Uint8Array.from(Buffer.from(hex, 'hex'))),
  fc.constantFrom(...recorded),
  request,
);

/** Bytes, cut at given places. */
function cutAt(bytes: Uint8Array, places: readonly number[]): readonly Uint8Array[] {
  const cuts = [0, ...places.map((place) => place % (bytes.length + 1)), bytes.length];
  const ends = cuts.toSorted((one, other) => one - other);
  return ends.slice(1).map((end, index) => bytes.subarray(ends[index], end));
}

interface Said {
  readonly said: string;
  readonly isClosed: boolean;
  readonly asked: readonly unknown[];
}

async function saidTo(pieces: readonly Uint8Array[], authKey: string): Promise<Said> {
  const backend = new ScriptedBackend();
  backend.memberList = [namedMember('a'), namedMember('b', 'failed', { role: 'web' })];
  const conversation = new Conversation(backend, { authKey });
  for (const piece of pieces) await conversation.feed(piece);
  conversation.session.close();
  return { said: toHex(conversation.said), isClosed: conversation.isClosed, asked: backend.asked };
}

describe('the RPC server', () => {
  it('answers the same however a client’s bytes are split', async () => {
    await fc.assert(
      fc.property(
        fc.array(request, { maxLength: 8 }),
        fc.array(fc.nat(), { maxLength: 20 }),
        fc.constantFrom('', 'sekret'),
        async (requests, places, authKey) => {
          const bytes = Buffer.concat([handshake, ...requests]);
          const whole = await saidTo([bytes], authKey);
          expect(await saidTo(cutAt(bytes, places), authKey)).toEqual(whole);
          // Each request has its answer, until there were too many wrong keys.
          const { asked } = readClient(bytes);
          const keys = asked.filter(({ command }) => authKey !== '' && command === 'auth');
          const last = keys[rpcLimits.wrongKeysMax - 1];
          const heard = last === undefined ? asked : asked.slice(0, asked.indexOf(last) + 1);
          const { sent } = readAgent(fromHex(whole.said), asked);
          const answers = sent.filter(({ isRecord }) => !isRecord);
          expect(answers.map(({ seq }) => seq)).toEqual(heard.map(({ seq }) => seq));
          expect(whole.isClosed).toBe(last !== undefined);
        },
      ),
      { numRuns: cases(300) },
    );
  });

  it('never throws on junk, deep nesting or huge announced sizes', async () => {
    await fc.assert(
      fc.property(fc.array(hostile, { maxLength: 6 }), fc.boolean(), async (pieces, isShaken) => {
        const { said } = await saidTo(isShaken ? [handshake, ...pieces] : pieces, '');
        // What comes later takes nothing back.
        expect(said.startsWith(isShaken ? toHex(welcome) : '')).toBe(true);
      }),
      { numRuns: cases(1_000) },
    );
  });
});

describe('the reader of RPC messages', () => {
  it('buffers at most twice its limit and one chunk, for any input', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(hostile, fc.constant(new Uint8Array(65_536).fill(0xc0)))),
        (pieces) => {
          const reader = new ValueReader();
          const valueBytesMax = 4_096;
          const take = (piece: Uint8Array): number => {
            reader.push(piece);
            while (reader.next(valueBytesMax) !== undefined);
            return reader.capacity;
          };
          for (const piece of pieces) {
            const held = outcome(() => take(piece));
            // What is no value ends the connection.
            if (held === 'refused') return;
            expect(held).toBeLessThanOrEqual(2 * (valueBytesMax + 65_536));
          }
        },
      ),
    );
    expect(rpcLimits.strangerBytesMax).toBeLessThan(rpcLimits.requestBytesMax);
  });
});
