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
  const healthy = count({});
  if (healthy === 0 || count({ ...byZone, ...byTag }) > 0) return undefined;
  const filters = [
    ...(count(byZone) < healthy ? [`the zone ${zone}`] : []),
    ...(count(byTag) < healthy ? [`the tag ${tag}`] : []),
  ];
  const subject = healthy === 1 ? '1 healthy instance is' : `${healthy} healthy instances are`;
  return `${subject} excluded by ${filters.join(' and ')}`;
}
