/**
 * Deltas reach an owner's replicas in any order, late, twice or never, and each replica may forget deletions at any
 * time. A replica always equals a past state of the owner, never goes back, and ends at the current state.
 */

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isAhead } from '../../../src/catalogue/order.ts';
import type { CatalogueVersion } from '../../../src/catalogue/order.ts';
import { OwnerLog } from '../../../src/catalogue/owner-log.ts';
import type { OwnerDelta } from '../../../src/model/messages/catalogue-message.ts';
import { cases } from '../../support/runner/cases.ts';

const owner = 'owner';
const replicas = 4;

type Step =
  /** The owner sets a service to a text, or deletes it. */
  | { readonly kind: 'change'; readonly id: string; readonly text: string | null }
  /** The owner begins a later life; with what it had, or with nothing. */
  | { readonly kind: 'new-life'; readonly isRenewed: boolean }
  /** A replica (0: the owner) makes a delta for what another one knew, so many deltas ago. */
  | { readonly kind: 'make'; readonly by: number; readonly knew: number }
  /** A delta that was made arrives somewhere; it can arrive again. */
  | { readonly kind: 'deliver'; readonly delta: number; readonly to: number }
  /** A replica hears of the owner's life by its tag. */
  | { readonly kind: 'tag'; readonly to: number }
  | { readonly kind: 'collect'; readonly by: number; readonly tombstonesMax: number };

const id = fc.constantFrom('a', 'b', 'c');
const replica = fc.integer({ min: 0, max: replicas });
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('change' as const),
      id,
      text: fc.option(fc.string({ maxLength: 2 })),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('new-life' as const), isRenewed: fc.boolean() }),
  },
  {
    weight: 6,
    arbitrary: fc.record({ kind: fc.constant('make' as const), by: replica, knew: fc.nat(40) }),
  },
  {
    weight: 8,
    arbitrary: fc.record({ kind: fc.constant('deliver' as const), delta: fc.nat(40), to: replica }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('tag' as const), to: replica }) },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('collect' as const),
      by: replica,
      tombstonesMax: fc.nat(2),
    }),
  },
);

function sizeOf(log: OwnerLog) {
  const bodies = [...log.entries()].flatMap(({ body }) => (body === null ? [] : [body.length]));
  return { services: bodies.length, bytes: bodies.reduce((sum, bytes) => sum + bytes, 0) };
}

function stateOf(log: OwnerLog): string {
  const services = [...log.entries()].filter(({ body }) => body !== null);
  return services
    .map((entry) => `${entry.id}@${entry.version}=${String.fromCodePoint(...(entry.body ?? []))}`)
    .join(' ');
}

const key = ({ epoch, version }: CatalogueVersion): string => `${epoch}.${version}`;

class Fixture {
  readonly logs = Array.from({ length: replicas + 1 }, () => new OwnerLog(owner, 1));
  /** Every state that the owner was in, by its place. */
  readonly history = new Map([['1.0', '']]);
  /** Every place that anybody was at, in the order of time. */
  readonly places: CatalogueVersion[] = [{ epoch: 0, version: 0 }];
  readonly deltas: OwnerDelta[] = [];
  #now = 0;

  get owner(): OwnerLog {
    return this.logs[0] as OwnerLog;
  }

  take(taken: Step): void {
    this.#now += 1;
    switch (taken.kind) {
      case 'change': {
        const body = taken.text === null ? null : new Uint8Array(Buffer.from(taken.text, 'latin1'));
        this.owner.change([{ id: taken.id, body }], { time: 0, now: this.#now });
        return this.#note(this.owner);
      }
      case 'new-life': {
        const epoch = this.owner.head.epoch + 1;
        if (taken.isRenewed) this.owner.renew(epoch, this.#now);
        else this.owner.reset(epoch);
        this.history.set(key({ epoch, version: 0 }), '');
        return this.#note(this.owner);
      }
      case 'make': {
        const known = this.places.at(-1 - (taken.knew % this.places.length));
        const delta = this.logs[taken.by]?.since(known);
        if (delta !== undefined) this.deltas.push(delta);
        return undefined;
      }
      case 'deliver': {
        const delta = this.deltas.at(-1 - (taken.delta % Math.max(1, this.deltas.length)));
        if (delta !== undefined && taken.to > 0) this.deliver(delta, taken.to);
        return undefined;
      }
      case 'tag': {
        const log = this.logs[taken.to] as OwnerLog;
        const { epoch } = this.owner.head;
        if (taken.to > 0 && epoch > log.head.epoch) log.reset(epoch);
        return this.#check(log);
      }
      case 'collect': {
        const log = this.logs[taken.by] as OwnerLog;
        const before = stateOf(log);
        log.collect({ tombstonesMax: taken.tombstonesMax, oldest: -1 });
        assert(log.tombstones <= taken.tombstonesMax);
        assert.equal(stateOf(log), before);
        return undefined;
      }
      default:
        return taken satisfies never;
    }
  }

  deliver(delta: OwnerDelta, to: number): void {
    const log = this.logs[to] as OwnerLog;
    const before = log.head;
    const verdict = log.judge(delta);
    if (verdict === 'new') {
      log.apply(delta, this.#now);
      assert.deepEqual(log.size, sizeOf(log));
      assert(isAhead(log.head, before), 'a log went back');
    }
    this.#check(log);
  }

  #note(log: OwnerLog): void {
    this.history.set(key(log.head), stateOf(log));
    this.places.push(log.head);
  }

  /** A replica is exactly what the owner was at that place. */
  #check(log: OwnerLog): void {
    const at = key(log.head);
    assert.equal(`${at} ${stateOf(log)}`, `${at} ${this.history.get(at)}`);
    this.places.push(log.head);
  }
}

it('a copy of a member’s services shows only states that the member had, and ends at its current one', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 120 }), (steps) => {
      const fixture = new Fixture();
      for (const taken of steps) fixture.take(taken);
      // In the end each asks the one before it.
      for (let to = 1; to <= replicas; to += 1) {
        const log = fixture.logs[to] as OwnerLog;
        const delta = fixture.logs[to - 1]?.since(log.head);
        if (delta !== undefined) fixture.deliver(delta, to);
        expect(stateOf(log)).toBe(stateOf(fixture.owner));
        expect(log.head).toEqual(fixture.owner.head);
      }
    }),
    { numRuns: cases(2_000) },
  );
});
