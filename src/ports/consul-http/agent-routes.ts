/** The endpoints that describe or control the agent itself. */

import { map } from 'rxjs';

import { formatAddress, unmapIp } from '../../model/addresses/address.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { agentHealthRoutes } from './agent-health.ts';
import { agentServiceRoutes } from './agent-services.ts';
import { RouteResponse } from './route-response.ts';
import type { ConsulCluster } from './cluster.ts';
import { ConsulError, assertDatacenter, flagOf } from './consul-request.ts';
import type { ApiRequest } from './consul-request.ts';
import { consulMetrics } from './metrics-response.ts';
import { agentCoordinateRoutes, coordinateShape } from './coordinate-routes.ts';
import { fireRoutes } from './event-routes.ts';
import { targetsOf } from './prometheus-targets.ts';
import type { AgentRoute, Routes } from './route.ts';
import { refuseFilter } from './scope.ts';
import { consulVersion, memberShape, metaOf, nodeId } from './shapes.ts';

export const agentRoutes: Routes<AgentRoute> = {
  ...agentServiceRoutes,
  ...agentHealthRoutes,
  ...agentCoordinateRoutes,
  ...fireRoutes,
  // Report this node as the leader, because start-up scripts wait for a leader before they use an agent.
  'status/leader': ofDatacenter(({ node }) => formatAddress(node.address)),
  'status/peers': ofDatacenter(({ node }) => [formatAddress(node.address)]),
  'prometheus/http_sd': ofDatacenter((cluster, query) => targetsOf(query, cluster)),
  'catalog/datacenters': read(({ datacenter }) => [datacenter]),
  'catalog/register': { method: 'PUT', run: refuseExternal },
  'catalog/deregister': { method: 'PUT', run: refuseExternal },
  'agent/self': { method: 'GET', run: (_, cluster) => selfOf(cluster) },
  'agent/metrics': { method: 'GET', run: ({ query }, { node }) => consulMetrics(node, query) },
  'agent/members': { method: 'GET', run: async ({ query }, cluster) => membersOf(query, cluster) },
  'agent/join': {
    method: 'PUT',
    run: async (_, { node }, address) => {
      await node.join([address]);
    },
  },
  'agent/force-leave': {
    method: 'PUT',
    run: async ({ query }, { node }, name) => {
      const { known } = await node.forceLeave(name, { prune: flagOf(query, 'prune') });
      if (!known) throw new ConsulError(500, `agent: No node found with name '${name}'`);
    },
  },
  'agent/leave': { method: 'PUT', run: leave },
  'agent/reload': {
    method: 'PUT',
    run: async (_, { actions }) => {
      if (actions === undefined) throw new ConsulError(501, embedded);
      // A fault of the files is not a fault of the request.
      await actions.reload().catch((error: unknown) => {
        throw new ConsulError(500, errorMessage(error));
      });
    },
  },
  'agent/monitor': { method: 'GET', run: async ({ query }, cluster) => monitor(query, cluster) },
};

const embedded = 'This node is embedded in a program, which has its own configuration and log';

function read(answer: (cluster: ConsulCluster) => unknown): AgentRoute {
  return { method: 'GET', run: async (_, cluster) => answer(cluster) };
}

/** An endpoint that describes the whole datacenter, so it cannot answer for another. */
function ofDatacenter(
  answer: (cluster: ConsulCluster, query: URLSearchParams) => unknown,
): AgentRoute {
  const run: AgentRoute['run'] = async ({ query }, cluster) => {
    assertDatacenter(query, cluster.datacenter);
    return answer(cluster, query);
  };
  return { method: 'GET', needsCluster: true, run };
}

async function refuseExternal(): Promise<never> {
  const text =
    'Folkmoot lists what its members offer. To offer a service outside the cluster, register it at any agent with its Address, its Port and a Check: PUT /v1/agent/service/register';
  throw new ConsulError(501, text);
}

/** Lists the members. With `?wan`, each name gets the suffix `.<datacenter>`, as in Consul's WAN pool. */
function membersOf(query: URLSearchParams, { node, datacenter }: ConsulCluster): readonly object[] {
  refuseFilter(query);
  // Consul ignores `?wan` without a value.
  const suffix = query.get('wan') && flagOf(query, 'wan') ? `.${datacenter}` : '';
  return node.members$
    .getSnapshot()
    .map((member) => ({ ...memberShape(member, datacenter), Name: member.name + suffix }));
}

async function selfOf(cluster: ConsulCluster): Promise<object> {
  const { node, datacenter } = cluster;
  const { local } = node;
  const coordinate = (await cluster.coordinates()).get(node.name);
  return {
    Config: {
      Datacenter: datacenter,
      NodeName: node.name,
      NodeID: nodeId(local),
      Server: false,
      Revision: '',
      Version: consulVersion,
    },
    DebugConfig: { BindAddr: unmapIp(node.bound.ip) },
    Coord: coordinate === undefined ? null : coordinateShape(coordinate),
    Member: memberShape(local, datacenter),
    // All values in `Stats` are strings, because some clients fail on other types.
    Stats: {
      agent: { name: 'folkmoot' },
      consul: { leader_addr: formatAddress(node.address), server: 'false' },
      serf_lan: { members: String(node.members.size) },
    },
    Meta: metaOf(local.tags),
    xDS: { SupportedProxies: {} },
  };
}

/** Makes the node leave the cluster. A standalone agent then sends the response and exits. */
async function leave(_: ApiRequest, { node, actions }: ConsulCluster): Promise<RouteResponse> {
  await node.leave();
  return new RouteResponse(200, '', {}, () => actions?.end());
}

function monitor(query: URLSearchParams, { actions }: ConsulCluster): RouteResponse {
  if (actions === undefined) throw new ConsulError(501, embedded);
  const level = query.get('loglevel') || 'INFO';
  const lines = actions.monitor(level);
  if (lines === undefined) throw new ConsulError(400, `Unknown log level: ${level}`);
  return new RouteResponse(200, lines.pipe(map((line) => `${line}\n`)), {
    'Content-Type': 'text/plain',
  });
}
