/** Coalesces member events: reports the net effect of a burst on each member, and groups the events by kind. */

import { sameAddress } from '../model/address.ts';
import { BoundedMap } from '../model/bounded-map.ts';
import { sameTags } from '../model/member.ts';
import type { Member, Tags } from '../model/member.ts';
import type { MemberEvent } from './member-events.ts';

/** Maximum number of members whose last emitted event is remembered. The oldest entry is dropped first. */
export const emittedMembersMax = 100_000;

type MemberEventKind = MemberEvent['kind'];

/** An event of one member, buffered until the burst of events is over. */
interface Buffered extends Pick<MemberEvent, 'kind' | 'at' | 'cause'> {
  readonly member: Member;
  /** The member's tags before the event. */
  readonly previous: Tags;
}

/** The events of one member that decide the net effect of a burst. */
interface Burst {
  readonly first: Buffered;
  /** The first failure or leave. It has the address that the subscriber knows. */
  readonly departure: Buffered | undefined;
  readonly last: Buffered;
}

export class MemberCoalescer {
  readonly #bursts = new Map<string, Burst>();
  readonly #emitted = new BoundedMap<string, MemberEventKind>(emittedMembersMax);

  get size(): number {
    return this.#bursts.size;
  }

  hold(event: MemberEvent): boolean {
    const { kind, at, cause } = event;
    const isDeparture = kind === 'member-failed' || kind === 'member-leave';
    for (const [index, member] of event.members.entries()) {
      const previous = kind === 'member-update' ? event.previous[index] : undefined;
      const last = { kind, at, cause, member, previous: previous ?? member.tags };
      const burst = this.#bursts.get(member.name);
      const departure = burst?.departure ?? (isDeparture ? last : undefined);
      this.#bursts.set(member.name, { first: burst?.first ?? last, departure, last });
    }
    return true;
  }

  /**
   * Empties the buffer, and returns one combined event per kind. The kinds are in order of first appearance, except
   * that a member's departure precedes its return or its removal.
   */
  flush(): readonly MemberEvent[] {
    const effects = Array.from(this.#bursts, ([name, burst]) =>
      netEffect(burst, this.#emitted.get(name)),
    );
    this.#bursts.clear();
    const departures = effects.flatMap((effect) => effect.slice(0, -1));
    const groups = new Map<MemberEventKind, Buffered[]>();
    for (const buffered of [...departures, ...effects.flatMap((effect) => effect.slice(-1))]) {
      this.#emitted.set(buffered.member.name, buffered.kind);
      const group = groups.get(buffered.kind);
      if (group === undefined) groups.set(buffered.kind, [buffered]);
      else group.push(buffered);
    }
    return [...groups].map(([kind, group]) => eventOf(kind, group));
  }
}

/**
 * Returns the events that lead from the member's state before the burst to its state after it. `emitted` is the kind
 * of the last event that the subscriber got about the member.
 */
function netEffect(
  { first, departure, last }: Burst,
  emitted: MemberEventKind | undefined,
): readonly Buffered[] {
  const wasPresent = emitted === undefined ? wasPresentBefore(first) : isPresentAfter(emitted);
  if (!isPresentAfter(last.kind)) {
    // Most scripts ignore `member-reap`, so it must not replace the departure.
    if (last.kind === 'member-reap' && wasPresent && departure) return [departure, last];
    return last.kind === emitted ? [] : [last];
  }
  const join: Buffered = { ...last, kind: 'member-join' };
  if (!wasPresent) return [join];
  if (departure && !sameAddress(departure.member, last.member)) return [departure, join];
  const isOnlyUpdated = departure === undefined && last.kind === 'member-update';
  if (isOnlyUpdated || !sameTags(first.previous, last.member.tags))
    return [{ ...last, kind: 'member-update', previous: first.previous }];
  // A flap changes nothing, but it is news to a subscriber that has never heard of the member.
  return emitted === undefined ? [join] : [];
}

function isPresentAfter(kind: MemberEventKind): boolean {
  return kind === 'member-join' || kind === 'member-update';
}

function wasPresentBefore({ kind, at, member }: Buffered): boolean {
  // A forced leave follows a failure, and keeps the time of that failure.
  if (kind === 'member-leave') return (member.goneSince ?? at) >= at;
  return kind === 'member-update' || kind === 'member-failed';
}

function eventOf(kind: MemberEventKind, group: readonly Buffered[]): MemberEvent {
  const last = group.reduce((latest, buffered) => (buffered.at >= latest.at ? buffered : latest));
  const { at, cause } = last;
  const members = group.map(({ member }) => member);
  if (kind !== 'member-update') return { kind, at, members, cause };
  return { kind, at, members, cause, previous: group.map(({ previous }) => previous) };
}
