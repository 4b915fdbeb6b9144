/**
 * A vitest sequencer that starts the longest files first, so that none of them runs alone at the end. Vitest does
 * that itself only when it has the times of an earlier run, which a fresh clone has not.
 */

import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';

/** Files that take more than about 25 s. */
const longest = [
  'sim/thousand-nodes',
  'sim/registry-scale',
  'sim/faults',
  'sim/process-death',
  'sim/sick-machines-at-scale',
  'property/catalogue/replication',
  'property/recovery/recovery',
  'property/registry/partitioned-log',
  'property/registry/partitioned-log-soak',
  'property/clients/differential-http',
  'property/clients/differential-net',
  'property/clients/differential-undici',
  'property/clients/rules',
  'integration/metrics/alerts',
  'integration/node/sharing',
  'integration/registry/distributed-log',
  'integration/registry/churn',
  'integration/registry/freezing',
  'interop/checker',
  'interop/cluster',
  'interop/kubernetes',
  'interop/consul-differential',
  'interop/main-thread',
  'interop/partition',
  'interop/cli-matrix',
  'interop/doctor',
  'interop/rpc',
  'interop/stress',
  'interop/registry-consul',
  'interop/registry-etcd',
  'interop/registry-zookeeper',
];

function rankOf({ moduleId }: TestSpecification): number {
  return longest.some((name) => moduleId.endsWith(`/${name}.test.ts`)) ? 0 : 1;
}

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return sorted.toSorted((one, other) => rankOf(one) - rankOf(other));
  }
}
