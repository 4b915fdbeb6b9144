/** The endpoints `agent/checks` and `agent/check/…`: the checks of this node and of its services. */

import type { CheckStatus } from '../../model/services/service.ts';
import { filterOf } from './filter-and-sort.ts';
import { fieldsOf, knownFields, parse, textAt } from './body-fields.ts';
import { checkOfDefinition } from './check-body.ts';
import { nodeRecordChecks, serviceChecks } from './check-shapes.ts';
import type { ConsulCluster } from './cluster.ts';
import { ConsulError } from './consul-request.ts';
import type { ApiRequest } from './consul-request.ts';
import { filterFields } from './filter/filter-fields.ts';
import { keysOfHealth } from './keys-of-change.ts';
import type { AgentRoute, Routes } from './route.ts';

export const agentCheckRoutes: Routes<AgentRoute> = {
  'agent/checks': { method: 'GET', run: list },
  'agent/check/register': { method: 'PUT', run: register },
  'agent/check/deregister': { method: 'PUT', run: deregister },
  'agent/check/pass': reporting('passing'),
  'agent/check/warn': reporting('warning'),
  'agent/check/fail': reporting('critical'),
  'agent/check/update': { method: 'PUT', run: update },
};

async function list({ query }: ApiRequest, cluster: ConsulCluster): Promise<object> {
  const test = filterOf(query, filterFields.check);
  const { context, node, registry } = cluster;
  await context.own.refresh();
  const ofServices = registry.offeredBy(node.name).flatMap((one) => serviceChecks(one, context));
  const all = [...nodeRecordChecks(node.name, context), ...ofServices];
  const shown = test === undefined ? all : all.filter(test);
  return Object.fromEntries(shown.map((check) => [check.CheckID, check]));
}

/** Adds a check to this node or to one of its services. The new check replaces any check with the same id. */
async function register({ body }: ApiRequest, cluster: ConsulCluster): Promise<void> {
  const { registry } = cluster;
  const { serviceId, check } = checkOfDefinition(parse(body), cluster);
  if (serviceId !== '' && !registry.registrations.has(serviceId)) {
    throw new ConsulError(500, `ServiceID ${JSON.stringify(serviceId)} does not exist`);
  }
  await registry.own.putCheck(serviceId, check);
}

/**
 * Removes a check, if it exists. As in Consul, removing a maintenance check turns maintenance mode off. A client can
 * also register a check with such an id, as the Consul backend does.
 */
async function deregister(_: ApiRequest, { registry }: ConsulCluster, id: string): Promise<void> {
  const [, serviceId] = /^_service_maintenance:(.+)$/s.exec(id) ?? [];
  const { own } = registry;
  if (id === '_node_maintenance') await own.maintenance(false, '');
  else if (serviceId === undefined || own.check(id)) await own.removeCheck(id);
  else await own.maintenance(false, '', serviceId);
  own.assertStored('check-removal', id);
}

function reporting(status: CheckStatus): AgentRoute {
  return {
    method: 'PUT',
    run: ({ query }, cluster, id) => report(cluster, id, status, query.get('note') ?? ''),
  };
}

async function update({ body }: ApiRequest, cluster: ConsulCluster, id: string): Promise<void> {
  const fields = fieldsOf(parse(body), knownFields(['Status', 'Output']));
  const status = textAt(fields, 'Status');
  if (status !== 'passing' && status !== 'warning' && status !== 'critical') {
    throw new ConsulError(400, `Invalid check status: '${status}'`);
  }
  return report(cluster, id, status, textAt(fields, 'Output'));
}

async function report(
  cluster: ConsulCluster,
  id: string,
  status: CheckStatus,
  output: string,
): Promise<void> {
  const { registration, name } = cluster.registry.own.check(id) ?? {};
  const outputOf = (): string | undefined =>
    registration?.saved?.reports.find(({ check }) => check === name)?.output;
  const before = outputOf();
  if (registration === undefined || name === undefined || before === undefined) {
    throw new ConsulError(500, `CheckID ${JSON.stringify(id)} does not have associated TTL`);
  }
  await registration.report(name, status, output);
  // Wake the blocking queries if the check's output has changed. Nothing else would wake them, because outputs are not
  // part of the gossiped catalogue.
  if (outputOf() !== before) cluster.ownChanged(registration, keysOfHealth);
}
