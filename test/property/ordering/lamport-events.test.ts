/** A node reports each user event and each change once, whether it arrives by gossip, by push/pull or by both. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Output } from '../../../src/core/output.ts';
import { codec } from '../../../src/wire/codec.ts';
import { Harness } from '../../support/engine/harness.ts';
import { addressOf } from '../../support/engine/messages.ts';
import { cases } from '../../support/runner/cases.ts';
import { lives } from './lives.ts';
import { merge } from './merging.ts';

const names = ['a', 'b', 'c'];
const node = fc.nat(names.length - 1);

/** Times in a window; the others are too old to tell whether they are news. */
const eventSlots = 8;

const event = fc.record({
  kind: fc.constant('hears' as const),
  node,
  // Several events have one time, and several times share a place in the window.
  time: fc.integer({ min: 1, max: 20 }),
  name: fc.constantFrom('deploy', 'restart'),
  payload: fc.constantFrom('1', '2'),
});
const steps = fc.array(
  fc.oneof(
    event,
    fc.record({ kind: fc.constant('merges' as const), node, other: node }),
    fc.record({
      kind: fc.constant('sends' as const),
      node,
      name: fc.constantFrom('deploy', 'own'),
    }),
  ),
  { maxLength: 40, size: 'max' },
);

/** Three nodes, and what each was told of. */
class Cluster {
  readonly nodes = names.map(
    (name) => new Harness({ name, advertise: addressOf(name), eventSlots }),
  );
  readonly #told = names.map(() => new Set<string>());

  /** The nodes have met, so their events keep their Lamport times. */
  constructor() {
    for (const index of names.keys()) this.merge(index, (index + 1) % names.length);
  }

  take(index: number, outputs: readonly Output[]): void {
    for (const output of outputs) {
      if (output.kind !== 'user-event') continue;
      const { time, name, payload } = output.event;
      const text = `${name} ${codec.decodeText(payload)} @${time}`;
      const told = this.#told[index];
      if (told?.has(text)) throw new Error(`${names[index]} is told twice of ${text}`);
      told?.add(text);
    }
  }

  merge(index: number, other: number): void {
    const [to, from] = [this.nodes[index], this.nodes[other]];
    if (to !== undefined && from !== undefined) this.take(index, merge(to, from));
  }

  /** What each was told of the times that all still have in their windows. */
  get recent(): readonly (readonly string[])[] {
    const clock = Math.max(...this.nodes.map(({ engine }) => engine.stats().eventTime));
    return this.#told.map((told) => {
      return [...told]
        .filter((each) => Number(each.split('@')[1]) >= clock - eventSlots)
        .toSorted();
    });
  }
}

it('gossip and push/pull together deliver each recent event exactly once', async () => {
  await fc.assert(
    fc.property(steps, (scenario) => {
      const cluster = new Cluster();
      for (const step of scenario) {
        const at = cluster.nodes[step.node] as Harness;
        if (step.kind === 'merges') cluster.merge(step.node, step.other);
        else if (step.kind === 'hears') {
          const { time, name, payload } = step;
          const bytes = codec.encodeText(payload);
          const heard = {
            kind: 'user-event',
            time,
            name,
            payload: bytes,
            coalesce: false,
          } as const;
          cluster.take(step.node, at.hear('w', heard));
        } else {
          const payload = codec.encodeText(`from ${names[step.node]}`);
          const command = {
            kind: 'user-event',
            name: step.name,
            payload,
            coalesce: false,
          } as const;
          cluster.take(step.node, at.input({ kind: 'command', id: 1, command }));
        }
      }
      // Everybody with everybody, until all clocks and events have come around.
      for (const [index, other] of [
        [0, 1],
        [0, 2],
        [1, 0],
        [2, 0],
      ] as const)
        cluster.merge(index, other);
      const [first, ...others] = cluster.recent;
      for (const each of others) expect(each).toEqual(first);
    }),
    { numRuns: cases(200) },
  );
});

it('a repeated push/pull changes nothing', async () => {
  await fc.assert(
    fc.property(lives, fc.array(fc.nat(), { maxLength: 20 }), ({ said }, order) => {
      const [one, other] = [new Harness(), new Harness({ name: 'b', advertise: addressOf('b') })];
      for (const index of order) {
        const each = said[index % said.length];
        if (each !== undefined) one.hear('w', each.message);
      }
      for (const { message } of said) other.hear('w', message);
      merge(one, other);
      const after = new Map(one.engine.members);
      const news = merge(one, other).filter(({ kind }) => kind === 'fact' || kind === 'user-event');
      expect(news).toEqual([]);
      expect(new Map(one.engine.members)).toEqual(after);
    }),
    { numRuns: cases(200) },
  );
});
