/**
 * The process that `registry-plumbing.test.ts` starts: one node that takes part in the catalogue, without
 * a registry on top. It takes orders over IPC and writes down every delta that it is told.
 */

import { createNode, formatAddress } from '../../../build/index.js';
import { internalsOf } from '../../../build/node/internals.js';
import { takeOrders } from '../../support/processes/take-orders.mjs';

const deltas = [];
let inner;

/** A delta as it may be looked at: what it was about. */
function told(delta) {
  const { owner, epoch, from, to, entries } = delta;
  const deleted = entries.flatMap(({ id, body }) => (body === null ? [id] : []));
  deltas.push({
    at: Date.now(),
    owner,
    epoch,
    from,
    to,
    ids: entries.map(({ id }) => id),
    deleted,
  });
}

const orders = {
  async start({ options, join, start }) {
    const node = await createNode(options);
    inner = internalsOf(node);
    inner.feed.catalogue$.subscribe((batch) => batch.forEach(told));
    inner.feed.restored$.subscribe(() => process.send({ event: 'restored' }));
    await inner.runtime.openCatalogue(start);
    await node.join([join]);
    return formatAddress(node.address);
  },
  put: ({ services }) => inner.commands.run({ kind: 'put-services', services, awaitSpread: false }),
  registrar: ({ request }) => inner.runtime.registrar(request),
  deltas: async () => deltas,
  /** Blocks this thread, when it has said so. */
  async block({ ms }) {
    process.send({ event: 'blocking' }, () => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
      process.send({ event: 'unblocked', told: deltas.length });
    });
  },
  async kill({ how }) {
    new BroadcastChannel('folkmoot-test-kill').postMessage(how);
  },
};

takeOrders(orders);
