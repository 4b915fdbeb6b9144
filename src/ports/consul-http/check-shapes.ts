/** Health checks in the JSON format of Consul. */

import { withoutHealthText } from '../../model/checks/health-text.ts';
import type { Member } from '../../model/members/member.ts';
import type { CheckStatus, CheckSummary } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { indexes } from './shapes.ts';
import type { ShapeContext } from './shapes.ts';

export type HealthCheck = ReturnType<typeof checkShape>;

/**
 * The checks of a node: `serfHealth`, which shows whether the node is alive, plus {@link nodeRecordChecks}.
 *
 * @param hasStaleServices Whether the member has failed, but the registry still lists its services. If so, `serfHealth` stays
 * `passing`, so that clients keep using these services.
 */
export function nodeChecks(
  member: Member,
  context: ShapeContext,
  hasStaleServices = member.status === 'failed' && context.hasStaleServices(member.name),
): readonly HealthCheck[] {
  const problem = `Agent not live or unreachable${hasStaleServices ? '; its services are kept for now' : ''}`;
  const serf = checkShape(
    {
      node: member.name,
      id: 'serfHealth',
      name: 'Serf Health Status',
      status: serfStatus(member, hasStaleServices),
      output: isWell(member) ? 'Agent alive and reachable' : problem,
    },
    context.index(`node/${member.name}`),
  );
  return [serf, ...nodeRecordChecks(member.name, context)];
}

/** The checks that were registered for the node itself. A node in maintenance mode gets one extra check. */
export function nodeRecordChecks(node: string, context: ShapeContext): readonly HealthCheck[] {
  const record = context.nodeRecord(node);
  if (record === undefined) return [];
  const checks = record.checks.map((check) => toConsulCheck(check, record, context));
  const { nodeMaintenanceReason: reason } = record;
  if (reason !== undefined) {
    const notes = reason || noReason('node');
    checks.unshift({ node, id: '_node_maintenance', name: 'Node Maintenance Mode', notes, ...out });
  }
  return checks.map((check) => checkShape(check, context.index(`node/${node}`)));
}

/** The checks of an instance. An instance that is draining or in maintenance mode gets one extra check. */
export function serviceChecks(
  instance: ServiceInstance,
  context: ShapeContext,
): readonly HealthCheck[] {
  const { node, id } = instance;
  const checks = instance.checks.map((check) => toConsulCheck(check, instance, context));
  const notes = maintenanceReason(instance, context);
  if (notes !== undefined) {
    const name = 'Service Maintenance Mode';
    checks.unshift({ node, id: `_service_maintenance:${id}`, name, notes, ...out });
  }
  return checks.map((check) => checkShape({ ...check, instance }, context.indexOf(instance)));
}

/** Counts the checks that `health/service` shows for the instances, without the cost of the checks' other fields. */
export function countChecks(
  instances: readonly ServiceInstance[],
  context: ShapeContext,
): Record<CheckStatus, number> {
  const counts = { passing: 0, warning: 0, critical: 0 };
  const add = (checks: ServiceInstance['checks']): void => {
    // V8 iterates over a frozen array many times slower than it reads one by index.
    for (let at = 0; at < checks.length; at += 1) counts[(checks[at] as CheckSummary).status] += 1;
  };
  for (const instance of instances) {
    add(instance.checks);
    if (maintenanceReason(instance, context) !== undefined) counts[out.status] += 1;
    const member = context.member(instance.node);
    if (member === undefined) continue;
    counts[serfStatus(member, instance.isStale)] += 1;
    const record = context.nodeRecord(member.name);
    if (record === undefined) continue;
    add(record.checks);
    if (record.nodeMaintenanceReason !== undefined) counts[out.status] += 1;
  }
  return counts;
}

function isWell({ status }: Member): boolean {
  return status !== 'failed' && status !== 'left';
}

function serfStatus(member: Member, hasStaleServices: boolean): CheckStatus {
  return isWell(member) || hasStaleServices ? 'passing' : 'critical';
}

const out = { status: 'critical', type: 'maintenance' } as const;

/** Converts a check to Consul's format. Outputs are not gossiped, so a check of another node has an empty output. */
function toConsulCheck(
  check: CheckSummary,
  instance: ServiceInstance,
  context: ShapeContext,
): Check {
  const { name, status, id = name, title, notes = '', kind = '' } = check;
  const last = context.own.outputOf(instance, name);
  // Hide the output if the check's status has changed since the output was recorded.
  const output = last?.status === status ? last.output : '';
  return {
    node: instance.node,
    id,
    name: title ?? titleOf(name, instance),
    status,
    notes,
    output: context.isForStranger === true ? withoutHealthText({ name, kind, output }) : output,
    type: kind,
  };
}

/** The default display name that Consul gives a check. */
function titleOf(check: string, { id, service }: ServiceInstance): string {
  const isUnnamed = check === `service:${id}` || check.startsWith(`service:${id}:`);
  return isUnnamed ? `Service '${service}' check` : check;
}

/**
 * Returns the reason why an instance is draining or in maintenance. Returns `undefined` if the instance is serving.
 * Also returns `undefined` if the instance is in maintenance only because its whole node is in maintenance.
 */
function maintenanceReason(instance: ServiceInstance, context: ShapeContext): string | undefined {
  const { mode, node, maintenanceReason: reason } = instance;
  if (mode === 'serving') return undefined;
  if (mode === 'draining') return 'It is draining.';
  const isByNode = context.nodeRecord(node)?.nodeMaintenanceReason !== undefined;
  return reason === undefined && isByNode ? undefined : reason || noReason('service');
}

/** Consul's default message for maintenance without a reason. */
function noReason(what: 'node' | 'service'): string {
  return `Maintenance mode is enabled for this ${what}, but no reason was provided. This is a default message.`;
}

interface Check {
  readonly node: string;
  readonly id: string;
  readonly name: string;
  readonly status: CheckStatus;
  readonly notes?: string;
  readonly output?: string;
  readonly type?: string;
  readonly instance?: ServiceInstance;
}

function checkShape(check: Check, index: number) {
  const { node, id, name, status, notes = '', output = '', type = '', instance } = check;
  return {
    Node: node,
    CheckID: id,
    Name: name,
    Status: status,
    Notes: notes,
    Output: output,
    ServiceID: instance?.id ?? '',
    ServiceName: instance?.service ?? '',
    ServiceTags: instance?.tags ?? [],
    Type: type,
    Definition: {},
    ...indexes(index),
  };
}
