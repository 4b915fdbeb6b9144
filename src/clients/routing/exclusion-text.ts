/** Explains an empty selection of instances that is due to a client's zone or tag. */

import type { ResolveOptions } from '../../registry/api.ts';
import type { ResolvedClientOptions, ServiceReader } from '../client-options.ts';
import type { ServiceName } from './service-host.ts';

/** Returns a sentence without its full stop, or `undefined` if dropping the zone and the tag would not help. */
export function exclusionText(
  registry: ServiceReader,
  { service, tag }: ServiceName,
  { zone, ...selection }: ResolvedClientOptions['selection'],
): string | undefined {
  if (zone === undefined && tag === undefined) return undefined;
  const count = (filter: ResolveOptions): number =>
    registry.resolve(service, { ...selection, minHealthy: 0, ...filter }).length;
  const byZone = zone === undefined ? {} : { zone };
  const byTag = tag === undefined ? {} : { tag };
  const accepted = count({});
  if (accepted === 0 || count({ ...byZone, ...byTag }) > 0) return undefined;
  const filters = [
    ...(count(byZone) < accepted ? [`the zone ${zone}`] : []),
    ...(count(byTag) < accepted ? [`the tag ${tag}`] : []),
  ];
  const kind = selection.healthy === false ? 'instance' : 'healthy instance';
  const subject = accepted === 1 ? `1 ${kind} is` : `${accepted} ${kind}s are`;
  return `${subject} excluded by ${filters.join(' and ')}`;
}
