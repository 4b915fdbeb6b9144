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
  'property/catalogue/replication',
  'integration/node/sharing',
  'integration/registry/distributed-log',
  'integration/registry/churn',
  'integration/registry/freezing',
  'integration/testing/example',
  'interop/partitioned-log/stories',
  'interop/checker',
  'interop/cluster',
  'interop/released-types',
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

const isLong = ({ moduleId }: TestSpecification) =>
  longest.some((name) => moduleId.endsWith(`/${name}.test.ts`));

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}
