/** The fault-injection checker must tell a violation from a loss that the manual allows. */

import { describe, expect, it } from 'vitest';

import { Dice } from '../../support/runner/dice.ts';
import { History } from '../../checker/history.ts';
import { drawScript, formatScript, parseScript, shrinkScript } from '../../checker/script.ts';

/** One instance is offered at port 1, and a reader has it. */
function begin({ isStarved = false } = {}) {
  const history = new History({
    graceMs: 1_000,
    nameOf: (port) => `a${port}`,
    wasStarved: () => isStarved,
  });
  const call = (state: 'serving' | 'maintenance' | 'gone', port = 1) =>
    history.returned(history.call(port, state), undefined);
  const show = (
    now: number,
    ...instances: { port?: number; revision?: number; isStale?: boolean }[]
  ) => {
    const seen = instances.map((one) => ({ port: 1, revision: 1, isStale: false, ...one }));
    history.shown('r', { isFrozen: false, instances: seen }, now);
  };
  call('serving');
  show(0, {});
  return { history, call, show };
}

describe('the checker, when a reader loses an instance,', () => {
  it('reports a violation if the owner still offers the instance', () => {
    const { history, call, show } = begin();
    call('serving');
    show(1);
    expect(history.violations).toEqual(['r lost a1 without a mark; its owner lives']);
  });

  it.each(['gone', 'maintenance'] as const)(
    'allows one late loss after the instance was %s, but no second one',
    (state) => {
      const { history, call, show } = begin();
      call(state);
      call('serving');
      show(1);
      show(2, { revision: 3 });
      expect(history.violations).toEqual([]);
      show(3);
      expect(history.violations).toHaveLength(1);
    },
  );

  it('allows the loss if the registration is refused in the end', () => {
    const { history, show } = begin();
    const call = history.call(2, 'serving');
    show(1, {}, { port: 2, revision: 2 });
    show(2, {});
    history.returned(call, { reason: 'refused', revision: undefined });
    expect([history.violations, history.differences()]).toEqual([[], []]);
  });

  it('allows the loss if the owner has died', () => {
    const { history, show } = begin();
    history.died([1]);
    show(1);
    expect([history.violations, history.differences()]).toEqual([[], []]);
  });

  it('demands that the instance was stale for a TTL first', () => {
    const { history, show } = begin();
    show(100, { isStale: true });
    show(1_100);
    expect([...history.allowed]).toEqual([['it was held as stale for a TTL', 1]]);
    show(2_000, { isStale: true });
    show(2_500);
    expect(history.violations).toEqual(['r lost a1 after a hold of only 500 ms; its owner lives']);
  });

  it('demands that it was kept for a TTL after the repair of an outage, however long that was', () => {
    const { history, show } = begin();
    history.shown(
      'r',
      { isFrozen: true, instances: [{ port: 1, revision: 1, isStale: true }] },
      100,
    );
    history.repairing(5_000);
    show(5_200);
    expect(history.violations).toEqual(['r lost a1 after a hold of only 200 ms; its owner lives']);
  });

  it('allows a shorter stale time at the end of the first TTL after a repair, but not later', () => {
    const { history, show } = begin();
    history.repairing(5_000);
    show(5_800, { isStale: true });
    show(6_000);
    expect(history.violations).toEqual([]);
    show(9_000, { isStale: true });
    show(9_100);
    expect(history.violations).toEqual(['r lost a1 after a hold of only 100 ms; its owner lives']);
  });

  it('demands that it was kept for a TTL after the reader has reconnected, however long that took', () => {
    const { history, show } = begin();
    history.shown(
      'r',
      { isFrozen: true, instances: [{ port: 1, revision: 1, isStale: false }] },
      1,
    );
    history.repairing(100);
    show(3_000, { isStale: true });
    show(3_200);
    expect(history.violations).toEqual(['r lost a1 after a hold of only 200 ms; its owner lives']);
  });

  it('only counts a loss that the manual allows, but reports the same loss after the round has ended', () => {
    const { history, show } = begin();
    history.excuse([1], 'named');
    show(1);
    history.endExcuses();
    show(2, {});
    show(3);
    expect([[...history.allowed], history.violations.length]).toEqual([[['named', 1]], 1]);
  });

  it('allows the loss on a machine that lacks CPU time, but demands that the instance returns', () => {
    const { history, show } = begin({ isStarved: true });
    show(1);
    expect([history.violations, history.differences()]).toEqual([[], ['r lacks a1']]);
  });
});

describe('the checker reports a difference', () => {
  it.each([
    [[{}, { port: 2 }], 'r has a2, which nobody offers'],
    [[{}, {}], 'r has a1 twice'],
    [[{ isStale: true }], 'r has a1 as stale'],
    [[{ revision: 7 }], 'r has revision 7 of a1, not 1'],
  ])('if a reader lists %j', (instances, text) => {
    const { history, show } = begin();
    show(1, ...instances);
    expect(history.differences()).toEqual([text]);
  });

  it('while a reader is frozen', () => {
    const view = { isFrozen: true, instances: [{ port: 1, isStale: false }] };
    expect(begin().history.differences([['f', view]])).toEqual(['f is frozen']);
  });

  it('if a reader disagrees with the owner’s state after a failed call', () => {
    const { history } = begin();
    history.returned(history.call(1, 'gone'), { reason: 'refused', revision: 1 });
    expect(history.differences()).toEqual([]);
    history.returned(history.call(1, 'serving'), { reason: 'refused', revision: undefined });
    expect(history.differences()).toEqual(['r has a1, which nobody offers']);
  });
});

describe('a script', () => {
  const faults = [
    ['restore', { lasts: true, after: 'back-up' }],
    ['delete', { targets: ['a0'] }],
  ] as const;
  const draw = (seed: number) =>
    drawScript(new Dice(seed), { faults, instances: ['a0', 'a1'], faultMsMax: 1_000 });

  it('follows from its seed, and is read as it was written', () => {
    expect(parseScript(formatScript(draw(1)))).toEqual(draw(1));
    expect(draw(2)).not.toEqual(draw(1));
    expect(formatScript(draw(1))).toMatch(/back-up; .*restore; .*repair; .*delete a0/);
  });

  it('shrinks to the steps that make it fail, or as far as time allows', async () => {
    const fails = async (steps: Parameters<typeof formatScript>[0]) =>
      /back-up.*restore/.test(formatScript(steps));
    expect(formatScript(await shrinkScript(draw(1), fails))).toBe('back-up; restore');
    expect(await shrinkScript(draw(1), async () => undefined)).toEqual(draw(1));
  });
});
