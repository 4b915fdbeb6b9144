/** A query reports each ack and response once, and ends as soon as all expected members have answered. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { nodeNameLengthMax } from '../../../src/core/bounds.ts';
import type { Command } from '../../../src/core/input.ts';
import type { QueryFilter } from '../../../src/model/messages/serf-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { cases } from '../../support/runner/cases.ts';
import { aliveWith, tagsOf } from '../../support/engine/messages.ts';
import { Harness } from '../../support/engine/harness.ts';

type Asking = Extract<Command, { kind: 'query' }>;

function ask(harness: Harness, changes: Partial<Asking> = {}) {
  const request = { name: 'load', payload: new Uint8Array(0), filters: [], relayFactor: 0 };
  return harness.command({
    kind: 'query',
    ...request,
    requestAck: false,
    timeoutMs: 500,
    ...changes,
  });
}

/** Each list of filters, with the live members that it selects. */
const selections = fc.constantFrom<readonly [readonly QueryFilter[], readonly string[]]>(
  [[], ['a', 'b', 'c']],
  [[{ kind: 'nodes', names: ['b', 'x'] }], ['b']],
  [[{ kind: 'tag', tag: 'role', expression: 'web' }], ['a', 'c']],
);

const reply = fc.record({
  from: fc.constantFrom('a', 'b', 'c'),
  isAck: fc.boolean(),
  flaw: fc.constantFrom(...Array<'none'>(6).fill('none'), 'id', 'time', 'name'),
});

const queries = fc.record({
  selection: selections,
  kind: fc.constantFrom('plain', 'with acks', 'ping'),
  timeoutMs: fc.constantFrom(500, undefined),
  isEnded: fc.boolean(),
  replies: fc.array(reply, { maxLength: 16, size: 'max' }),
});

it('a query ends when all have answered, on request or at its timeout, and tells who has answered', async () => {
  const property = fc.property(queries, ({ selection, kind, timeoutMs, isEnded, replies }) => {
    const [filters, expected] = selection;
    const harness = Harness.withPeers({ tags: tagsOf('web') }).meet('b', 'c', 'x');
    harness.hear('w', aliveWith('c', { incarnation: 2, role: 'web' }));
    harness.make('x', 'failed');
    const [name, requestAck] = [kind === 'ping' ? '_serf_ping' : 'load', kind !== 'plain'];
    const call = ask(harness, { name, filters, requestAck, timeoutMs });
    const [askedAt, lastsMs] = [harness.now, timeoutMs ?? 3_200];
    harness.advance(200);
    const sent = harness.sends('query')[0];
    const encoded = filters.length > 0 ? filters.map((each) => codec.encodeFilter(each)) : null;
    expect(sent).toMatchObject({ filters: encoded, flags: Number(requestAck), sourceNode: 'a' });
    expect(sent?.timeoutNs).toBe(lastsMs * 1e6);
    expect(harness.outputsOf('query')).toHaveLength(
      Number(kind !== 'ping' && expected.includes('a')),
    );

    const [acks, responses, progress]: [string[], string[], unknown[]] = [[], [], []];
    const counts = { queryDuplicateAcks: 0, queryDuplicateResponses: 0 };
    const drops: Record<string, number> = {};
    let isAnswered = false;
    for (const { from, isAck, flaw } of replies) {
      const payload = isAck ? undefined : codec.encodeText(from);
      harness.hear('w', {
        kind: 'query-response',
        time: flaw === 'time' ? 2n ** 60n : Number(sent?.time),
        id: Number(sent?.id) + Number(flaw === 'id'),
        from: flaw === 'name' ? from.repeat(nodeNameLengthMax + 1) : from,
        flags: Number(isAck),
        payload: payload ?? null,
      });
      const answered = isAck ? acks : responses;
      if (isAnswered || flaw !== 'none') {
        const reason = flaw === 'name' && !isAnswered ? 'bad-name' : 'late';
        drops[reason] = (drops[reason] ?? 0) + 1;
      } else if (answered.includes(from))
        counts[isAck ? 'queryDuplicateAcks' : 'queryDuplicateResponses'] += 1;
      else {
        answered.push(from);
        progress.push({ from, payload });
      }
      isAnswered = expected.every(
        (each) =>
          (kind === 'ping' || responses.includes(each)) && (!requestAck || acks.includes(each)),
      );
      expect(call.result !== undefined).toBe(isAnswered);
    }
    if (isEnded) harness.command({ kind: 'end-query', command: call.id });
    harness.advance(lastsMs);

    const end = isAnswered ? 'answered' : isEnded ? 'ended' : 'timeout';
    const duplicates = counts.queryDuplicateAcks + counts.queryDuplicateResponses;
    const summary = { expected, acks, responses, duplicates, end };
    expect(call.result).toEqual({ ok: true, value: { kind: 'query', summary } });
    expect(call.at).toBe(askedAt + (end === 'timeout' ? lastsMs : 200));
    expect(harness.outputsOf('query-progress')).toMatchObject(progress);
    expect(harness.drops).toEqual(drops);
    const totals = { queryAcks: acks.length, queryResponses: responses.length, ...counts };
    expect(harness.engine.stats().measures).toMatchObject(totals);
  });
  await fc.assert(property, { numRuns: cases(1_500) });
});
