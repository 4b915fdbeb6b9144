/** Pure functions that decide which services a mirror copies to its target registry. */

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
 * Returns the copies that the target should have, by id. Two kinds of instances are not copied: those that are copies
 * themselves, and those that are registered directly on the target. So two mirrors can run in opposite directions.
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

/** Returns the ids of this mirror's copies for which another mirror has a copy of the same instance. */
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
 * expire eventually. Until then, they count towards the target's limits and may block the new copies.
 */
export function orphanedCopies(target: readonly ServiceInstance[]): ReadonlyMap<string, string> {
  const prefixes = candidateNames(target).map((name) => `${idPrefix}${name}/`);
  const orphans = target.filter(
    (copy) => isCopy(copy) && !prefixes.some((prefix) => copy.id.startsWith(prefix)),
  );
  return new Map(orphans.map((copy) => [endpointKey(copy), copy.id]));
}

/** Maximum size of a copy's id, because agents before 0.3.0 accept no longer ids. */
const idBytesMax = 128;

/** Builds a copy's id from the original's node and id. If the result would be too long, uses their hash instead. */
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

/** Returns a copy's checks. The copy is on another node, so one extra check stands for the original's node checks. */
function checksOf(instance: ServiceInstance): readonly CheckSummary[] {
  // Instances that were read from an agent's RPC port already include the extra check for the node.
  return instance.checks.some(isOfNode) ? instance.checks : writtenChecks(instance);
}
