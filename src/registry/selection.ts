/** Selects instances, and rates how reliable they are, before a strategy orders them. */

import { nameKey } from '../model/service.ts';
import type { ResolveOptions, ServiceInstance } from './api.ts';

export interface Selection {
  /** The {@link nameKey} of each. */
  readonly tags: readonly string[];
  /** `undefined`: any. */
  readonly zone: string | undefined;
  readonly hasPort: boolean;
  readonly healthy: NonNullable<ResolveOptions['healthy']>;
}

export function selectionOf({
  tag = [],
  zone,
  hasPort = false,
  healthy = true,
}: Pick<ResolveOptions, 'tag' | 'zone' | 'hasPort' | 'healthy'>): Selection {
  return {
    tags: typeof tag === 'string' ? [nameKey(tag)] : [...new Set(tag.map(nameKey))],
    zone,
    hasPort,
    healthy,
  };
}

/** Whether an instance has the requested tags, zone and port, regardless of its state. */
export function isMeant(
  instance: ServiceInstance<unknown>,
  { tags, zone, hasPort }: Selection,
): boolean {
  if (hasPort && instance.port === 0) return false;
  if (zone !== undefined && instance.zone !== zone) return false;
  return tags.every((tag) => instance.tags.some((own) => nameKey(own) === tag));
}

/** Whether an instance is in a requested state. */
export function isFit(instance: ServiceInstance<unknown>, { healthy }: Selection): boolean {
  switch (healthy) {
    case false:
      return true;
    case true:
      return isHealthy(instance);
    case 'passing':
      return isHealthy(instance) && instance.status === 'passing';
    default:
      return healthy satisfies never;
  }
}

/**
 * Whether an instance can be used: it is serving and not critical, and its member has not failed, or is held
 * by a freeze.
 */
export function isHealthy(instance: ServiceInstance<unknown>): boolean {
  const { mode, status, nodeStatus, isStale } = instance;
  return mode === 'serving' && status !== 'critical' && (nodeStatus !== 'failed' || isStale);
}

/**
 * Whether `minHealthy` may add an instance that is not healthy: not if it is draining or in maintenance,
 * which its owner has decided.
 */
export function mayFillUp({ mode }: ServiceInstance<unknown>): boolean {
  return mode === 'serving';
}

/**
 * The level of doubt about an instance. Lower ones are preferred, whatever the strategy: 0 for healthy ones,
 * then those of suspected or leaving members, then those of failed members that are held by a freeze, then
 * unhealthy ones.
 */
export function doubt(instance: ServiceInstance<unknown>): number {
  if (instance.mode !== 'serving') return 6;
  if (instance.nodeStatus === 'failed' && !instance.isStale) return 5;
  const isCritical = instance.status === 'critical';
  if (instance.isStale) return isCritical ? 4 : 2;
  if (isCritical) return 3;
  return instance.nodeStatus === 'alive' ? 0 : 1;
}
