/** The program's side of `ordered-child.ts`. It does not import Folkmoot, because programs use different builds. */

import { Socket } from 'node:net';

export function takeOrders(orders) {
  process.on('message', async ({ id, order, args }) => {
    try {
      const value = await orders[order](...args);
      if (value instanceof Socket) process.send({ id }, value);
      else process.send({ id, value });
    } catch (error) {
      process.send({ id, error: error?.toRecord?.() ?? String(error?.stack ?? error) });
    }
  });
  process.on('disconnect', () => process.exit(0));
  process.send({ id: 0 });
}
