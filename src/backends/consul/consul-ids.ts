/**
 * The ids of services and checks in Consul. They are part of the paths of requests, where escaping as in a URL does
 * not help: Consul's router judges the decoded path.
 */

import type { Entry } from '../backend.ts';

/** Ends an id that is escaped. */
const mark = '~escaped';

/**
 * Whether a text can end a path. The router redirects a path with `//`, `/./` or `/../`, and refuses one with
 * characters that Go does not call printable.
 */
export function isRoutable(text: string): boolean {
  return !/^\/|\/\/|(?:^|\/)\.{1,2}(?:\/|$)|\p{C}|(?! )\p{Z}/u.test(text);
}

/** The id of a service in the catalog. Several registries may use one node, so it has the name of its own. */
export function plainServiceId({ node, record }: Pick<Entry, 'node' | 'record'>): string {
  return `${node}/${record.id}`;
}

/** The id of a service at an agent. */
export function serviceId(entry: Pick<Entry, 'node' | 'record'>): string {
  const plain = plainServiceId(entry);
  if (isRoutable(aliveCheckId(plain)) && !plain.endsWith(mark)) return plain;
  return `${escaped(entry.node)}/${escaped(entry.record.id)}${mark}`;
}

/** The id that its owner gave a service; `undefined` if Consul's id is none of this owner. */
export function idIn(consulId: string, owner: string): string | undefined {
  const start = `${escaped(owner)}/`;
  const rest = consulId.slice(start.length, -mark.length);
  if (consulId.startsWith(start) && consulId.endsWith(mark)) {
    const id = rest.replaceAll(/~([0-9a-f]{4})/g, (_all, hex: string) =>
      String.fromCodePoint(Number.parseInt(hex, 16)),
    );
    if (escaped(id) === rest) return id;
  }
  return consulId.startsWith(`${owner}/`) ? consulId.slice(owner.length + 1) : undefined;
}

/** The check by which a process says that it lives. */
export function aliveCheckId(service: string): string {
  return `${service}/alive`;
}

/** The check that has the verdicts of one of the service's own. */
export function checkId(service: string, name: string): string {
  return `${service}/check/${isRoutable(name) ? name : escaped(name) + mark}`;
}

/** Consul's own id for the check that takes a service out for maintenance. */
export function maintenanceCheckId(service: string): string {
  return `_service_maintenance:${service}`;
}

/** Has `~` and four hexadecimal digits for each UTF-16 unit but letters, digits, `_` and `-`. */
function escaped(text: string): string {
  // oxlint-disable-next-line unicorn/prefer-code-point -- Surrogates are escaped one by one.
  return text.replaceAll(
    /[^\w-]/g,
    (unit) => `~${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
