/** Decides which changes of an instance belong into the history of services. */

import { instanceStatusOf } from '../../model/services/service-summary.ts';
import type { ServiceInstance } from '../api.ts';
import type { InstanceChange } from '../view/service-index.ts';

export type EventKind =
  | 'came'
  | 'restarted'
  | 'went'
  | 'drained'
  | 'returned'
  | 'maintenance'
  | 'failed'
  | 'critical'
  | 'warning'
  | 'recovered'
  | 'requested';

/** What happened to one instance. It does not hold the instance, whose record may be large. */
export interface InstanceEvent {
  /** Unix milliseconds. */
  readonly at: number;
  readonly kind: EventKind;
  readonly service: string;
  readonly node: string;
  readonly id: string;
  readonly epoch: number;
  /** The instance's status afterwards, or `gone`. */
  readonly status: string;
  /** The names of the checks that have caused the event. */
  readonly checks: readonly string[];
  /** For `requested`: who has asked for what. */
  readonly request?: string;
}

const noChecks: readonly string[] = [];

/** Returns `undefined` for a change that leaves the process and its status as they were, such as a new tag. */
export function eventOf({ before, now }: InstanceChange, at: number): InstanceEvent | undefined {
  const kind = kindOf(before, now);
  if (kind === undefined) return undefined;
  const instance = (now ?? before) as ServiceInstance; // A change has at least one of them.
  const { service, node, id, epoch } = instance;
  const status = now === undefined ? 'gone' : instanceStatusOf(now);
  let checks = noChecks;
  if (kind === 'critical' || kind === 'warning') checks = checksBehind(instance);
  if (kind === 'recovered' && before !== undefined) checks = checksBehind(before);
  return { at, kind, service, node, id, epoch, status, checks };
}

export function requestEventOf(
  { service, node, id, epoch }: ServiceInstance,
  request: string,
  at: number,
): InstanceEvent {
  const event = { at, service, node, id, epoch, request };
  return { ...event, kind: 'requested', status: 'changed', checks: noChecks };
}

function kindOf(
  before: InstanceChange['before'],
  now: InstanceChange['now'],
): EventKind | undefined {
  if (now === undefined) return 'went';
  if (before === undefined) return 'came';
  if (before.epoch !== now.epoch) return 'restarted';
  const [was, status] = [instanceStatusOf(before), instanceStatusOf(now)];
  if (status === was) return undefined;
  if (status === 'draining') return 'drained';
  if (status !== 'passing') return status;
  return was === 'critical' || was === 'warning' ? 'recovered' : 'returned';
}

/** The checks that give an instance its status. */
function checksBehind({ checks, status, nodeHealth }: ServiceInstance): readonly string[] {
  const names = checks.filter((check) => check.status === status).map(({ name }) => name);
  return nodeHealth === status ? [...names, 'of the node'] : names;
}
