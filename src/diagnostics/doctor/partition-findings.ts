/** The findings of `folkmoot doctor` about partitioned services. */

import { countsText, oneMachine, troublesOf } from '../../model/services/partition-status.ts';
import type { PartitionStatus } from '../../model/services/partition-status.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import type { Finding } from './examination.ts';
import { listed, namesOf } from './words.ts';

export function partitionFindings(
  registry: Pick<ServiceRegistry, 'services' | 'partitionStatus'>,
): readonly Finding[] {
  const statuses = [...registry.services.keys()].map((name) => registry.partitionStatus(name));
  return statuses.flatMap((status) =>
    status === undefined ? [] : [findingOf(status), ...machineFindings(status)],
  );
}

function machineFindings({ service, onOneMachine }: PartitionStatus): readonly Finding[] {
  if (onOneMachine.length === 0) return [];
  const text = `${service}: ${onOneMachine.length} ${oneMachine.problem}`;
  return [{ check: 'partitions', verdict: 'warn', text, remedy: oneMachine.remedy }];
}

function findingOf(status: PartitionStatus): Finding {
  const { service, count, counts, ignored } = status;
  const check = 'partitions';
  const text = `${service} has ${count} partitions: ${countsText(counts) || 'all in place'}`;
  const faults = counts['no-holder'] + counts['under-replicated'] + counts.stuck + ignored.length;
  if (faults === 0) return { check, verdict: 'ok', text };
  const reasons = [
    ...ignored.map(({ node, reason }) => `${node} is ignored, because ${reason}`),
    ...new Set(troublesOf(status).map(({ reason }) => reason)),
  ];
  const awaited = [...new Set(status.partitions.flatMap((one) => one.awaited))].sort();
  const advice =
    awaited.length === 0
      ? 'stop no server that it does not allow to stop'
      : `start ${namesOf(awaited.map((name) => ({ name })))} again, or accept the loss with folkmoot partitions -give-up=${service}`;
  return {
    check,
    verdict: counts['no-holder'] > 0 ? 'fail' : 'warn',
    text: text + listed(reasons, String),
    remedy: `folkmoot partitions ${service} lists them; ${advice}`,
  };
}
