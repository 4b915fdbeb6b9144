/** The endpoints `agent/health/service/…`. Their HTTP status code shows the health of a local service. */

import { nameKey } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { ownInstances } from './agent-services.ts';
import { RouteResponse, json } from './route-response.ts';
import { nodeRecordChecks, serviceChecks } from './check-shapes.ts';
import type { HealthCheck } from './check-shapes.ts';
import type { ConsulCluster } from './cluster.ts';
import { wanted } from './consul-request.ts';
import type { AgentRoute, Routes } from './route.ts';
import { agentServiceShape } from './shapes.ts';

export const agentHealthRoutes: Routes<AgentRoute> = {
  'agent/health/service/name': {
    method: 'GET',
    run: async ({ query }, cluster, rest) => {
      const name = wanted(rest, 'service name');
      await cluster.context.own.refresh();
      const services = ownInstances(cluster)
        .filter(({ service }) => nameKey(service) === nameKey(name))
        .map((instance) => healthOf(instance, cluster));
      if (services.length > 0) {
        return answer(query, worst(services.map((one) => one.AggregatedStatus)), services);
      }
      const headers = { 'X-Consul-Reason': `ServiceName ${name} Not Found` };
      return json(query, isPlain(query) ? 'critical' : [], 404).with(headers);
    },
  },
  'agent/health/service/id': {
    method: 'GET',
    run: async ({ query }, cluster, rest) => {
      const id = wanted(rest, 'serviceID');
      await cluster.context.own.refresh();
      const instance = ownInstances(cluster).find((one) => one.id === id);
      if (instance !== undefined) {
        const health = healthOf(instance, cluster);
        return answer(query, health.AggregatedStatus, health);
      }
      const reason = `ServiceId ${id} not found`;
      const nothing = { AggregatedStatus: 'critical', Service: null, Checks: null };
      const headers = { 'X-Consul-Reason': reason };
      return json(query, isPlain(query) ? reason : nothing, 404).with(headers);
    },
  },
};

/** Maps Consul's service statuses to HTTP status codes. The entries are ordered from best to worst. */
const codes = { passing: 200, warning: 429, critical: 503, maintenance: 503 } as const;

type Health = keyof typeof codes;

const healths = Object.keys(codes) as readonly Health[];

function worst(statuses: readonly Health[]): Health {
  return healths.findLast((health) => statuses.includes(health)) ?? 'passing';
}

function healthOf(instance: ServiceInstance, { context }: ConsulCluster) {
  const checks = [...nodeRecordChecks(instance.node, context), ...serviceChecks(instance, context)];
  // Consul recognises maintenance by the id of a check, whatever its type.
  const statuses = checks.map(({ CheckID, Status }) =>
    /^_(?:node_maintenance$|service_maintenance:)/.test(CheckID) ? 'maintenance' : Status,
  );
  return {
    AggregatedStatus: worst(statuses),
    Service: agentServiceShape(instance),
    Checks: checks.map(agentCheckShape),
  };
}

/** The empty check definition that Consul returns on the endpoints `agent/health/service/…`. */
const noDefinition = {
  Interval: '0s',
  Timeout: '0s',
  DeregisterCriticalServiceAfter: '0s',
  HTTP: '',
  Header: null,
  Method: '',
  Body: '',
  TLSSkipVerify: false,
  TCP: '',
};

function agentCheckShape(check: HealthCheck): object {
  const ServiceTags = check.ServiceTags.length === 0 ? null : check.ServiceTags;
  const empty = { Type: '', Definition: noDefinition, CreateIndex: 0, ModifyIndex: 0 };
  return { ...check, ServiceTags, ...empty };
}

function answer(query: URLSearchParams, health: Health, value: unknown): RouteResponse {
  const status = codes[health];
  const found = isPlain(query)
    ? new RouteResponse(status, health, { 'Content-Type': 'text/plain' })
    : json(query, value, status);
  return found.with({ 'X-Consul-Reason': health });
}

function isPlain(query: URLSearchParams): boolean {
  return query.get('format') === 'text';
}
