/** The process that `folkmoot-host.ts` starts: it runs Folkmoot nodes as an embedding program would, on orders over IPC. */

import { closeSync, fstatSync, existsSync, openSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { writeHeapSnapshot } from 'node:v8';
import { createNode } from 'folkmoot';
import { metricsText } from 'folkmoot/metrics';
import { takeOrders } from '../processes/take-orders.mjs';

/** A smaller one is no jump. */
const jumpMsMin = 1_000;
/** Notes kept for each node. */
const notesMax = 20_000;

const nodes = new Map();
/** Descriptors that were taken so that there are none. */
const hoard = [];
const killer = new BroadcastChannel('folkmoot-test-kill');
const clock = new BroadcastChannel('folkmoot-test-clock');

/** Some tens of megabytes, so that collections and snapshots take long. */
const ballastObjects = 300_000;
const work = {
  loop: () => undefined,
  garbage(ballast) {
    // New ones in old places: each has to be moved, and found again.
    for (let index = 0; index < ballast.length; index += 3)
      ballast[index] = { index, text: `${index}` };
  },
  'heap snapshot': () => writeHeapSnapshot('/dev/null'),
};

const orders = {
  async create(_, options) {
    const log = [];
    const note =
      (level) =>
      (fields, text = '') => {
        if (log.length < notesMax) log.push({ level, fields, text });
      };
    const logger = {
      debug: note('debug'),
      info: note('info'),
      warn: note('warn'),
      error: note('error'),
    };
    const node = await createNode({ logger, ...options });
    const record = { node, log, events: [], suspicions: [] };
    nodes.set(options.name, record);
    node.member$.subscribe((event) => record.events.push(told(event)));
    node.suspicion$.subscribe((event) => record.suspicions.push(told(event)));
    return { address: textOf(node.address) };
  },
  join: ({ node }, addresses) => node.join(addresses),
  leave: ({ node }) => node.leave(),
  shutdown: ({ node }) => node.shutdown(),
  forceLeave: ({ node }, name, options) => node.forceLeave(name, options),
  setTags: ({ node }, tags) => node.setTags(tags),
  members: ({ node }) => [...node.members.values()],
  events: ({ events }) => events,
  suspicions: ({ suspicions }) => suspicions,
  why: ({ node }, name) => node.why(name).explain(),
  log: ({ log }) => log,
  state: ({ node }) => node.state,
  stats: ({ node }) => node.stats(),
  metrics: async ({ node }) => (await metricsText(node)).text,
  async closed({ node }) {
    const reason = await node.closed;
    return reason.kind === 'failed' ? { ...reason, error: reason.error.toRecord() } : reason;
  },
  // Asleep rather than busy: the test is about the main thread, not about who gets a core.
  block(_, ms, lock = '') {
    const cell = new Int32Array(new SharedArrayBuffer(4));
    Atomics.wait(cell, 0, 0, ms);
    while (existsSync(lock)) Atomics.wait(cell, 0, 0, 50);
  },
  /** Keeps the main thread from everything else, with work that hurts in its own way. */
  keepBusy(_, how, ms) {
    const until = performance.now() + ms;
    const ballast = Array.from({ length: how === 'loop' ? 0 : ballastObjects }, (_item, index) => ({
      index,
    }));
    while (performance.now() < until) work[how](ballast);
  },
  async setClock(_, aheadMs) {
    const before = Date.now();
    clock.postMessage(aheadMs);
    // The threads hear of it in a turn of theirs; this one is no exception.
    while (Math.abs(Date.now() - before) < jumpMsMin) await nextTurn();
    return Date.now();
  },
  countSockets(_, descriptors) {
    return [...Array(descriptors).keys()].filter(isSocket).length;
  },
  /** Opens files until there may be no more. */
  takeDescriptors() {
    try {
      for (;;) hoard.push(openSync('/dev/null'));
    } catch (error) {
      return error.code;
    }
  },
  returnDescriptors() {
    for (const descriptor of hoard.splice(0)) closeSync(descriptor);
  },
  killWorkers(_, how) {
    killer.postMessage(how);
  },
};

takeOrders({ run: (order, name, ...args) => orders[order](nodes.get(name), ...args) });

function isSocket(descriptor) {
  try {
    return fstatSync(descriptor).isSocket();
  } catch {
    return false;
  }
}

function told({ kind, members, at, cause }) {
  return { kind, at, names: members.map(({ name }) => name), cause };
}

function textOf({ ip, port }) {
  return ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`;
}
