/**
 * The registrar publishes the current services after any sequence of requests, check results, refusals and late
 * answers.
 */
// @module-tag long

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { RegistrarRequest } from '../../../src/checks/registrar-protocol.ts';
import type { CheckStatus, ServiceMode } from '../../../src/model/services/service.ts';
import { CallQueue } from '../../../src/registry/own-services/call-queue.ts';
import { cases } from '../../support/runner/cases.ts';
import { settled } from '../../support/fakes/manual-clock.ts';
import {
  put,
  refused,
  registration,
  RegistrarFixture,
  tcp,
} from '../../support/fakes/registrar-fixture.ts';
import { size } from '../../support/runner/night.ts';

const ids = ['api-1', 'api-2'] as const;
const id = fc.constantFrom(...ids);
const checkNames = fc.subarray(['one', 'two', 'three']);
const statuses = fc.constantFrom<CheckStatus>('passing', 'warning', 'critical');

const step = fc.oneof(
  fc.record({ kind: fc.constant('register' as const), id, checks: checkNames, fall: fc.integer({ min: 1, max: 2 }) }), // prettier-ignore
  fc.record({ kind: fc.constant('deregister' as const), id }),
  fc.record({
    kind: fc.constant('set-mode' as const),
    id,
    mode: fc.constantFrom<ServiceMode>('serving', 'draining', 'maintenance'),
  }),
  fc.record({ kind: fc.constant('results' as const), status: statuses }),
  fc.record({ kind: fc.constant('advance' as const), ms: fc.integer({ min: 0, max: 30_000 }) }),
  fc.record({ kind: fc.constant('refuse' as const), isOn: fc.boolean() }),
);

/** Answers after a while what it decided at once, as the engine does; remembers what it took. */
class Engine {
  readonly taken = new Map<string, string>();
  refuses = false;
  readonly #fixture: RegistrarFixture;

  constructor(fixture: RegistrarFixture, lateMs: number) {
    this.#fixture = fixture;
    fixture.answers = (which) => {
      const text = fixture.texts.at(-1) ?? '';
      const isGone = text.endsWith(': gone');
      const answer = this.refuses && !isGone ? refused : put;
      if (answer.ok) {
        if (isGone) this.taken.delete(which);
        else this.taken.set(which, text);
      }
      return new Promise((resolve) => fixture.clock.setTimeout(() => resolve(answer), lateMs));
    };
  }

  /** What the registrar holds, as it would be announced now. */
  async held(): Promise<Map<string, string>> {
    const held = new Map<string, string>();
    for (const one of ids) {
      const reply = await this.#fixture.registrar.request({ kind: 'outputs', id: one });
      if (!reply.ok) continue;
      held.set(one, reply.outputs.map(({ name, status }) => `${name}=${status}`).join(' '));
    }
    return held;
  }
}

describe('after any registrations and check results, a node', () => {
  it('has published the current services, and leaks nothing', async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 25 }),
        fc.integer({ min: 0, max: 3000 }),
        async (steps, lateMs) => {
          const fixture = new RegistrarFixture();
          const engine = new Engine(fixture, lateMs);
          const replies: Promise<unknown>[] = [];
          // As in a registry, this queue orders the requests for one id. The registrar has no queue of its own.
          const queue = new CallQueue();
          const send = (which: string, request: RegistrarRequest): void =>
            void replies.push(queue.inOrder(which, () => fixture.registrar.request(request)));
          for (const one of steps) {
            switch (one.kind) {
              case 'register': {
                const checks = one.checks.map((name) => ({ ...tcp, name, fall: one.fall }));
                const spec = registration(checks, { id: one.id });
                send(one.id, { kind: 'register', registration: spec });
                break;
              }
              case 'deregister':
              case 'set-mode':
                send(one.id, { ...one, awaitSpread: false });
                break;
              case 'results':
                fixture.does = () => Promise.resolve({ status: one.status, output: '' });
                break;
              case 'advance':
                await fixture.clock.advance(one.ms);
                break;
              case 'refuse':
                engine.refuses = one.isOn;
                break;
            }
            await settled();
          }
          engine.refuses = false;
          // All answers are there, and whatever was refused has been told by a later verdict.
          await fixture.clock.advance(1000 + lateMs * 50);
          await Promise.all(replies);
          for (const status of ['critical', 'passing'] as const) {
            fixture.does = () => Promise.resolve({ status, output: '' });
            await fixture.clock.advance(60_000 + lateMs);
          }
          const held = await engine.held();
          expect([...engine.taken.keys()].sort()).toEqual([...held.keys()].sort());
          for (const [which, checks] of held) {
            const text = engine.taken.get(which) ?? '';
            expect(text.split(' ').slice(2).join(' ')).toBe(checks);
          }
          await fixture.registrar.close();
          await fixture.clock.advance(lateMs);
          expect(fixture.clock.armed).toBe(0);
          expect(fixture.running).toBe(0);
        },
      ),
      { numRuns: cases(size({ ci: 40, night: 100 })) },
    );
  });
});
