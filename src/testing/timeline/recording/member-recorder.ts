/** Puts on a timeline what one engine learns about the other members. */

import { capabilityKey } from '../../../catalogue/capability.ts';
import type { Fact } from '../../../model/members/fact.ts';
import type { Member, Tags } from '../../../model/members/member.ts';
import { eventKinds } from '../../nodes/member-event.ts';
import { describeTags } from '../../tracing/describe.ts';
import type { Line } from '../line.ts';
import type { Run } from '../run.ts';
import { formatText } from '../format-text.ts';

/** In this time after its start, a server sees all the others join. A later join gets a line. */
const firstJoinsMs = 500;

const noTags = describeTags(new Map());

/** Describes the tags that the user has set. */
export function describeTagsOf(tags: Tags): string {
  return describeTags(new Map([...tags].filter(([key]) => key !== capabilityKey)));
}

export class MemberRecorder {
  readonly #run: Run;
  readonly #server: string;
  readonly #startedAt: number;
  readonly #suspicions = new Map<string, Line>();
  /** The last known tags of each member. */
  readonly #tags = new Map<string, string>();

  constructor(run: Run, server: string) {
    this.#run = run;
    this.#server = server;
    this.#startedAt = run.now;
  }

  learned({ kind: fact, name }: Fact, member: Member | undefined): void {
    if (name === this.#server) return;
    const kind = eventKinds[fact];
    const tags = describeTagsOf(member?.tags ?? new Map());
    if (kind === 'member-suspect') {
      this.#suspicions.set(name, this.#add('member', `${kind} ${name}`));
    } else if (kind === 'member-refuted') {
      this.#refuted(name);
    } else if (kind === 'member-join') {
      this.#joined(name, tags);
    } else if (kind === 'member-update') {
      this.#updated(name, tags);
    } else if (kind !== undefined) {
      this.#suspicions.delete(name);
      this.#add('member', `${kind} ${name}`);
    }
  }

  #refuted(member: string): void {
    const line = this.#suspicions.get(member);
    if (line === undefined) return;
    this.#suspicions.delete(member);
    // A program that acts on a mere suspicion often has its bug there.
    if (this.#run.hasReactionTo(line)) {
      this.#add('member', `member-refuted ${member}`);
      return;
    }
    line.isHidden = true;
    this.#run.omitSuspicion(this.#server, member, line.time);
  }

  #joined(name: string, tags: string): void {
    const isOpening = !this.#tags.has(name) && this.#run.now - this.#startedAt < firstJoinsMs;
    this.#tags.set(name, tags);
    if (isOpening) this.#run.omit('join');
    else if (tags === noTags) this.#add('member', `member-join ${name}`);
    else this.#add('member', `member-join ${name}, tags: ${tags}`);
  }

  #updated(name: string, tags: string): void {
    const isSame = tags === this.#tags.get(name);
    this.#tags.set(name, tags);
    // A member sets Folkmoot's own tag when it opens its registry. After a fault, that can be the only sign of a restart.
    if (isSame && this.#run.faults === 0) this.#run.omit('update');
    else if (isSame) this.#add('state', `member-update ${name}, tags as before`);
    else this.#add('state', `member-update ${name}, tags: ${tags}`);
  }

  #add(kind: 'member' | 'state', text: string): Line {
    return this.#run.add({ kind, server: this.#server, text: formatText(text) });
  }
}
