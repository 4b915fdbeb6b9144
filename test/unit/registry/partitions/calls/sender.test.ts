/** Which requests a write or a read sends to the holders, and when it succeeds. */

import { describe, expect, it } from 'vitest';

import type { ServiceInstance } from '../../../../../src/registry/api.ts';
import type { AskContext, QuorumOptions } from '../../../../../src/registry/index.ts';
import { openRequestsMax } from '../../../../../src/registry/partitions/calls/quorum-call.ts';
import { quorumCallsMax, Sender } from '../../../../../src/registry/partitions/calls/sender.ts';
import {
  encodeReceipt,
  parseTicket,
} from '../../../../../src/registry/partitions/calls/tickets.ts';
import type { Receipt } from '../../../../../src/registry/partitions/calls/tickets.ts';
import { Time } from '../../../../support/partitions/partitions-fixture.ts';

type Fields = Partial<Receipt> | void;
type Script = (time: Time, context: AskContext) => Fields | Promise<Fields>;

const ok: Script = () => {};
const refuse: Script = () => Promise.reject(new Error('ENOSPC'));
const silent: Script = () => new Promise(() => {});
const after =
  (ms: number): Script =>
  (time) =>
    time.pause(ms);
const demand = (quorum: number) => () => ({ quorum });
const inGroup =
  (epoch: number, era = 0, cluster = 'x'): Script =>
  () => ({ group: { cluster, era, epoch } });
/** The last script repeats. */
const inTurn =
  (...scripts: Script[]): Script =>
  (...given) =>
    (scripts[1] ? scripts.shift()! : scripts[0]!)(...given);

/** `calls` has lines such as `write a`. `listed` says who the holders are at a time. `A` is a second instance on `a`. */
function senderOf(scripts: Record<string, Script>, listed?: (ms: number) => string) {
  const time = new Time();
  const calls: string[] = [];
  const signals: AbortSignal[] = [];
  const holdersOf = () =>
    Array.from(listed?.(time.now()) ?? Object.keys(scripts), (key) => ({
      key,
      node: key.toLowerCase(),
      member: `disk@${key.toLowerCase()}`,
      process: key,
      holder: { id: key } as ServiceInstance,
    }));
  const sender = new Sender({ service: 'log', clock: time, copies: () => 3, holdersOf });
  const ask = async (holder: ServiceInstance, context: AskContext) => {
    const { kind, id } = parseTicket(context.ticket);
    calls.push(`${kind} ${holder.id}`);
    signals.push(context.signal);
    const fields = await scripts[holder.id]?.(time, context);
    const receipt = encodeReceipt({ id, quorum: kind === 'catch-up' ? 1 : 2, ...fields });
    return { receipt, value: holder.id };
  };
  const send = (kind: 'write' | 'read', options?: QuorumOptions) =>
    Promise.try(() => sender.send(kind, 0, ask, options)).then(
      (values) => `${values.sort().join('')} at ${time.now()}`,
      ({ message }: Error) => `${message} at ${time.now()}`,
    );
  const countOf = (call: string) => calls.filter((made) => made === call).length;
  return { time, calls, signals, sender, send, countOf };
}

async function play(
  kind: 'write' | 'read',
  scripts: Record<string, Script>,
  { listed, ...options }: QuorumOptions & { listed?: (ms: number) => string } = {},
) {
  const { time, calls, signals, send } = senderOf(scripts, listed);
  const ended = send(kind, options);
  await time.run(70_000);
  expect(time.timerCount).toBe(0);
  return { result: await ended, calls: calls.join(', '), isAborted: signals[0]?.aborted };
}

