/** Which copies a mirror has to keep on its target. Pure. */

import { createHash } from 'node:crypto';

import type { CheckSummary } from '../../model/service.ts';
import { isOfNode, writtenChecks } from '../../model/service-node-check.ts';
import { timerMsMax } from '../../model/timer.ts';
import type { ServiceInput, ServiceInstance } from '../../registry/api.ts';
import { byEndpoint, endpointKey, isCopy, mirrorMark } from '../../registry/comparison.ts';
import { candidateNames } from './candidates.ts';

/** What the ids of all copies begin with, before the name of the mirror. */
const idPrefix = 'mirror-';

/**
 * The copies by id. Copies of other mirrors are not copied again, and what stands on the target in its own right needs
 * none: so mirrors in opposite directions leave each other's work alone.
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
 * The ids of the copies that mirrors which have ended have left on the target, by their {@link endpointKey}. They
 * would expire by themselves, but may take the room that the next mirror's copies need.
 */
export function orphanedCopies(target: readonly ServiceInstance[]): ReadonlyMap<string, string> {
  const prefixes = candidateNames(target).map((name) => `${idPrefix}${name}/`);
  const orphans = target.filter(
    (copy) => isCopy(copy) && !prefixes.some((prefix) => copy.id.startsWith(prefix)),
  );
  return new Map(orphans.map((copy) => [endpointKey(copy), copy.id]));
}

/** The longest id that agents before 0.3.0 take. */
const idBytesMax = 128;

/** Readable if it is short enough for every registry. */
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
    // Only the mirror reports them, at each change.
    checks: checksOf(instance).map(({ name, status }) => ({
      name,
      ttlMs: timerMsMax,
      initialStatus: status,
    })),
  };
}

/** A copy is on another node, so the checks of the original's node become one of its own. */
function checksOf(instance: ServiceInstance): readonly CheckSummary[] {
  // The RPC port has added it already.
  return instance.checks.some(isOfNode) ? instance.checks : writtenChecks(instance);
}
