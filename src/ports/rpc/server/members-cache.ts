/** Encodes the responses to `members` and `members-filtered`, and caches the list of all members. */

import type { Member } from '../../../model/members/member.ts';
import { SlicedQueue } from '../../../system/tasks/sliced-queue.ts';
import type { RpcBackend } from '../backend.ts';
import { cachedMember } from '../encoded-members.ts';
import { encodeValues } from '../messages.ts';

export class MembersCache {
  readonly #backend: RpcBackend;
  readonly #queue = new SlicedQueue();
  #revision: number | undefined;
  #body: Uint8Array = new Uint8Array(0);

  constructor(backend: RpcBackend) {
    this.#backend = backend;
  }

  body(): Uint8Array {
    const { revision } = this.#backend;
    if (this.#revision !== revision) {
      this.#body = this.#encode(Array.from(this.#backend.members()));
      this.#revision = revision;
    }
    return this.#body;
  }

  /** Encodes a response with only the members that pass `isMeant`. Slow filtering is spread over several ticks. */
  bodyOf(isMeant: (member: Member) => boolean): Promise<Uint8Array> {
    return this.#queue.resultOf(this.#select(isMeant));
  }

  *#select(isMeant: (member: Member) => boolean): Generator<void, Uint8Array, void> {
    const selected: Member[] = [];
    for (const member of Array.from(this.#backend.members())) {
      if (isMeant(member)) selected.push(member);
      yield;
    }
    return this.#encode(selected);
  }

  #encode(members: readonly Member[]): Uint8Array {
    const head = encodeValues((writer) => {
      writer.map(1);
      writer.text('Members');
      writer.list(members.length);
    });
    return Buffer.concat([head, ...members.map(cachedMember)]);
  }
}
