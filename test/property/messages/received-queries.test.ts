/** A node handles each query once, if the filters select it, and its answer goes to the node that has asked. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { queryFlags } from '../../../src/model/messages/serf-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { cases } from '../../support/runner/cases.ts';
import { addressOf, alive, crowd, queryOf, tagsOf } from '../../support/engine/messages.ts';
import { Harness, outcomeOf } from '../../support/engine/harness.ts';

const answer = codec.encodeText('0.5');
const respond = (harness: Harness, query: number): string | undefined =>
  outcomeOf(harness.command({ kind: 'respond', query, payload: answer }));
const roleFilter = (expression: string): Uint8Array =>
  codec.encodeFilter({ kind: 'tag', tag: 'role', expression });

const querySlots = 4;
const arrivals = fc.array(
  fc.record({
    time: fc.integer({ min: 1, max: 9 }),
    id: fc.nat(1),
    flags: fc.constantFrom(0, queryFlags.ack, queryFlags.noBroadcast),
    role: fc.constantFrom(undefined, 'web', 'db'),
    name: fc.constantFrom('load', 'load', '_serf_ping', '_serf_unknown'),
  }),
  { minLength: 2, maxLength: 10 },
);

it('a node delivers, acks and forwards a recent query once, and ignores those from before its restart', async () => {
  const property = fc.property(arrivals, fc.constantFrom(1, 1, 3), (scenario, queryTime) => {
    const startClocks = { memberTime: 1, eventTime: 1, queryTime };
    const harness = Harness.withPeers({ querySlots, startClocks, tags: tagsOf('web') }).meet('b');
    const seen = new Set<string>();
    let [clock, unknown]: [number, number] = [queryTime, 0];
    for (const { role, ...query } of scenario) {
      const { time, id, flags, name } = query;
      harness.clear();
      const at = harness.now;
      harness.hear(
        'w',
        queryOf({ ...query, filters: role === undefined ? null : [roleFilter(role)] }),
      );
      harness.advance(1_500);
      clock = Math.max(clock, time + 1);
      const isNew = !seen.has(`${time} ${id}`) && time >= Math.max(queryTime, clock - querySlots);
      seen.add(`${time} ${id}`);
      const isSelected = isNew && role !== 'db';
      const delivered = { query: { time, name, from: 'w', deadlineAt: at + 1_000 } };
      expect(harness.outputsOf('query')).toMatchObject(
        isSelected && name === 'load' ? [delivered] : [],
      );
      const ack = { to: addressOf('w'), time, id, from: 'a', flags: queryFlags.ack };
      const isAcked = isSelected && flags === queryFlags.ack;
      expect(harness.sends('query-response')).toMatchObject(isAcked ? [ack] : []);
      expect(harness.sends('query').length > 0).toBe(isNew && flags !== queryFlags.noBroadcast);
      unknown += Number(isSelected && name === '_serf_unknown');
    }
    expect(harness.drops).toEqual(unknown > 0 ? { 'unknown-type': unknown } : {});
  });
  await fc.assert(property, { numRuns: cases(1_000) });
});

const steps = fc.array(
  fc.oneof(
    fc.record({
      lastsMs: fc.constantFrom(100, 200),
      hasAddress: fc.constantFrom(true, true, false),
    }),
    fc.record({ responds: fc.nat(2) }),
    fc.record({ waitsMs: fc.constantFrom(100, 100, 1) }),
  ),
  { minLength: 6, maxLength: 20 },
);

it('a query can be answered once, until its deadline', async () => {
  const property = fc.property(steps, (scenario) => {
    const harness = Harness.withPeers();
    const open: { time: number; until: number; hasAddress: boolean }[] = [];
    for (const step of scenario) {
      if ('waitsMs' in step) harness.advance(step.waitsMs);
      if ('lastsMs' in step) {
        const { lastsMs, hasAddress } = step;
        const time = open.length + 1;
        open.push({ time, until: harness.now + lastsMs, hasAddress });
        const address = hasAddress ? {} : { address: new Uint8Array(0) };
        harness.hear('w', queryOf({ time, timeoutNs: lastsMs * 1e6, ...address }));
      }
      if (!('responds' in step)) continue;
      const index = open.length - 1 - step.responds;
      const [query, before] = [open[index], harness.sends('query-response').length];
      const drops = harness.drops['bad-address'] ?? 0;
      const outcome = respond(harness, harness.outputsOf('query')[index]?.query.id ?? -1);
      const isOpen = query !== undefined && harness.now <= query.until;
      const isSent = isOpen && query.hasAddress;
      expect(outcome).toBe(isSent ? 'ok' : 'ERR_QUERY_CLOSED');
      expect(harness.drops['bad-address'] ?? 0).toBe(drops + Number(isOpen && !isSent));
      const response = { to: addressOf('w'), time: query?.time, flags: 0, payload: answer };
      expect(harness.sends('query-response').slice(before)).toMatchObject(isSent ? [response] : []);
      if (isSent) query.until = 0;
    }
  });
  await fc.assert(property, { numRuns: cases(1_500) });
});

const relayings = fc.record({
  relayFactor: fc.nat(4),
  others: fc.array(fc.constantFrom('alive', 'alive', 'leaving', 'failed', 'old'), { maxLength: 4 }),
  isRoomy: fc.constantFrom(true, true, true, false),
  seed: fc.nat(),
});

it('relayFactor sends copies of an answer through that many live members, if the cluster has enough', async () => {
  const property = fc.property(relayings, ({ relayFactor, others, isRoomy, seed }) => {
    const harness = Harness.withPeers(isRoomy ? {} : { queryResponseBytesMax: 60 }, seed);
    const names = crowd(others.length);
    for (const [index, standing] of others.entries()) {
      const name = names[index] as string;
      if (standing === 'old')
        harness.hear('w', { ...alive(name), versions: Uint8Array.of(1, 4, 2, 2, 5, 5) });
      else harness.meet(name).make(name, standing);
    }
    harness.hear('w', queryOf({ relayFactor }));
    expect(respond(harness, harness.outputsOf('query')[0]?.query.id ?? 0)).toBe('ok');
    const able = names
      .filter((_, index) => others[index] === 'alive')
      .map((name) => addressOf(name).ip);
    const isWanted = relayFactor > 0 && others.length >= relayFactor;
    const relays = new Set(harness.sends('relay').map(({ to }) => to.ip));
    expect(relays.size).toBe(isWanted && isRoomy ? Math.min(relayFactor, able.length) : 0);
    expect(able).toEqual(expect.arrayContaining([...relays]));
    expect(harness.drops).toEqual(isWanted && !isRoomy ? { 'too-large': 1 } : {});
    for (const { message, destinationName } of harness.sends('relay')) {
      expect(destinationName).toBe('w');
      expect(codec.decodeSerf(message)).toMatchObject({ value: { from: 'a', payload: answer } });
    }
  });
  await fc.assert(property, { numRuns: cases(1_500) });
});
