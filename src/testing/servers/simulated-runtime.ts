/** The runtime of a node on a simulated machine. It is the inline runtime, with the simulator instead of sockets. */

import { Engine } from '../../core/engine.ts';
import type { StartRuntime } from '../../node/start-runtime.ts';
import { startInline } from '../../workers/inline-host.ts';
import { transportCounters } from '../../workers/transport.ts';
import type { Transport } from '../../workers/transport.ts';
import type { Cluster } from '../cluster.ts';
import type { SimulatedNode } from '../simulated-node.ts';
import { SimulatedDriver } from './simulated-driver.ts';
import { simulatedRegistrar } from './simulated-registrar.ts';
import type { VirtualProcess } from './virtual-process.ts';

export interface SimulatedRuntimeParts {
  readonly cluster: Cluster;
  readonly machine: SimulatedNode;
  readonly process: VirtualProcess;
}

/** Must be called in `process`. */
export function simulatedRuntime({
  cluster,
  machine,
  process,
}: SimulatedRuntimeParts): StartRuntime {
  return (options, listener) =>
    startInline(options, listener, {
      transport: () => nothing,
      createDriver: (driver) => new SimulatedDriver(driver, { world: cluster, machine, process }),
      createEngine: (engineOptions, now, keyring) => {
        cluster.locate(machine, engineOptions.advertise.ip);
        const dependencies = machine.awaken(engineOptions, keyring);
        const engine = new Engine(engineOptions, dependencies, now);
        machine.take(engineOptions, engine);
        return engine;
      },
      createRegistrar: simulatedRegistrar,
    });
}

/** A placeholder. The simulated driver uses the machine's network directly, so the transport is never called. */
const nothing: Transport = {
  counters: transportCounters(),
  receiveBufferBytes: 0,
  open: (bind) => Promise.resolve(bind),
  send: () => undefined,
  dial: () => {
    throw new Error('a simulated node dials by its driver');
  },
  close: () => Promise.resolve(),
  ref: () => undefined,
  unref: () => undefined,
};
