/** How a service is, in one line for people: what the page and `folkmoot top` say of it. */

import type { ServiceRecord } from './service.ts';

/** What is looked at of an instance. */
export interface Summarised extends Pick<ServiceRecord, 'mode' | 'checks'> {
  readonly node: string;
  readonly nodeStatus: string;
  readonly nodeHealth?: string | undefined;
  readonly maintenanceReason?: string | undefined;
  readonly nodeMaintenanceReason?: string | undefined;
  readonly isStale?: boolean;
}

/** From worst to best. `down`: no instance can be used. `degraded`: some cannot. */
export const serviceLevels = ['down', 'degraded', 'warning', 'passing'] as const;
export type ServiceLevel = (typeof serviceLevels)[number];

export interface ServiceCondition {
  readonly service: string;
  readonly level: ServiceLevel;
  readonly usable: number;
  readonly total: number;
  /** What is wrong; empty if nothing is. */
  readonly trouble: string;
}

/** Number of instances whose trouble is named. */
const namedMax = 2;

/** `usable`: the number of instances that `resolve` returns. */
export function conditionOf(
  service: string,
  instances: readonly Summarised[],
  usable: number,
): ServiceCondition {
  const total = instances.length;
  const trouble = troublesText(instances, ({ node }) => node);
  return { service, level: levelOf(usable, total, trouble), usable, total, trouble };
}

/** The worst first. */
export function byCondition(a: ServiceCondition, b: ServiceCondition): number {
  const byLevel = serviceLevels.indexOf(a.level) - serviceLevels.indexOf(b.level);
  return byLevel || (a.service < b.service ? -1 : 1);
}

/** Why an instance is not as it should be; empty if it is. */
export function troubleOf(instance: Summarised): string {
  const { nodeStatus, mode, checks, nodeHealth } = instance;
  const reason = instance.maintenanceReason || instance.nodeMaintenanceReason;
  if (nodeStatus === 'failed') return 'node failed';
  if (mode === 'draining') return 'draining';
  if (mode === 'maintenance') return reason ? `in maintenance: ${reason}` : 'in maintenance';
  const ill = checks.filter(({ status }) => status !== 'passing');
  if (ill.length > 0) return ill.map(({ name, status }) => `${name} ${status}`).join(', ');
  if (nodeHealth !== undefined) return `node check ${nodeHealth}`;
  if (nodeStatus === 'alive' && instance.isStale === true) return 'not confirmed';
  return nodeStatus === 'alive' ? '' : `node ${nodeStatus}`;
}

/** The troubles of some instances, each after the name of what it is about. */
export function troublesText<T extends Summarised>(
  instances: readonly T[],
  nameOf: (instance: T) => string,
): string {
  const ill = instances
    .filter((one) => troubleOf(one) !== '')
    .map((one) => `${nameOf(one)}: ${troubleOf(one)}`)
    .toSorted();
  const more = ill.length - namedMax;
  return [...ill.slice(0, namedMax), ...(more > 0 ? [`${more} more`] : [])].join('; ');
}

function levelOf(usable: number, total: number, trouble: string): ServiceLevel {
  if (usable === 0) return 'down';
  if (usable < total) return 'degraded';
  return trouble === '' ? 'passing' : 'warning';
}
