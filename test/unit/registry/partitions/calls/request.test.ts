/** Which requests a write or a read sends to the holders, and when it succeeds. */

import { describe, expect, it } from 'vitest';

import type { ServiceInstance } from '../../../../../src/registry/api.ts';
import type { Receipt, Ticket } from '../../../../../src/registry/partitions/calls/answers.ts';
import { request } from '../../../../../src/registry/partitions/calls/request.ts';
import { Time } from '../../../../support/partitions/partitions-fixture.ts';

type Script = (time: Time) => Partial<Receipt> | void | Promise<Partial<Receipt> | void>;

const ok: Script = () => {};
const refuse: Script = () => Promise.reject(new Error('ENOSPC'));
const silent: Script = () => new Promise(() => {});
/** The last script repeats. */
const inTurn =
  (...scripts: Script[]): Script =>
  (time) =>
    (scripts[1] ? scripts.shift()! : scripts[0]!)(time);

/** `calls` has lines such as `write a`. `listed` says who the holders are at a time. */
async function play(
  kind: Ticket['kind'],
  scripts: Record<string, Script>,
  listed?: (ms: number) => string,
) {
  const [time, calls, signals] = [new Time(), [] as string[], new Set<AbortSignal>()];
  const holders = () =>
    Array.from(
      listed?.(time.now()) ?? Object.keys(scripts),
      (node) => ({ node, epoch: 1 }) as ServiceInstance,
    );
  const ended = request({
    kind,
    service: 'log',
    shared: { open: new Map(), due: new Set() },
    partition: 0,
    clock: time,
    min: kind === 'write' ? 2 : 1,
    holders,
    async ask({ node }, { ticket, signal }) {
      calls.push(
        `${(JSON.parse(String(Buffer.from(ticket, 'base64url'))) as Ticket).kind} ${node}`,
      );
      signals.add(signal);
      const quorum = calls.at(-1)?.startsWith('catch-up') ? 1 : 2;
      const { id, to } = JSON.parse(String(Buffer.from(ticket, 'base64url'))) as Ticket;
      const fields = { id, to, quorum, epoch: 0, ...(await scripts[node]?.(time)) };
      return { receipt: Buffer.from(JSON.stringify(fields)).toString('base64url'), value: node };
    },
  }).then(
    (values) => `${values.sort().join('')} at ${time.now()}`,
    ({ message }: Error) => message,
  );
  await time.run(70_000);
  expect(time.timerCount).toBe(0);
  return { result: await ended, calls: calls.join(', '), isAborted: [...signals][0]?.aborted };
}

describe('a write', () => {
  it.each([
    ['refuses', refuse, ', catch-up a, catch-up b', false],
    ['never answers', silent, ', catch-up a, catch-up b', true],
    ['is slow', (time: Time) => time.pause(3_000), '', false],
  ])('does not wait for a third holder that %s', async (_, c, later, isAborted) => {
    const calls = `write a, write b, write c${later}`;
    expect(await play('write', { a: ok, b: ok, c })).toEqual({
      result: 'ab at 0',
      calls,
      isAborted,
    });
  });

  it('is not repeated on a holder that has stored it', async () => {
    const { result, calls } = await play('write', { a: ok, b: refuse, c: refuse });
    expect(result).toBe('The write of partition 0 has found no quorum: ENOSPC');
    expect(calls.match(/\S+ a/g)).toEqual(['write a', 'catch-up a']);
  });

  it('is not sent to a single holder', async () => {
    const result = 'The write of partition 0 has found no quorum: it has 1 holders';
    expect(await play('write', { a: ok })).toMatchObject({ result, calls: '' });
  });

  it('does not count an answer from an earlier epoch, and asks again', async () => {
    const [before, after] = [() => ({ epoch: 1 }), () => ({ epoch: 3 })];
    const played = await play('write', { a: inTurn(before, after), b: after, c: refuse });
    expect(played.result).toBe('ab at 100');
  });

  it('compares no epochs of two clusters that merge', async () => {
    const [a, b] = [() => ({ epoch: 1, cluster: 'x' }), () => ({ epoch: 3, cluster: 'y' })];
    expect((await play('write', { a, b })).result).toBe('ab at 0');
  });

  it('counts a holder only for those who know that it was asked', async () => {
    const scripts = { a: inTurn(ok, refuse), b: refuse, d: ok };
    const { result } = await play('write', scripts, (ms) => (ms < 1_000 ? 'ab' : 'abd'));
    expect(result).toContain('no quorum');
  });
});

describe('a read', () => {
  const demand = (quorum: number) => () => ({ quorum });

  it.each([
    ['leaves out a holder that demands too much', { a: demand(4), b: ok, c: ok }, 'bc at 0'],
    ['asks again after a move', { a: inTurn(demand(3), ok), b: ok, c: refuse }, 'ab at 100'],
    ['fails below the highest demand', { a: demand(3), b: ok, c: refuse }, 'ENOSPC'],
  ])('%s', async (_, scripts, expected) => {
    const { result, calls } = await play('read', scripts);
    expect(result).toContain(expected);
    expect(calls).not.toContain('catch-up');
  });
});