describe('a write', () => {
  it.each([
    ['refuses', refuse, ', catch-up a, catch-up b', false],
    ['never answers', silent, ', catch-up a, catch-up b', true],
    ['is slow', after(3_000), '', false],
  ])('does not wait for a third holder that %s', async (_, c, later, isAborted) => {
    const calls = `write a, write b, write c${later}`;
    const played = await play('write', { a: ok, b: ok, c });
    expect(played).toEqual({ result: 'ab at 0', calls, isAborted });
  });

  it('is not repeated on a holder that has stored it, and its timeout says what each holder did', async () => {
    const { result, calls } = await play('write', { a: ok, b: refuse, c: silent });
    expect(result).toBe(
      'A write of partition 0 of log has found no quorum in 30000 ms: a has answered, and needs a quorum of 2; b has failed (ENOSPC); c has not answered. at 30000',
    );
    expect(calls.match(/\S+ a/g)).toEqual(['write a', 'catch-up a']);
  });

  it('is sent to a single holder only with holdersMin 1', async () => {
    const result = expect.stringContaining('holdersMin is 2, but it is held by 1');
    expect(await play('write', { a: demand(1) })).toMatchObject({ result, calls: '' });
    expect((await play('write', { a: demand(1) }, { holdersMin: 1 })).result).toBe('a at 0');
  });

  it('waits for more holders with holdersMin, but never for fewer than a quorum', async () => {
    const scripts = { a: ok, b: after(20), c: after(40) };
    expect((await play('write', scripts, { holdersMin: 1 })).result).toBe('ab at 20');
    expect((await play('write', scripts, { holdersMin: 3 })).result).toBe('abc at 40');
  });

  it.each([
    ['epoch', inGroup(1), inGroup(3)],
    ['era', inGroup(3, 0), inGroup(1, 1)],
  ])('does not count an answer from an earlier %s, and asks again', async (_, before, now) => {
    const played = await play('write', { a: inTurn(before, now), b: now, c: refuse });
    expect(played.result).toBe('ab at 100');
  });

  it('compares no epochs of two clusters that merge', async () => {
    expect((await play('write', { a: inGroup(1), b: inGroup(3, 0, 'y') })).result).toBe('ab at 0');
  });

  it('counts a holder only for those who know that it was asked', async () => {
    const scripts = { a: inTurn(ok, refuse), b: refuse, d: ok };
    const { result } = await play('write', scripts, {
      listed: (ms) => (ms < 1_000 ? 'ab' : 'abd'),
    });
    expect(result).toContain('no quorum');
  });

  it('asks both instances of one node, and counts them once', async () => {
    const { result, calls } = await play('write', { a: ok, A: ok, b: after(50) });
    expect([result, calls]).toEqual(['Aab at 50', 'write a, write A, write b']);
  });

  it('does not count the receipt of another request', async () => {
    const { result } = await play('write', { a: ok, b: () => ({ id: 'other' }) });
    expect(result).toContain('Return the receipt');
  });

  it('repeats a request that hangs, at growing intervals', async () => {
    expect((await play('write', { a: ok, b: inTurn(silent, ok) })).result).toBe('ab at 5200');
    expect((await play('write', { a: ok, b: silent })).calls.match(/write b/g)).toHaveLength(3);
  });

  it('is repeated at growing intervals while a move hangs, and notices its end', async () => {
    const movingUntil =
      (ms: number): Script =>
      (time) => ({ quorum: time.now() < ms ? 3 : 2 });
    const during = (ms: number) =>
      play('write', { a: movingUntil(ms), b: movingUntil(ms), c: silent });
    expect((await during(Infinity)).calls.match(/write a/g)).toHaveLength(17);
    expect((await during(1_000)).result).toBe('ab at 1200');
    expect((await during(10_000)).result).toBe('ab at 11700');
  });

  it('adds at most one request to the queue of an overloaded holder', async () => {
    const { time, send, countOf } = senderOf({ a: ok, b: after(9_000) });
    const writes = Array.from({ length: 50 }, () => send('write'));
    await time.run(10_000);
    expect(new Set(await Promise.all(writes))).toEqual(new Set(['ab at 9000']));
    expect(countOf('write b')).toBe(51);
  });

  it('lets the next call repeat when a repeat has its answer, or its call has ended', async () => {
    const { time, send } = senderOf({ a: ok, b: inTurn(silent, silent, silent, silent, ok) });
    const writes = [send('write', { timeoutMs: 6_000 }), send('write'), send('write')];
    await time.run(10_000);
    expect(await Promise.all(writes)).toEqual([
      expect.stringContaining('no quorum'),
      'ab at 6200',
      'ab at 6200',
    ]);
  });
});

