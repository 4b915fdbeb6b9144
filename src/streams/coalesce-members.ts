/** Coalesces member events as Serf does: keeps the last event of each member, and groups those events by kind. */

import type { Member, Tags } from '../model/member.ts';
import type { MemberEvent } from './member-events.ts';

/** Maximum number of members whose last emitted event is remembered. The oldest entry is dropped first. */
export const emittedMembersMax = 100_000;

type MemberEventKind = MemberEvent['kind'];

/** The last event of one member, buffered until the burst of events is over. */
interface Buffered extends Pick<MemberEvent, 'kind' | 'at' | 'cause'> {
  readonly member: Member;
  /** For `member-update`: the member's tags before the update. */
  readonly previous: Tags;
}

const noTags: Tags = new Map();

export class MemberCoalescer {
  readonly #latest = new Map<string, Buffered>();
  readonly #emitted = new Map<string, MemberEventKind>();

  get size(): number {
    return this.#latest.size;
  }

  hold(event: MemberEvent): boolean {
    const { kind, at, cause } = event;
    for (const [index, member] of event.members.entries()) {
      const before = this.#latest.get(member.name);
      const tags = event.kind === 'member-update' ? (event.previous[index] ?? noTags) : noTags;
      // If several updates are combined, report the tags that the member had before the first update.
      const isSecond = kind === 'member-update' && before?.kind === kind;
      const previous = isSecond ? before.previous : tags;
      this.#latest.set(member.name, { kind, at, cause, member, previous });
    }
    return true;
  }

  /** Empties the buffer, and returns one combined event per kind. The kinds are in order of first appearance. */
  flush(): readonly MemberEvent[] {
    const groups = new Map<MemberEventKind, Buffered[]>();
    for (const buffered of this.#latest.values()) {
      if (!this.#isNew(buffered)) continue;
      const group = groups.get(buffered.kind);
      if (group === undefined) groups.set(buffered.kind, [buffered]);
      else group.push(buffered);
    }
    this.#latest.clear();
    return [...groups].map(([kind, group]) => eventOf(kind, group));
  }

  #isNew({ kind, member: { name } }: Buffered): boolean {
    if (this.#emitted.get(name) === kind && kind !== 'member-update') return false;
    this.#emitted.delete(name);
    this.#emitted.set(name, kind);
    const [oldest] = this.#emitted.keys();
    if (this.#emitted.size > emittedMembersMax && oldest !== undefined)
      this.#emitted.delete(oldest);
    return true;
  }
}

function eventOf(kind: MemberEventKind, group: readonly Buffered[]): MemberEvent {
  const last = group.reduce((latest, buffered) => (buffered.at >= latest.at ? buffered : latest));
  const { at, cause } = last;
  const members = group.map(({ member }) => member);
  if (kind !== 'member-update') return { kind, at, members, cause };
  return { kind, at, members, cause, previous: group.map(({ previous }) => previous) };
}
