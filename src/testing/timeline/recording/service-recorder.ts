/** Puts on a timeline how the instances change in one server's registry. */

import { partitionsMetaKey } from '../../../model/services/partitions-meta.ts';
import { nodeRecordService } from '../../../model/services/service.ts';
import type { NodeInternals } from '../../../node/internals.ts';
import type { ServiceInstance } from '../../../registry/api.ts';
import { decodeClaim } from '../../../registry/partitions/claims/claim.ts';
import type { ServiceRegistry } from '../../../registry/service-registry.ts';
import { lifetimeOf } from '../../../registry/serving/lifetime.ts';
import type { InstanceChange } from '../../../registry/view/service-index.ts';
import { formatText } from '../format-text.ts';
import { recordPartitionCalls } from './partition-recorder.ts';
import type { RecordedProcess } from './partition-recorder.ts';

/** In this time after it has opened, a registry learns of all the instances that exist. */
const firstListingsMs = 500;

/** Watches each registry that the server's code opens on a node. */
export function recordServices(process: RecordedProcess, internals: NodeInternals): void {
  let open: ServiceRegistry | undefined;
  // A node tells nobody of its registry, and should not pay for that outside a timeline.
  Object.defineProperty(internals, 'openRegistry', {
    get: () => open,
    set: (registry: ServiceRegistry | undefined) => {
      open = registry;
      if (registry !== undefined) watch(process, registry);
    },
  });
}

function watch(process: RecordedProcess, registry: ServiceRegistry): void {
  const { run, server } = process;
  lifetimeOf(registry).watchCalls = (service, calls) =>
    recordPartitionCalls(process, service, calls);
  const openedAt = run.now;
  const record = ({ before, now }: InstanceChange): void => {
    const instance = now ?? before;
    if (instance === undefined) return;
    const state = describeState(now);
    if (state === describeState(before)) return;
    const isOpening = run.now - openedAt < firstListingsMs && isFirstListing(before, now);
    // What a server registers is shown once, on that server.
    const isOwnData = instance.node === server && describeData(instance).length > 0;
    if (isOpening && !isOwnData) return run.omit('listing');
    run.add({ kind: 'state', server, text: formatText(`registry: ${nameOf(instance)}: ${state}`) });
  };
  registry.changed$.subscribe((services) => {
    for (const changes of services.values()) changes.forEach(record);
  });
}

/** An instance is critical until its first check has passed. */
function isFirstListing(before?: ServiceInstance, now?: ServiceInstance): boolean {
  return before === undefined || (before.status === 'critical' && now?.status === 'passing');
}

function nameOf({ service, id, node }: ServiceInstance): string {
  if (service === nodeRecordService) return `the checks of ${node}`;
  return `${id === service ? service : `${service} (${id})`} on ${node}`;
}

/** A suspicion changes no look-up, and has a line of its own. */
function describeState(instance: ServiceInstance | undefined): string {
  if (instance === undefined) return 'removed';
  const { status, mode, nodeStatus, isStale } = instance;
  const parts: string[] = [];
  if (nodeStatus === 'failed') parts.push(isStale ? 'stale, but still in use' : 'member failed');
  else parts.push(status);
  if (mode !== 'serving') parts.push(mode);
  return [...parts, ...describeData(instance)].join(', ');
}

function describeData({ tags, meta }: ServiceInstance): readonly string[] {
  const parts: string[] = [];
  if (tags.length > 0) parts.push(`tags ${tags.join(' ')}`);
  const { [partitionsMetaKey]: claim = '', ...own } = meta;
  if (Object.keys(own).length > 0) parts.push(`meta ${JSON.stringify(own)}`);
  const held = [...(decodeClaim(claim)?.held ?? [])].toSorted((a, b) => a - b);
  if (held.length > 0) parts.push(`holds partitions ${held.join(',')}`);
  return parts;
}
