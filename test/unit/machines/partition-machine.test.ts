/** The rules of `partitionMachine` that keep data safe, checked on all its transitions. */

import { describe, expect, it } from 'vitest';
import { createActor } from 'xstate';

import { compile } from '../../../src/machines/compile.ts';
import { partitionMachine } from '../../../src/machines/index.ts';
import type { PartitionEvent, PartitionState } from '../../../src/machines/index.ts';

const covered: PartitionEvent = { type: 'covered', isEnough: true };
const events: readonly PartitionEvent[] = [
  ...(['assigned', 'unassigned', 'stored', 'started', 'succeeded', 'failed'] as const).map(
    (type) => ({
      type,
    }),
  ),
  covered,
  { type: 'covered', isEnough: false },
];
const table = compile(partitionMachine);
const steps = (Object.keys(partitionMachine.states) as PartitionState[])
  .flatMap((from) =>
    events.map((event) => ({ from, event, to: table.step(from, event, {})?.target ?? from })),
  )
  .filter(({ from, to }) => from !== to);

describe('the machine of a partition', () => {
  it('passes through all its states as an actor', () => {
    const actor = createActor(partitionMachine).start();
    const [started, succeeded] = [{ type: 'started' }, { type: 'succeeded' }] as const;
    const way = [
      { type: 'assigned' },
      started,
      succeeded,
      { type: 'unassigned' },
      covered,
      started,
      succeeded,
      covered,
      succeeded,
    ] as const;
    expect(way.map((event) => (actor.send(event), actor.getSnapshot().value)).join(' ')).toBe(
      'wanted acquiring held surplus replaced handing-over dormant releasing absent',
    );
  });

  it('is published only after an acquire has succeeded', () => {
    const published = new Set(['held', 'surplus', 'replaced', 'handing-over']);
    expect(steps.filter(({ from, to }) => !published.has(from) && published.has(to))).toEqual([
      { from: 'acquiring', event: { type: 'succeeded' }, to: 'held' },
    ]);
  });

  it('releases only when it takes no requests, and enough others hold the partition', () => {
    expect(steps.filter(({ to }) => to === 'releasing')).toEqual([
      { from: 'dormant', event: covered, to: 'releasing' },
    ]);
  });
});
