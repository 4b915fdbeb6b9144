/** The process that `registry-member.ts` starts: one Folkmoot node, with a registry once told, on orders over IPC. */

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { takeOrders } from '../processes/take-orders.mjs';

/** Failures that are written down. */
const failuresMax = 1_000;

let node;
let registry;
const registrations = new Map();
const failures = [];

const orders = {
  async start(options) {
    node = await createNode({ logger: false, ...options });
  },
  async open(options) {
    registry = await createRegistry(node, options);
    node.member$.subscribe(({ kind, members }) => {
      if (kind !== 'member-failed' || failures.length >= failuresMax) return;
      // In the very turn of the news: what can still be resolved of those that failed?
      for (const { name } of members) failures.push({ name, resolved: resolvedOf(name) });
    });
  },
  join: (addresses) => node.join(addresses),
  members: () => [...node.members.values()],
  async register(service) {
    registrations.set(service.id ?? service.service, await registry.register(service));
  },
  update: (id, change) => registrations.get(id).update(change),
  report: (id, check, status, output) => registrations.get(id).report(check, status, output),
  async deregister(id) {
    await registrations.get(id).deregister();
    registrations.delete(id);
  },
  /** All that is known, in any state, as plain values ordered by node and id. */
  catalogue: () => known().map(plain),
  /** What this node itself offers. */
  own: () => [...registrations.values()].map(({ instance }) => plain(instance)).sort(byPlace),
  resolve: (service) => registry.resolve(service).map(plain).sort(byPlace),
  outputs: (place) => registry.outputs(place),
  failures: () => failures,
  stats: () => registry.stats(),
};

takeOrders(orders);

function known() {
  return [...registry.services.keys()]
    .flatMap((service) => registry.resolve(service, { healthy: false }))
    .sort(byPlace);
}

function resolvedOf(name) {
  return [...registry.services.keys()]
    .flatMap((service) => registry.resolve(service))
    .filter((instance) => instance.node === name)
    .map(({ id }) => id);
}

/** Without what differs between observers: how they see the member. */
function plain({ node: owner, service, id, port, tags, meta, weight, zone, mode, ...rest }) {
  const { status, checks, epoch, version } = rest;
  const settings = { port, tags: [...tags], meta: { ...meta }, weight, zone, mode };
  return { node: owner, service, id, ...settings, status, checks: [...checks], epoch, version };
}

function byPlace(a, b) {
  return `${a.node} ${a.id}` < `${b.node} ${b.id}` ? -1 : 1;
}
