import { capabilityKey, capabilityOf } from '../../catalogue/capability.ts';
import type { Tags } from '../../model/members/member.ts';

/** The tags that a node has once its registry is open. */
export function withRegistryTag(tags: Tags, now: number): Tags {
  return new Map(tags).set(capabilityKey, capabilityOf(now));
}
