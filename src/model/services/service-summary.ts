/** Summarises the health of a service in one line, for the web page and the command line. */

import { withoutLongGone } from '../members/long-gone.ts';
import type { Avoidance } from './avoidance.ts';
import type { CheckStatus, ServiceRecord } from './service.ts';

/** The fields of an instance that the summary uses. */
export interface Summarised extends Pick<ServiceRecord, 'mode' | 'checks'> {
  readonly node: string;
  readonly nodeStatus: string;
  readonly nodeHealth?: string | undefined;
  readonly maintenanceReason?: string | undefined;
  readonly nodeMaintenanceReason?: string | undefined;
  readonly isStale?: boolean;
  readonly isLongGone?: boolean | undefined;
  /** Present if callers avoid the instance. */
  readonly avoidance?: Avoidance | undefined;
}

/** The health levels of a service, worst first. `down`: no instance is usable. `degraded`: only some are usable. */
export const serviceLevels = ['down', 'degraded', 'warning', 'passing'] as const;
export type ServiceLevel = (typeof serviceLevels)[number];

export interface ServiceCondition {
  readonly service: string;
  readonly level: ServiceLevel;
  /** Present if every problem is planned: each instance that has one is in maintenance or draining. */
  readonly isPlanned?: true;
  readonly usable: number;
  readonly total: number;
  /** A description of the instances' problems. Empty if there are no problems. */
  readonly trouble: string;
}

/** Maximum number of instances that a summary lists with their problems. */
const namedMax = 2;

/**
 * Summarises the health of a service. `usable` is the number of instances that `resolve` returns. `unlisted` is the
 * number of further instances, which are known to have no problem.
 */
export function conditionOf(
  service: string,
  listed: readonly Summarised[],
  usable: number,
  unlisted = 0,
): ServiceCondition {
  const instances =
    unlisted === 0
      ? withoutLongGone(listed)
      : listed.filter(({ isLongGone }) => isLongGone !== true);
  const total = instances.length + unlisted;
  const trouble = problemsText(instances, ({ node }) => node);
  const level = levelOf(usable, total, trouble);
  const isPlanned = trouble !== '' && instances.every(hasNoFault);
  return { service, level, ...(isPlanned && { isPlanned }), usable, total, trouble };
}

/** A comparator that sorts services with faults first, then by health level, and then by name. */
export function byCondition(a: ServiceCondition, b: ServiceCondition): number {
  const byFault = Number(hasFault(b)) - Number(hasFault(a));
  const byLevel = serviceLevels.indexOf(a.level) - serviceLevels.indexOf(b.level);
  return byFault || byLevel || (a.service < b.service ? -1 : 1);
}

function hasFault({ level, isPlanned }: ServiceCondition): boolean {
  return level !== 'passing' && isPlanned !== true;
}

interface Ranked extends Summarised {
  readonly id: string;
  readonly status: CheckStatus;
}

type InstanceStatus = CheckStatus | 'failed' | 'maintenance' | 'draining';

/** Summarises the state of an instance in one word. */
export function instanceStatusOf({ nodeStatus, mode, status }: Ranked): InstanceStatus {
  if (nodeStatus === 'failed') return 'failed';
  return mode === 'serving' ? status : mode;
}

const statusOrder = [
  'failed',
  'critical',
  'warning',
  'avoided',
  'maintenance',
  'draining',
  'passing',
];

function statusRank(instance: Ranked): number {
  const status = instanceStatusOf(instance);
  return statusOrder.indexOf(status === 'passing' && instance.avoidance ? 'avoided' : status);
}

/** A comparator that sorts instances by status, node and id. Those of members that failed long ago come last. */
export function worstInstanceFirst(a: Ranked, b: Ranked): number {
  const byAge = Number(a.isLongGone === true) - Number(b.isLongGone === true);
  const byStatus = statusRank(a) - statusRank(b);
  const isBefore = a.node === b.node ? a.id < b.id : a.node < b.node;
  return byAge || byStatus || (isBefore ? -1 : 1);
}

/** Describes the problem of an instance. Returns an empty string if the instance is healthy. */
export function problemOf(instance: Summarised): string {
  const { nodeStatus, mode, checks, nodeHealth } = instance;
  const reason = instance.maintenanceReason || instance.nodeMaintenanceReason;
  if (nodeStatus === 'failed') return 'node failed';
  if (mode === 'draining') return 'draining';
  if (mode === 'maintenance') return reason ? `in maintenance: ${reason}` : 'in maintenance';
  const ill = checks.filter(({ status }) => status !== 'passing');
  if (ill.length > 0) {
    const all =
      nodeHealth === 'critical' ? [...ill, { name: 'node check', status: nodeHealth }] : ill;
    return all
      .toSorted((a, b) => Number(b.status === 'critical') - Number(a.status === 'critical'))
      .map(({ name, status }) => `${name} ${status}`)
      .join(', ');
  }
  if (nodeHealth !== undefined) return `node check ${nodeHealth}`;
  if (nodeStatus === 'alive' && instance.isStale === true) return 'not confirmed';
  if (nodeStatus !== 'alive') return `node ${nodeStatus}`;
  return instance.avoidance === undefined ? '' : `passing, but ${instance.avoidance.text}`;
}

/** Lists the worst few problems as `name: problem`. If there are more problems, appends a text such as `3 more`. */
export function problemsText<T extends Summarised>(
  instances: readonly T[],
  nameOf: (instance: T) => string,
): string {
  const ill = instances
    .filter((one) => problemOf(one) !== '')
    .map((one) => ({ rank: problemRank(one), text: `${nameOf(one)}: ${problemOf(one)}` }))
    .toSorted((a, b) => a.rank - b.rank || (a.text < b.text ? -1 : 1))
    .map(({ text }) => text);
  const more = ill.length - namedMax;
  return [...ill.slice(0, namedMax), ...(more > 0 ? [`${more} more`] : [])].join('; ');
}

/** Ranks the problem of an instance, from 0 for the worst. Planned absences come after all faults. */
function problemRank({ nodeStatus, mode, checks, nodeHealth }: Summarised): number {
  if (nodeStatus === 'failed') return 0;
  if (mode !== 'serving') return 4;
  const statuses = new Set([nodeHealth, ...checks.map(({ status }) => status)]);
  if (statuses.has('critical')) return 1;
  return statuses.has('warning') ? 2 : 3;
}

function hasNoFault(instance: Summarised): boolean {
  const isTakenOut = instance.mode !== 'serving' && instance.nodeStatus !== 'failed';
  return isTakenOut || problemOf(instance) === '';
}

function levelOf(usable: number, total: number, trouble: string): ServiceLevel {
  if (usable === 0) return 'down';
  if (usable < total) return 'degraded';
  return trouble === '' ? 'passing' : 'warning';
}
