/** The samples of the metric `folkmoot_partitions`. */

import type { PartitionStatus } from '../../model/services/partition-status.ts';
import type { Sample } from './metric.ts';

export function partitionsByCondition(statuses: readonly PartitionStatus[]): readonly Sample[] {
  return statuses.flatMap(({ service, count, counts }) =>
    Object.entries({ all: count, ...counts }).map(([condition, value]) => ({
      labels: [service, condition],
      value,
    })),
  );
}
