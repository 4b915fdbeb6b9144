/**
 * The ids of services and checks in Consul. Ids appear in request paths, and Consul's router redirects or rejects some
 * paths. URL encoding does not help, because the router decodes the path first. Folkmoot therefore uses its own
 * escaping for any id that would be unsafe in a path.
 */

import type { Entry } from '../backend.ts';

/** The suffix that marks an escaped id. */
const mark = '~escaped';

/**
 * Whether a string is safe at the end of a request path. Consul's router redirects paths with `//`, `/./` or `/../`,
 * and rejects unprintable characters.
 */
export function isRoutable(text: string): boolean {
  return !/^\/|\/\/|(?:^|\/)\.{1,2}(?:\/|$)|\p{C}|(?! )\p{Z}/u.test(text);
}

/** A service's id in Consul's catalog. The registry's name (`node`) keeps the ids of different registries apart. */
export function plainServiceId({ node, record }: Pick<Entry, 'node' | 'record'>): string {
  return `${node}/${record.id}`;
}

/** The id of a service at a Consul agent. The id is escaped if it would not be safe in a request path. */
export function serviceId(entry: Pick<Entry, 'node' | 'record'>): string {
  const plain = plainServiceId(entry);
  if (isRoutable(aliveCheckId(plain)) && !plain.endsWith(mark)) return plain;
  return `${escaped(entry.node)}/${escaped(entry.record.id)}${mark}`;
}

/**
 * Extracts Folkmoot's service id from a Consul id of the form `<owner>/<id>`, where `owner` is a registry's name.
 * Returns `undefined` if the Consul id has another owner.
 */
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

/** The id of the TTL check that the process renews while it is alive. */
export function aliveCheckId(service: string): string {
  return `${service}/alive`;
}

/** The id of the Consul check that mirrors one of the service's health checks. */
export function checkId(service: string, name: string): string {
  return `${service}/check/${isRoutable(name) ? name : escaped(name) + mark}`;
}

/** The id that Consul itself uses for a service's maintenance check. */
export function maintenanceCheckId(service: string): string {
  return `_service_maintenance:${service}`;
}

/** Keeps letters, digits, `_` and `-`. Replaces every other UTF-16 code unit with `~` and four hex digits. */
function escaped(text: string): string {
  // oxlint-disable-next-line unicorn/prefer-code-point -- Surrogates are escaped one by one.
  return text.replaceAll(
    /[^\w-]/g,
    (unit) => `~${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
