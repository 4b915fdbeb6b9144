/**
 * Gives each check in the agent's files an id. Programs send their reports to that id, so a check keeps it, and it
 * passes to another service only if the files say so. Does no I/O.
 */

import type { CheckInput } from '../../registry/options/check-input.ts';
import { CheckIds } from '../../registry/options/check-ids.ts';
import type { NamedCheck } from '../../registry/own-services/registration-types.ts';

/** The ids that the agent has chosen for the checks of one service, because the files give none. */
export type ChosenIds = readonly { readonly name: string; readonly id: string }[];

export interface FileChecks {
  readonly serviceId: string;
  readonly checks: readonly CheckInput[];
  /** The name of each check, also of one to which the files give none. */
  readonly names: readonly string[];
}

export class FileCheckIds {
  readonly #ids = new CheckIds();
  /** The earlier choices that still hold. */
  readonly #kept = new Map<string, ChosenIds>();
  /** The names that several checks would take as their id, and that have had a meaning before. */
  readonly #ambiguous: ReadonlySet<string>;

  /** `ofClients` has the ids of the checks that clients own. Only an id that the files give is taken from them. */
  constructor(
    files: readonly FileChecks[],
    before: ReadonlyMap<string, ChosenIds>,
    ofClients: ReadonlySet<string>,
  ) {
    const all = files.flatMap(({ checks }) => checks);
    const given = new Set(all.flatMap(({ id }) => id ?? []));
    const reserved = new Set(given);
    for (const { serviceId, checks, names } of files) {
      const kept = (before.get(serviceId) ?? []).filter(({ name, id }) => {
        const check = checks[names.indexOf(name)];
        return check !== undefined && check.id === undefined && !given.has(id);
      });
      this.#kept.set(serviceId, kept);
      this.#ids.hold(serviceId, kept);
      for (const { id } of kept) reserved.add(id);
    }
    // No service has the empty id.
    this.#ids.hold(
      '',
      Array.from(ofClients.difference(reserved), (name) => ({ name })),
    );
    const used = new Set(before.values().flatMap((ids) => ids.map(({ name }) => name)));
    const claims = Map.groupBy(all, ({ id, name }) => id ?? name);
    this.#ambiguous = new Set(used.values().filter((name) => (claims.get(name)?.length ?? 0) > 1));
  }

  /**
   * Call this for each service, in the order of the files.
   *
   * @throws FolkmootError `ERR_OPTION` if an earlier check has an id that the files give.
   */
  assign({ serviceId, checks, names }: FileChecks): { checks: NamedCheck[]; chosen: ChosenIds } {
    const wishes = checks.map(({ id, name = '' }) => ({
      id,
      name: name === '' || this.#ambiguous.has(name) ? undefined : name,
    }));
    const ids = this.#ids.choose(serviceId, names, wishes, this.#kept.get(serviceId) ?? []);
    const identities = names.map((name, index) => ({ name, id: ids[index] ?? name }));
    this.#ids.hold(serviceId, identities);
    return {
      checks: checks.map((check, index) => ({ ...check, ...identities[index] }) as NamedCheck),
      chosen: identities.filter((_, index) => checks[index]?.id === undefined),
    };
  }
}
