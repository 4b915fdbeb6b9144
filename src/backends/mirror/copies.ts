/** Pure functions that decide which copies a mirror keeps on its target. */

import { createHash } from 'node:crypto';

import type { CheckSummary } from '../../model/service.ts';
import { isOfNode, writtenChecks } from '../../model/service-node-check.ts';
import { timerMsMax } from '../../model/timer.ts';
import type { ServiceInput, ServiceInstance } from '../../registry/api.ts';
import { byEndpoint, endpointKey, isCopy, mirrorMark } from '../../registry/comparison.ts';
import { candidateNames } from './candidates.ts';

/** The id of every copy starts with this prefix, followed by the name of the mirror. */
const idPrefix = 'mirror-';

/**
 * Returns the wanted copies, by id. Copies are never copied again, and an instance that is registered directly on the
 * target needs no copy. Two mirrors in opposite directions therefore do not interfere.
 */
export function wantedCopies(
  source: readonly ServiceInstance[],
  target: readonly ServiceInstance[],
  mirror: string,
): ReadonlyMap<string, ServiceInput> {
  const own = byEndpoint(target.filter((instance) => !isCopy(instance)));
  const originals = byEndpoint(source.filter((instance) => !isCopy(instance)));
  const missing = [...originals].filter(([key]) => !own.has(key)).map(([, instance]) => instance);
  return new Map(
    missing.map((instance) => {
      const id = copyId(mirror, instance);
      return [id, copyOf(instance, id)];
    }),
  );
}

/** The ids of this mirror's copies that another mirror has copied as well. */
export function replacedCopies(
  target: readonly ServiceInstance[],
  mirror: string,
): ReadonlySet<string> {
  const isMine = ({ id }: ServiceInstance): boolean => id.startsWith(`${idPrefix}${mirror}/`);
  const copies = target.filter(isCopy);
  const others = byEndpoint(copies.filter((copy) => !isMine(copy)));
  const replaced = copies.filter((copy) => isMine(copy) && others.has(endpointKey(copy)));
  return new Set(replaced.map(({ id }) => id));
}

/**
 * Returns the ids of the copies that dead mirrors have left on the target, by {@link endpointKey}. These copies would
 * expire eventually, but until then they may use up the room that the new copies need.
 */
export function orphanedCopies(target: readonly ServiceInstance[]): ReadonlyMap<string, string> {
  const prefixes = candidateNames(target).map((name) => `${idPrefix}${name}/`);
  const orphans = target.filter(
    (copy) => isCopy(copy) && !prefixes.some((prefix) => copy.id.startsWith(prefix)),
  );
  return new Map(orphans.map((copy) => [endpointKey(copy), copy.id]));
}

/** The longest id that agents before 0.3.0 accept. */
const idBytesMax = 128;

/** The id contains the original's node and id. If that would be too long, it contains their hash instead. */
function copyId(mirror: string, { node, id }: ServiceInstance): string {
  const original = `${node}/${id}`;
  const prefix = `${idPrefix}${mirror}/`;
  if (Buffer.byteLength(prefix + original) <= idBytesMax) {
    return prefix + original;
  }
  return prefix + createHash('sha256').update(original).digest('hex');
}

function copyOf(instance: ServiceInstance, id: string): ServiceInput {
  const { service, address, port, tags, meta, weight, zone, mode, node } = instance;
  const { taggedAddresses, warningWeight, enableTagOverride } = instance;
  return {
    service,
    id,
    address,
    port,
    tags,
    meta: { ...meta, [mirrorMark]: node },
    weight,
    zone,
    mode,
    ...(taggedAddresses !== undefined && { taggedAddresses }),
    ...(warningWeight !== undefined && { warningWeight }),
    ...(enableTagOverride !== undefined && { enableTagOverride }),
    // The TTL is as long as possible, because the mirror reports each change of status itself.
    checks: checksOf(instance).map(({ name, status }) => ({
      name,
      ttlMs: timerMsMax,
      initialStatus: status,
    })),
  };
}

/** A copy lives on another node, so the checks of the original's node become one extra check of the copy. */
function checksOf(instance: ServiceInstance): readonly CheckSummary[] {
  // Instances from the RPC port already have that extra check.
  return instance.checks.some(isOfNode) ? instance.checks : writtenChecks(instance);
}
