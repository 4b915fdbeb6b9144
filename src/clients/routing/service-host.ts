/** Host names that stand for services: `<service>.service.folkmoot` and `<tag>.<service>.service.folkmoot`. */

import { isServiceName } from '../../model/services/service.ts';
import type { Registry } from '../../registry/api.ts';

/** The parts of a service's host name: the service name and an optional tag. */
export interface ServiceName {
  readonly service: string;
  /**
   * The tag that instances must have, or `undefined` for any instance. The tag can contain dots: the host name
   * `v1.2.log.service.folkmoot` has the tag `v1.2`.
   */
  readonly tag: string | undefined;
}

/** A parsed host name. `service` is the label before the suffix. For dotted service names, see {@link meaningOf}. */
export interface ServiceHost extends ServiceName {
  /** The host name in lower case, without a port. */
  readonly host: string;
}

export const defaultSuffix = 'service.folkmoot';

/** Parses a host name without a port. Returns `undefined` if the name does not end in `suffix`. */
export function parseServiceHost(host: string, suffix: string): ServiceHost | undefined {
  const name = host.toLowerCase().replace(/\.$/, '');
  if (!name.endsWith(`.${suffix}`)) return undefined;
  const labels = name.slice(0, -suffix.length - 1);
  const dot = labels.lastIndexOf('.');
  const service = labels.slice(dot + 1);
  if (service === '' || dot === 0) return undefined;
  return { host: name, service, tag: dot === -1 ? undefined : labels.slice(0, dot) };
}

/** Lists every way to split a dotted name into a tag and a service name. The longest service name comes first. */
export function readingsOf(name: ServiceName): readonly ServiceName[] {
  const labels = name.tag?.split('.') ?? [];
  const dotted = labels.map((_, at) => ({
    service: [...labels.slice(at), name.service].join('.'),
    tag: at === 0 ? undefined : labels.slice(0, at).join('.'),
  }));
  return [...dotted.filter(({ service }) => isServiceName(service)), name];
}

/**
 * Splits a name into a tag and a service name. Chooses the split that gives the longest registered service name. If no
 * split gives a registered service name, the last DNS label is the service name.
 */
export function meaningOf(name: ServiceName, registry: Pick<Registry, 'resolve'>): ServiceName {
  if (name.tag === undefined) return name;
  const isMeant = (reading: ServiceName): boolean =>
    reading === name || registry.resolve(reading.service, { healthy: false }).length > 0;
  return readingsOf(name).find(isMeant) ?? name;
}
