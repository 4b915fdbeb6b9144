/** Connects a test cluster to the timeline of the `printTimeline` that it was started in. */

import type { Cluster } from '../../cluster.ts';
import type { SimulatedNode } from '../../nodes/simulated-node.ts';
import type { Run } from '../run.ts';
import { timelines } from '../timeline.ts';
import { Connections } from './connections.ts';
import { EventRecorder } from './event-recorder.ts';
import { FaultRecorder } from './fault-recorder.ts';
import { QueryRecorder } from './query-recorder.ts';
import { ServerRecorder } from './server-recorder.ts';
import type { ServerNetwork, SharedRecorders } from './server-recorder.ts';

/** Returns `undefined` outside `printTimeline`. */
export function recordCluster(cluster: Cluster): ClusterRecorder | undefined {
  const run = timelines.getStore()?.beginRun(cluster);
  return run && new ClusterRecorder(run, cluster);
}

export class ClusterRecorder {
  readonly faults: FaultRecorder;
  readonly #shared: SharedRecorders;

  constructor(run: Run, cluster: Cluster) {
    run.healthyFlightMsMax = cluster.network.conditions.delay.maxMs;
    this.faults = new FaultRecorder(run, cluster);
    this.#shared = {
      run,
      faults: this.faults,
      connections: new Connections(run),
      events: new EventRecorder(run),
      queries: new QueryRecorder(run),
    };
  }

  addServer(machine: SimulatedNode, tcp: ServerNetwork | undefined): ServerRecorder {
    const { run } = this.#shared;
    run.names.push(machine.id);
    run.hasRealSockets = tcp === undefined;
    return new ServerRecorder(this.#shared, machine, tcp);
  }

  /** The crashes with which a test closes its cluster are no faults. */
  end(): void {
    this.#shared.run.end();
  }
}
