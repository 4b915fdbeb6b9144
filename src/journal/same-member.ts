/** Compares member records: either all fields, or only the fields of an alive message. */

import { sameAddress } from '../model/addresses/address.ts';
import { sameBytes } from '../utils/bytes.ts';
import { sameTags } from '../model/members/member.ts';
import type { Member, Versions } from '../model/members/member.ts';

/** Whether two records have the same content. */
export function sameMember(a: Member, b: Member): boolean {
  return (
    a.name === b.name &&
    a.nodeState === b.nodeState &&
    a.memberState === b.memberState &&
    a.status === b.status &&
    a.statusTime === b.statusTime &&
    a.nodeStateSince === b.nodeStateSince &&
    a.goneSince === b.goneSince &&
    sameDescription(a, b)
  );
}

/** Whether two records have the same incarnation, address, tags (decoded and as bytes) and versions. */
export function sameDescription(a: Member, b: Member): boolean {
  return (
    a.incarnation === b.incarnation &&
    sameAddress(a, b) &&
    sameBytes(a.meta, b.meta) &&
    sameTags(a.tags, b.tags) &&
    sameVersions(a.versions, b.versions)
  );
}

function sameVersions(a: Versions, b: Versions): boolean {
  return (Object.keys(a) as (keyof Versions)[]).every((key) => a[key] === b[key]);
}
