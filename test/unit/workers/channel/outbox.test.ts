import { describe, expect, it } from 'vitest';

import type { Fact } from '../../../../src/model/members/fact.ts';
import type { Member } from '../../../../src/model/members/member.ts';
import { Outbox, notesPerBatchMax } from '../../../../src/workers/channel/outbox.ts';
import {
  factsPerBatchMax,
  messagesPerBatchMax,
  batchesUntakenMax,
} from '../../../../src/workers/channel/port-protocol.ts';
import type { EngineMessage, Batch } from '../../../../src/workers/channel/port-protocol.ts';
import { Receipts } from '../../../../src/workers/channel/receipts.ts';

/** An outbox with its flushes in hand. */
class Bench {
  readonly batches: Batch[] = [];
  checkpoints = 0;
  members = 0;
  #flush: (() => void) | undefined;
  #facts = 0;
  readonly receipts = new Receipts();
  readonly outbox = new Outbox({
    receipts: this.receipts,
    post: (batch) => this.batches.push(batch),
    checkpoint: () => {
      this.checkpoints += 1;
      return { members: [] as Member[], memberTime: this.#facts, eventTime: 1, queryTime: 1 };
    },
    memberCount: () => this.members,
    clocks: () => ({ memberTime: this.#facts, eventTime: 1, queryTime: 1 }),
    catalogue: () => undefined,
    schedule: (flush) => {
      if (this.#flush !== undefined) throw new Error('a flush is already asked for');
      this.#flush = flush;
    },
  });

  /** Says `count` facts, numbered on. */
  say(count: number): void {
    for (let said = 0; said < count; said += 1) {
      this.#facts += 1;
      this.outbox.fact(factNumber(this.#facts));
    }
  }

  /** One tick of the loop, in which the main side takes this batch, and notifies the engine if it waits for that. */
  taken(batch: number): void {
    this.tick();
    if (this.receipts.take(batch)) this.outbox.flush();
  }

  /** One tick of the event loop. */
  tick(): void {
    const flush = this.#flush;
    this.#flush = undefined;
    flush?.();
  }

  get told(): readonly number[] {
    return this.batches.flatMap(({ facts }) => facts.map(({ at }) => at));
  }
}

function factNumber(at: number): Fact {
  return { kind: 'node-forgotten', name: 'a', at, cause: { kind: 'consequence' } };
}

const progress = (from: string): EngineMessage => ({
  kind: 'query-progress',
  id: 1,
  from,
  payload: undefined,
});

const upTo = (last: number): readonly number[] => Array.from({ length: last }, (_, i) => i + 1);

describe('the outbox of an engine', () => {
  it('posts what happened in one tick as one batch, facts before answers', () => {
    const bench = new Bench();
    bench.outbox.answered(7, { ok: true, value: { kind: 'set-tags' } });
    bench.say(3);
    expect(bench.batches).toHaveLength(0);
    bench.tick();
    bench.tick();
    expect(bench.batches).toHaveLength(1);
    expect(bench.batches[0]).toMatchObject({ number: 1, checkpoint: undefined });
    expect(bench.told).toEqual([1, 2, 3]);
    expect(bench.batches[0]?.answers.map(({ id }) => id)).toEqual([7]);
  });

  it('does not wait for the loop when a batch is full', () => {
    const bench = new Bench();
    bench.say(factsPerBatchMax + 1);
    expect(bench.told).toEqual(upTo(factsPerBatchMax));
    bench.tick();
    expect(bench.told).toEqual(upTo(factsPerBatchMax + 1));
  });

  it('fills batches while some are unacknowledged, and loses nothing within its limit', () => {
    const bench = new Bench();
    // Two batches go out with one fact each; one full batch waits beyond the credit.
    const facts = 2 + (batchesUntakenMax - 1) * factsPerBatchMax;
    for (let said = 0; said < facts; said += 1) {
      bench.say(1);
      bench.tick();
    }
    expect(bench.batches).toHaveLength(batchesUntakenMax);
    for (let number = 1; number <= bench.batches.length; number += 1) bench.taken(number);
    expect(bench.told).toEqual(upTo(facts));
    expect(bench.checkpoints).toBe(0);
  });

  it('drops the facts beyond one batch over its limit, and replaces them with one checkpoint', () => {
    const bench = new Bench();
    const kept = (batchesUntakenMax + 1) * factsPerBatchMax;
    bench.say(kept);
    expect(bench.outbox.hasGap).toBe(false);
    bench.say(100_000);
    bench.tick();
    expect(bench.outbox.hasGap).toBe(true);
    expect(bench.batches).toHaveLength(batchesUntakenMax);
    expect(bench.checkpoints).toBe(0);

    // The main side wakes and works off what lies in the port.
    for (let number = 1; number <= batchesUntakenMax; number += 1) bench.taken(number);
    expect(bench.checkpoints).toBe(1);
    expect(bench.batches).toHaveLength(batchesUntakenMax + 1);
    expect(bench.batches.at(-1)).toMatchObject({
      facts: [],
      checkpoint: { memberTime: kept + 100_000 },
    });

    bench.taken(batchesUntakenMax + 1);
    bench.say(1);
    bench.tick();
    expect(bench.batches.at(-1)?.facts.map(({ at }) => at)).toEqual([kept + 100_001]);
    expect(bench.batches.at(-1)?.checkpoint).toBeUndefined();
  });

  it('keeps four facts for each member of a large cluster, so that a mass event needs no checkpoint', () => {
    const bench = new Bench();
    bench.members = 10_240;
    bench.say(40_960);
    expect(bench.told).toEqual(upTo(40_960));
    bench.say(factsPerBatchMax);
    expect(bench.outbox.hasGap).toBe(false);
    bench.say(1);
    expect(bench.outbox.hasGap).toBe(true);
  });

  it('keeps no more messages in a large cluster than in a small one', () => {
    const bench = new Bench();
    bench.members = 10_240;
    for (let said = 0; said < 10_000; said += 1) bench.outbox.message(progress('a'));
    bench.tick();
    expect(bench.batches).toHaveLength(batchesUntakenMax);
  });

  it('uses acknowledgements that arrive in the middle of a tick', () => {
    const bench = new Bench();
    const kept = (batchesUntakenMax + 1) * factsPerBatchMax;
    bench.say(kept);
    bench.receipts.take(1);
    bench.say(factsPerBatchMax);
    bench.taken(2);
    expect(bench.told).toEqual(upTo(kept + factsPerBatchMax));
  });

  it('holds an answer back until the checkpoint that covers its facts', () => {
    const bench = new Bench();
    bench.say((batchesUntakenMax + 1) * factsPerBatchMax + 1);
    bench.outbox.answered(1, { ok: true, value: { kind: 'set-tags' } });
    bench.tick();
    expect(bench.batches.flatMap(({ answers }) => answers)).toEqual([]);
    bench.taken(batchesUntakenMax);
    const last = bench.batches.at(-1);
    expect(last?.checkpoint).toBeDefined();
    expect(last?.answers.map(({ id }) => id)).toEqual([1]);
  });

  it('can begin with a checkpoint', () => {
    const bench = new Bench();
    bench.outbox.sendCheckpoint();
    bench.say(1);
    bench.tick();
    expect(bench.batches.map(({ checkpoint }) => checkpoint !== undefined)).toEqual([true, false]);
    expect(bench.told).toEqual([1]);
  });

  it('keeps a bounded number of notes and says how many it left out', () => {
    const bench = new Bench();
    for (let at = 0; at < notesPerBatchMax + 10; at += 1) {
      bench.outbox.note({ level: 'info', text: `note ${at}`, fields: {} });
    }
    bench.tick();
    const notes = bench.batches[0]?.notes ?? [];
    expect(notes).toHaveLength(notesPerBatchMax + 1);
    expect(notes.at(-1)).toMatchObject({ level: 'warn', fields: { count: 10 } });
    const next = { level: 'info', text: 'next', fields: {} } as const;
    bench.outbox.note(next);
    bench.tick();
    expect(bench.batches[1]?.notes).toEqual([next]);
  });

  it('remembers after which fact a message came', () => {
    const bench = new Bench();
    bench.say(2);
    bench.outbox.message(progress('x'));
    bench.say(1);
    bench.outbox.message(progress('y'));
    bench.tick();
    expect(bench.batches[0]?.messages).toEqual([
      { facts: 2, message: progress('x') },
      { facts: 3, message: progress('y') },
    ]);
  });

  it('keeps a bounded number of messages for a blocked main thread, and says how many it left out', () => {
    const bench = new Bench();
    const kept = (batchesUntakenMax + 1) * messagesPerBatchMax;
    for (let at = 0; at < kept + 5; at += 1) bench.outbox.message(progress(String(at)));
    for (let number = 1; number <= batchesUntakenMax + 1; number += 1) bench.taken(number);
    const messages = bench.batches.flatMap((batch) => batch.messages);
    expect(messages.map(({ message }) => message)).toEqual(
      Array.from({ length: kept }, (_, at) => progress(String(at))),
    );
    expect(bench.batches.at(-1)?.notes).toMatchObject([{ level: 'warn', fields: { count: 5 } }]);
  });

  it('reports dropped user events once, after the events that it has kept', () => {
    const bench = new Bench();
    const kept = (batchesUntakenMax + 1) * messagesPerBatchMax;
    const event = { time: 1, name: 'a', payload: new Uint8Array(), coalesce: false, at: 0 };
    for (let at = 0; at < kept + 5; at += 1) bench.outbox.message({ kind: 'user-event', event });
    for (let number = 1; number <= batchesUntakenMax + 1; number += 1) bench.taken(number);
    bench.outbox.message(progress('later'));
    bench.tick();
    const messages = bench.batches.flatMap((batch) => batch.messages).slice(kept);
    expect(messages.map(({ message }) => message)).toEqual([
      { kind: 'events-missed', reason: 'blocked' },
      progress('later'),
    ]);
  });

  it('sends messages after the checkpoint that replaces the facts before them', () => {
    const bench = new Bench();
    bench.say((batchesUntakenMax + 1) * factsPerBatchMax);
    bench.outbox.message(progress('x'));
    bench.say(1);
    bench.taken(batchesUntakenMax);
    const last = bench.batches.at(-1);
    expect(last?.checkpoint).toBeDefined();
    expect(last?.messages).toEqual([{ facts: 0, message: progress('x') }]);
  });

  it('reports a lost name once', () => {
    const bench = new Bench();
    bench.outbox.nameLost({ matching: 1, responses: 3 });
    bench.tick();
    bench.say(1);
    bench.tick();
    expect(bench.batches.map(({ nameLost }) => nameLost)).toEqual([
      { matching: 1, responses: 3 },
      undefined,
    ]);
  });

  it('ignores a batch that is acknowledged twice, or was never sent', () => {
    const bench = new Bench();
    bench.say((batchesUntakenMax + 1) * factsPerBatchMax);
    bench.taken(1);
    bench.taken(1);
    bench.taken(1_000_000);
    bench.say(factsPerBatchMax * batchesUntakenMax);
    expect(bench.told).toEqual(upTo((2 * batchesUntakenMax + 1) * factsPerBatchMax));
    expect(bench.batches).toHaveLength(2 * batchesUntakenMax + 1);
  });

  it('needs no wake-up for batches that it does not wait for', () => {
    const bench = new Bench();
    const told = [1, 2, 3].map((batch) => {
      bench.say(1);
      bench.tick();
      return bench.receipts.take(batch);
    });
    expect(told).toEqual([false, false, false]);
    expect(bench.told).toEqual(upTo(3));
  });

  it('sees an acknowledgement that arrives just when it begins to wait', () => {
    const bench = new Bench();
    bench.say(batchesUntakenMax * factsPerBatchMax);
    const { receipts } = bench;
    const wait = receipts.await.bind(receipts);
    receipts.await = () => {
      receipts.take(batchesUntakenMax);
      wait();
    };
    bench.say(1);
    bench.tick();
    expect(bench.told).toEqual(upTo(batchesUntakenMax * factsPerBatchMax + 1));
  });
});
