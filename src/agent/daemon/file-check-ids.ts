/**
 * Gives each check in the agent's files a name and an id. Programs send their reports to that id, so a check keeps it,
 * and it passes to another service only if the files say so. Does no I/O.
 */

import type { ServiceInput } from '../../registry/api.ts';
import { CheckIds } from '../../registry/options/check-ids.ts';
import { checkNames } from '../../registry/options/check-options.ts';
import type { DeclaredCheck } from '../../registry/own-services/displaced-checks.ts';
import type { NamedService } from '../../registry/own-services/registration-types.ts';

/** The ids that the agent has chosen for the checks of one service, because the files give none. */
export type ChosenIds = readonly { readonly name: string; readonly id: string }[];

type IdentifiedService = Omit<NamedService, 'checks'> & {
  readonly checks: readonly DeclaredCheck[];
};

/** `ofClients` has the ids of the checks that clients own. Only an id that the files give is taken from them. */
export function withCheckIds(
  declared: ReadonlyMap<string, ServiceInput>,
  before: ReadonlyMap<string, ChosenIds>,
  ofClients: readonly string[],
): {
  readonly inputs: readonly IdentifiedService[];
  readonly chosenIds: ReadonlyMap<string, ChosenIds>;
} {
  const all = [...declared.values()].flatMap(({ checks = [] }) => checks);
  const given = new Set(all.flatMap(({ id }) => id ?? []));
  const claims = Map.groupBy(all, ({ id, name }) => id ?? name);
  const used = new Set(before.values().flatMap((chosen) => chosen.map(({ name }) => name)));
  const isAmbiguous = (name: string): boolean => used.has(name) && claims.get(name)?.length !== 1;
  const ids = new CheckIds();
  // No service has the empty id. An earlier choice goes before a client, who may have moved that check.
  ids.hold(
    '',
    [...ofClients, ...given].map((name) => ({ name })),
  );
  const files = Array.from(declared, ([id, input]) => {
    const { checks = [] } = input;
    const names = checkNames(checks);
    const named = checks.map((check, index) => ({ ...check, name: names[index] ?? '' }));
    const open = new Set(names.filter((_, index) => checks[index]?.id === undefined));
    const kept = (before.get(id) ?? []).filter((one) => open.has(one.name) && !given.has(one.id));
    ids.hold(id, kept);
    return { id, input, checks, named, open, kept };
  });
  const chosenIds = new Map<string, ChosenIds>();
  const inputs = files.map(({ id, input, checks, named, open, kept }) => {
    const complete = ids.complete(id, named, (name, index) => [
      kept.find((one) => one.name === name)?.id,
      isAmbiguous(name) ? undefined : checks[index]?.name,
    ]);
    const chosen = complete.flatMap((one) =>
      open.has(one.name) ? { name: one.name, id: one.id } : [],
    );
    ids.hold(id, chosen);
    chosenIds.set(id, chosen);
    return { ...input, id, checks: complete };
  });
  return { inputs, chosenIds };
}
