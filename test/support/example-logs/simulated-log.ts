/** A server of examples/partitioned-log in the simulator. */

import type { Partitions } from '../../../src/registry/index.ts';
import { folder } from './simulated-disk.ts';
import type { SimulatedDisk } from './simulated-disk.ts';

const load = (file: string): Promise<unknown> =>
  import(new URL(`../../../examples/partitioned-log/${file}`, import.meta.url).href);
const { startLog } = (await load('server.mjs')) as {
  startLog(
    this: void,
    registry: object,
    port: number,
    store: object,
    options?: object,
  ): Promise<Partitions>;
};
const { Store } = (await load('store.mjs')) as {
  Store: new (folder: string, fs: object) => object;
};

export function startLogOn(
  disk: SimulatedDisk,
  registry: object,
  options?: object,
): Promise<Partitions> {
  return startLog(registry, 80, new Store(folder, disk.mount()), options);
}
