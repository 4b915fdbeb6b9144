/** The procedure that follows a plan of pings, without the mechanisms that use it. */

import { expect, it } from 'vitest';
import { Context } from '../../../../src/core/context.ts';
import { checkAddress } from '../../../../src/core/detection/address-checks.ts';
import { Probe } from '../../../../src/core/detection/probe.ts';
import type { Outcome, Plan } from '../../../../src/core/detection/probe.ts';
import { defaultLimits, profiles } from '../../../../src/node/options/profiles.ts';
import { seededRandom } from '../../../../src/utils/random.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { addressOf } from '../../../support/engine/messages.ts';

const target = { name: 'b', ...addressOf('b') };

/** A context at the time 0, whose first ping gets the sequence number 1. */
function fixture() {
  const own = { name: 'a', advertise: addressOf('a'), tags: new Map(), packetOverheadBytes: 0 };
  const options = { ...profiles.lan, ...defaultLimits, ...own };
  const ctx = new Context(options, { codec, random: seededRandom(1) }, 0);
  const outcomes: string[] = [];
  const done = (outcome: Outcome) => void outcomes.push(`${outcome} at ${ctx.now}`);
  const advanceTo = (time: number) => {
    while (ctx.deadlines.next <= time) {
      ctx.now = ctx.deadlines.next;
      ctx.deadlines.takeDue(ctx.now);
      ctx.pings.get(1)?.due?.();
    }
    ctx.now = time;
  };
  const answer = (reply: 'ack' | 'refused' | 'timeout') => {
    if (reply !== 'ack') ctx.pings.get(1)?.failed?.({ reason: reply, text: '' });
    else ctx.pings.get(1)?.acked({ kind: 'ack', sequence: 1, payload: null }, 'packet');
  };
  return { ctx, outcomes, done, advanceTo, answer };
}

it.each([
  { endsOn: undefined, reply: 'ack', outcome: 'acked at 10', datagrams: 1 },
  { endsOn: undefined, reply: 'timeout', outcome: 'silent at 300', datagrams: 2 },
  { endsOn: undefined, reply: 'refused', outcome: 'refused at 300', datagrams: 2 },
  { endsOn: 'refusal', reply: 'timeout', outcome: 'silent at 300', datagrams: 2 },
  { endsOn: 'refusal', reply: 'refused', outcome: 'refused at 210', datagrams: 2 },
  { endsOn: 'failure', reply: 'timeout', outcome: 'silent at 210', datagrams: 2 },
] as const)(
  'a probe whose first step ends on $endsOn, and gets $reply after 10 ms, is $outcome',
  ({ endsOn, reply, outcome, datagrams }) => {
    const { ctx, outcomes, done, advanceTo, answer } = fixture();
    const first = { udp: true, tcpTimeoutMs: 100, waitMs: 100, ...(endsOn && { endsOn }) };
    new Probe(ctx, 'probe', target).run([first, { udp: true, waitMs: 200 }], done);
    advanceTo(10);
    answer(reply);
    advanceTo(1_000);
    expect(outcomes).toEqual([outcome]);
    expect(ctx.outputs.filter(({ kind }) => kind === 'send')).toHaveLength(datagrams);
    expect([ctx.pings.of('probe').size, ctx.exchanges.size]).toEqual([0, 0]);
  },
);

it('a probe that its own plan cancels reports nothing', () => {
  const { ctx, outcomes, done, advanceTo } = fixture();
  const probe = new Probe(ctx, 'probe', target);
  function* plan(): Plan {
    yield { udp: true, waitMs: 100 };
    probe.cancel();
  }
  probe.run(plan(), done);
  advanceTo(1_000);
  expect(outcomes).toEqual([]);
});

it.each([
  { refusedAt: 1, endsAt: 21 },
  { refusedAt: 100, endsAt: 300 },
  { refusedAt: 400, endsAt: 500 },
])(
  'an address check that is refused after $refusedAt ms waits for an ack until $endsAt ms',
  ({ refusedAt, endsAt }) => {
    const { ctx, outcomes, done, advanceTo, answer } = fixture();
    checkAddress(ctx, target, done);
    advanceTo(refusedAt);
    answer('refused');
    advanceTo(2_000);
    expect(outcomes).toEqual([`refused at ${endsAt}`]);
  },
);
