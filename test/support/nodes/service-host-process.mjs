/** The process that `service-host.ts` starts: one Folkmoot node with its registry, on orders over IPC. */

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { takeOrders } from '../processes/take-orders.mjs';

/** Change-sets and log lines kept. */
const notesMax = 20_000;

/** Services that `churn` has at most at once; the registry's default limit is 64. */
const churnSlots = 40;

const killer = new BroadcastChannel('folkmoot-test-kill');
const log = [];
const watched = [];
let node;
let registry;

const orders = {
  async create(options, registryOptions) {
    const note = (level) => (fields, text) => {
      if (log.length < notesMax) log.push({ level, text: text ?? String(fields) });
    };
    const logger = Object.fromEntries(
      ['debug', 'info', 'warn', 'error'].map((level) => [level, note(level)]),
    );
    node = await createNode({ logger, profile: 'local', ...options });
    registry = await createRegistry(node, registryOptions);
    const { ip, port } = node.address;
    return `${ip}:${port}`;
  },
  join: (addresses) => node.join(addresses),
  leave: () => node.leave(),
  shutdown: () => node.shutdown(),
  statuses: () => Object.fromEntries([...node.members.values()].map((m) => [m.name, m.status])),
  log: () => log,
  restarts: async () => (await node.stats()).restarts,

  async register(input) {
    await registry.register(input);
  },
  async report(id, check, statuses) {
    for (const status of statuses) await registry.registrations.get(id).report(check, status);
  },
  update: (id, change) => registry.registrations.get(id).update(change),
  deregister: (id) => registry.registrations.get(id).deregister(),
  drain: (options) => registry.drain(options),
  resolve: (service, options) => registry.resolve(service, options),
  outputs: (instance) => registry.outputs(instance),
  stats: () => registry.stats(),
  watch(service, options) {
    registry.watch(service, options).subscribe(({ added, removed, changed, instances }) => {
      if (watched.length >= notesMax) return;
      const [a, r, c, all] = [added, removed, changed, instances].map((some) => some.map(nameOf));
      watched.push({ at: Date.now(), service, added: a, removed: r, changed: c, instances: all });
    });
  },
  freeze: () => registry.freeze,
  watched: (service) => watched.filter((note) => note.service === service),

  /** Everything that is known, as text to compare. */
  catalogue: () =>
    [...registry.services.keys()]
      .flatMap((service) => registry.resolve(service, { healthy: false }))
      .map(lineOf)
      .sort(),
  /** What this node itself offers, in the same words. */
  own: () => [...registry.registrations.values()].map(({ instance }) => lineOf(instance)).sort(),

  churn,

  // Asleep rather than busy: the test is about the main thread, not about who gets a core.
  block(ms) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  },
  killWorkers(how) {
    killer.postMessage(how);
  },
};

/**
 * So many registrations and deregistrations a second, for so long. Every id is used once. None is left out: what a
 * busy machine delays is made up for, and at the worst it takes longer.
 */
async function churn(perSecond, ms) {
  const slots = Array.from({ length: churnSlots }, () => ({
    isBusy: false,
    registration: undefined,
  }));
  const counts = { registered: 0, deregistered: 0, errors: [] };
  const startedAt = performance.now();
  const pending = new Set();
  const all = (perSecond * ms) / 1_000;
  for (let done = 0; done < all;) {
    const due = Math.min(all, ((performance.now() - startedAt) / 1_000) * perSecond);
    for (; done < due; done += 1) {
      const slot = slots[Math.floor(Math.random() * churnSlots)];
      const free = slot.isBusy ? slots.find(({ isBusy }) => !isBusy) : slot;
      if (free === undefined) break;
      const step = toggle(free, counts, done).catch((error) => counts.errors.push(String(error)));
      pending.add(step);
      void step.finally(() => pending.delete(step));
    }
    await new Promise((resolve) => {
      setTimeout(resolve, 5);
    });
  }
  await Promise.all(pending);
  return { ...counts, ms: performance.now() - startedAt };
}

async function toggle(slot, counts, serial) {
  slot.isBusy = true;
  try {
    if (slot.registration === undefined) {
      const input = {
        service: `churn-${serial % 7}`,
        id: `c-${serial}`,
        port: 1 + (serial % 60_000),
      };
      slot.registration = await registry.register(input);
      counts.registered += 1;
    } else {
      await slot.registration.deregister();
      slot.registration = undefined;
      counts.deregistered += 1;
    }
  } finally {
    slot.isBusy = false;
  }
}

takeOrders(orders);

function nameOf({ node: owner, id, status, nodeStatus }) {
  return { node: owner, id, status, nodeStatus };
}

function lineOf({ node: owner, id, service, port, epoch, version, mode, status }) {
  return `${owner} ${id} ${service}:${port} ${mode} ${status} ${epoch}/${version}`;
}
