/** Encodes the responses to `members` and `members-filtered`, and caches the encoding of each member. */

import { ipToBytes } from '../../../model/address.ts';
import type { Member } from '../../../model/member.ts';
import { SlicedQueue } from '../../../system/sliced-queue.ts';
import type { RpcBackend } from '../backend.ts';
import { encodeValues, valueOf } from '../messages.ts';
import { memberShape } from '../protocol.ts';
import type { RpcMember } from '../protocol.ts';

export class MembersCache {
  readonly #backend: RpcBackend;
  /** The cached encoding of each member. It never goes stale, because a changed member is a new object. */
  readonly #encoded = new WeakMap<Member, Uint8Array>();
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
    return Buffer.concat([head, ...members.map((member) => this.#member(member))]);
  }

  #member(member: Member): Uint8Array {
    let bytes = this.#encoded.get(member);
    if (bytes === undefined) {
      bytes = encodeValues(valueOf(memberShape, rpcMember(member)));
      this.#encoded.set(member, bytes);
    }
    return bytes;
  }
}

/** Converts a member to the RPC format. Serf has no status `suspect`, so a suspected member is reported as `alive`. */
export function rpcMember(member: Member): RpcMember {
  const { versions } = member;
  return {
    Name: member.name,
    Addr: ipToBytes(member.ip),
    Port: member.port,
    Tags: member.tags,
    Status: member.memberState,
    ProtocolMin: versions.protocolMin,
    ProtocolMax: versions.protocolMax,
    ProtocolCur: versions.protocolCurrent,
    DelegateMin: versions.delegateMin,
    DelegateMax: versions.delegateMax,
    DelegateCur: versions.delegateCurrent,
  };
}
