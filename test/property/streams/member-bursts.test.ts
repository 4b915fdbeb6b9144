/** `coalesceMembers` reports the net effect of each burst, also to a subscriber that has come late. */

import * as fc from 'fast-check';
import { VirtualTimeScheduler } from 'rxjs';
import { expect, it } from 'vitest';
import { sameAddress } from '../../../src/model/addresses/address.ts';
import { coalesceMembers } from '../../../src/streams/coalesce.ts';
import type { MemberEvent } from '../../../src/streams/member-events.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { cases } from '../../support/runner/cases.ts';
import { actions, changesOf, isPresent } from '../../support/engine/changes.ts';
import type { Change } from '../../support/engine/changes.ts';

/** What the manual promises for one member's changes and events, if the subscriber was last told `told` about it. */
function netEffect(changes: readonly Change[], kinds: readonly string[], told: string | undefined) {
  const [before, after, last] = [changes[0]?.before, changes.at(-1)?.after, kinds.at(-1)];
  const departure = kinds.find((kind) => kind === 'member-failed' || kind === 'member-leave');
  if (last === undefined) return [];
  if (!isPresent(after)) {
    if (isPresent(before) && after === undefined) return [departure, last];
    return last === told ? [] : [last];
  }
  const arrival = last === 'member-update' ? ['member-join', last] : ['member-join'];
  if (!isPresent(before)) return arrival;
  if (!sameAddress(before, after)) return [departure, ...arrival];
  if (departure === undefined || before.tags.get('role') !== after.tags.get('role'))
    return ['member-update'];
  return told === undefined ? ['member-join'] : [];
}

it('coalesceMembers reports the net effect of a burst, with at most one event of each kind', async () => {
  const lengths = fc.array(fc.integer({ min: 1, max: 6 }), { minLength: 6, maxLength: 6 });
  const property = fc.property(actions, fc.nat(6), lengths, (scenario, missed, bursts) => {
    const changes = changesOf(scenario);
    const [view, scheduler] = [new MemberView(), new VirtualTimeScheduler()];
    for (const { facts } of changes.splice(0, missed)) view.apply(facts);
    let [raw, net]: [MemberEvent[], MemberEvent[]] = [[], []];
    view.member$.subscribe((event) => raw.push(event));
    view.member$.pipe(coalesceMembers({ scheduler })).subscribe((event) => net.push(event));
    const told = new Map<string, string>();
    for (const length of bursts) {
      const burst = changes.splice(0, length);
      [raw, net] = [[], []];
      for (const { facts } of burst) view.apply(facts);
      scheduler.flush();
      expect(new Set(net.map(({ kind }) => kind)).size).toBe(net.length);
      for (const name of ['x', 'y']) {
        const kindsIn = (events: readonly MemberEvent[]): string[] =>
          events
            .filter(({ members }) => members.some((each) => each.name === name))
            .map(({ kind }) => kind);
        const own = burst.filter((change) => change.name === name);
        expect(kindsIn(net)).toEqual(netEffect(own, kindsIn(raw), told.get(name)));
        for (const kind of kindsIn(net)) told.set(name, kind);
      }
      for (const event of net) {
        const sources = raw.filter(({ members }) =>
          members.some((each) => event.members.includes(each)),
        );
        expect(event.at).toBe(sources.at(-1)?.at);
        const joined = net.find(({ kind }) => kind === 'member-join')?.members;
        const before = event.members.map(
          ({ name }) =>
            joined?.find((each) => each.name === name)?.tags ??
            burst.find((each) => each.name === name)?.before?.tags,
        );
        expect('previous' in event && event.previous).toEqual(
          event.kind === 'member-update' && before,
        );
      }
    }
  });
  await fc.assert(property, { numRuns: cases(3_000) });
});
