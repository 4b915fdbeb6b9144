/** Reads a member from a persisted snapshot. In JSON, its tags are an object, and its `meta` is base64. */

import type { Member } from '../model/member.ts';

/** Every runtime has this function, but only the types of a host declare it. */
declare function atob(base64: string): string;

/** Returns the member with the types of {@link Member}. A member that did not pass through JSON is returned as it is. */
export function storedMember(stored: Member): Member {
  const { tags, meta } = stored as { readonly tags: object; readonly meta: unknown };
  if (typeof meta !== 'string') return stored;
  const member: Member = {
    ...stored,
    tags: withJson(new Map<string, string>(Object.entries(tags)), () => tags),
    meta: Uint8Array.from(atob(meta), (character) => character.charCodeAt(0)),
  };
  return withJson(member, function () {
    return { ...this, meta };
  });
}

/** Copies a member with some changes. A spread would lose its `toJSON`. */
export function changedMember(member: Member, changes: Partial<Member>): Member {
  return Object.defineProperties({} as Member, {
    ...Object.getOwnPropertyDescriptors(member),
    ...Object.getOwnPropertyDescriptors(changes),
  });
}

/** Lets a value be stored again, in the form in which it was read. */
function withJson<T extends object>(value: T, toJSON: (this: T) => object): T {
  return Object.defineProperty(value, 'toJSON', { value: toJSON });
}
