/** A server of examples/partitioned-log in the simulator. */

import { folder } from './simulated-disk.ts';
import type { SimulatedDisk } from './simulated-disk.ts';

const load = (file: string): Promise<unknown> =>
  import(new URL(`../../../examples/partitioned-log/${file}`, import.meta.url).href);
const { startLog } = (await load('server.mjs')) as {
  startLog(this: void, registry: object, port: number, store: object): Promise<unknown>;
};
const { Store } = (await load('store.mjs')) as {
  Store: new (folder: string, fs: object) => object;
};

export function startLogOn(disk: SimulatedDisk, registry: object): Promise<unknown> {
  return startLog(registry, 80, new Store(folder, disk.mount()));
}
