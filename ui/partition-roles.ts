/** Decides how the map of partitions draws a server's part in a partition. */

import type { PartitionReport } from '../src/model/services/partition-status.ts';

/** What a server does with a partition. The first that applies is shown. */
export const roles = ['failing', 'leaving', 'holders', 'arriving', 'stored'] as const;
export type Role = (typeof roles)[number];

export function roleOf(node: string, report: PartitionReport): Role | undefined {
  const role = roles.find((each) => report[each].includes(node));
  // A server also wants a partition whose copy waits on its disk. Nothing arrives until the partition moves.
  const isWaiting = role === 'arriving' && !report.conditions.includes('moving');
  return isWaiting && report.stored.includes(node) ? 'stored' : role;
}