describe('a read', () => {
  const alone: Script = () => ({ quorum: 1, group: { cluster: 'x', era: 0, epoch: 1 } });

  it.each([
    ['leaves out a holder that demands too much', { a: demand(4), b: ok, c: ok }, 'bc at 0'],
    ['asks again after a move', { a: inTurn(demand(3), ok), b: ok, c: refuse }, 'ab at 100'],
    ['fails below the highest demand', { a: demand(3), b: ok, c: refuse }, 'ENOSPC'],
    ['counts answers from different epochs', { a: inGroup(1), b: inGroup(2) }, 'ab at 0'],
    ['trusts the only disk of a group', { a: alone }, 'a at 0'],
    ['does not trust a lone holder without a group', { a: demand(1) }, 'holdersMin is 2'],
    ['fails without a holder', {}, 'it has no holder'],
  ])('%s', async (_, scripts, expected) => {
    const { result, calls } = await play('read', scripts);
    expect(result).toContain(expected);
    expect(calls).not.toContain('catch-up');
  });
});

describe('a call ends at once, and aborts its requests', () => {
  it('if ask aborts it', async () => {
    const b: Script = (_, { abort }) => abort(new Error('too large'));
    const played = await play('write', { a: silent, b, c: silent });
    expect(played).toEqual({
      result: 'too large at 0',
      calls: 'write a, write b',
      isAborted: true,
    });
  });

  it.each(['its signal is aborted', 'the sender is closed'])('if %s', async (cause) => {
    const { time, signals, sender, send } = senderOf({ a: silent, b: silent });
    const controller = new AbortController();
    const ended = send('write', { signal: controller.signal });
    if (cause === 'the sender is closed') sender.close(new Error('over'));
    else controller.abort(new Error('over'));
    expect([await ended, signals[0]?.aborted, time.timerCount]).toEqual(['over at 0', true, 0]);
  });

  it('but not if it has its quorum already', async () => {
    const c: Script = (time, { abort }) => time.pause(10).then(() => abort(new Error('late')));
    const played = await play('write', { a: ok, b: ok, c });
    expect(played).toEqual({
      result: 'ab at 0',
      calls: 'write a, write b, write c',
      isAborted: false,
    });
  });
});

describe('under load', () => {
  const many = <T>(length: number, make: () => T) => Array.from({ length }, make);

  it('a silent holder gets a bounded number of requests, and the missed writes share their catch-ups', async () => {
    const { time, send, countOf } = senderOf({ a: after(300), b: after(300), c: silent });
    for (let round = 0; round < 4; round += 1) {
      const writes = many(500, () => send('write'));
      await time.run(300);
      expect(new Set(await Promise.all(writes))).toEqual(new Set([`ab at ${time.now()}`]));
    }
    await time.run(10_000);
    expect([countOf('write a'), countOf('write c')]).toEqual([2_000, openRequestsMax]);
    expect(countOf('catch-up a')).toBeLessThanOrEqual(4);
  });

  it.each([
    ['refuses', refuse, 100],
    ['is silent', silent, 1_200],
  ])('a holder with many open requests is asked if another one %s', async (_, fault, ms) => {
    const scripts = { a: ok, b: ok, c: silent };
    const { time, send } = senderOf(scripts);
    await Promise.all(many(openRequestsMax, () => send('write')));
    Object.assign(scripts, { b: fault, c: ok });
    const ended = send('write');
    await time.run(2_000);
    expect(await ended).toBe(`ac at ${ms}`);
  });

  it('a call past the limit is refused, until the earlier ones have ended', async () => {
    const { sender, send } = senderOf({});
    const waiting = many(quorumCallsMax, () => send('read'));
    expect(await send('read')).toContain('are waiting already');
    sender.close(new Error('over'));
    await Promise.all(waiting);
    const next = send('read');
    sender.close(new Error('admitted'));
    expect(await next).toBe('admitted at 0');
  });
});

it.each([{ timeoutMs: 0 }, { holdersMin: 0 }, { holdersMin: 17 }, { copies: 1 }, { signal: 1 }])(
  'refuses the options %j',
  async (options) => {
    const { send, calls } = senderOf({ a: ok, b: ok });
    expect(await send('write', options as QuorumOptions)).toContain(Object.keys(options)[0]);
    expect(calls).toEqual([]);
  },
);
