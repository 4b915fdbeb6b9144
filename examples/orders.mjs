// Three servers sell the same seats at the same time, without asking each other. Each server announces its orders as
// events, and each receives the events in a different order. All three still end with the same seating plan: the order
// with the lowest Lamport time wins, and the server's name breaks a tie.
//
//   node orders.mjs
// Packages: folkmoot, rxjs
import { createNode, defineEvent, formatAddress } from 'folkmoot';
import { lastValueFrom, reduce, take } from 'rxjs';

const order = defineEvent('order');

/** Adds an order to the plan. The final plan does not depend on the order in which the events arrive. */
function assign(plan, event) {
  const holder = plan.get(event.payload.seat);
  if (holder !== undefined && isBefore(holder, event)) return plan;
  return new Map(plan).set(event.payload.seat, event);
}

function isBefore(one, other) {
  if (one.time !== other.time) return one.time < other.time;
  return one.payload.server < other.payload.server;
}

const names = ['ada', 'ben', 'cyd'];
const seats = ['A1', 'A2', 'A3'];

const nodes = await Promise.all(names.map((name) => createNode({ name, bind: '127.0.0.1:0' })));
const addresses = nodes.map(({ address }) => formatAddress(address));
await Promise.all(nodes.map((node) => node.join(addresses)));

const plans = nodes.map((node) =>
  lastValueFrom(node.on(order).pipe(take(names.length * seats.length), reduce(assign, new Map()))),
);
// Each server starts with a different seat, and does not wait for the events of the others.
for (const [index, node] of nodes.entries()) {
  const server = node.name;
  for (const seat of [...seats.slice(index), ...seats.slice(0, index)]) {
    void node.emit(order, { server, seat, buyer: `a guest of ${server}` });
  }
}
for (const [index, plan] of (await Promise.all(plans)).entries()) {
  const held = seats.map((seat) => `${seat}: ${plan.get(seat).payload.buyer}`);
  console.log(`${names[index]} has ${held.join(', ')}`);
}
await Promise.all(nodes.map((node) => node[Symbol.asyncDispose]()));
