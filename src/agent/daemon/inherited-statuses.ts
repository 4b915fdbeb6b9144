/**
 * Decides with which status the checks of the files go on. A status describes a server, so it follows the address and
 * what the check asks, whatever the files do to the ids. A TTL check asks nothing, so only its name tells what it
 * watches. Does no I/O.
 */

import { checkKinds } from '../../model/checks/check-kinds.ts';
import type { ServiceInput } from '../../registry/api.ts';
import type { CheckInput } from '../../registry/options/check-input.ts';
import type { NamedCheck, NamedService } from '../../registry/own-services/registration-types.ts';
import type { SavedService } from '../../registry/own-services/saved-service.ts';

/** For each id, the service that has described the same server so far, if there is one. */
export function predecessorsOf(
  wanted: readonly NamedService[],
  before: ReadonlyMap<string, SavedService>,
): ReadonlyMap<string, SavedService> {
  const found = new Map<string, SavedService>();
  const unpaired = new Set(before.values());
  const pairBy = (keyOf: (input: ServiceInput, added: readonly string[]) => unknown[]): void => {
    const groups = Map.groupBy(unpaired, (one) => JSON.stringify(keyOf(one.input, one.added)));
    for (const input of wanted) {
      if (found.has(input.id)) continue;
      const saved = groups.get(JSON.stringify(keyOf(input, [])))?.shift();
      if (saved !== undefined && unpaired.delete(saved)) found.set(input.id, saved);
    }
  };
  pairBy((input, added) => [serverOf(input), targetsOf(input, added), input.id]);
  pairBy((input, added) => [serverOf(input), targetsOf(input, added)]);
  pairBy((input) => [serverOf(input), input.id]);
  // Without a port, any number of servers look alike.
  pairBy((input) => [serverOf(input), input.port || input.id]);
  pairBy(({ service, id }) => [service, id]);
  return found;
}

/** For each check, the name of the check of `before` that it continues, if there is one. */
export function continuedChecks(
  { id, checks }: NamedService,
  { input, added, reports, statuses = [] }: SavedService,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  // On the disk, a check of the files has only a name and a status.
  const unpaired = new Set([...reports, ...statuses].map(({ check }) => check));
  const targets = new Map(input.checks?.map((check) => [check.name, targetOf(check)]));
  const pairBy = (isSame: (check: NamedCheck, name: string) => boolean): void => {
    for (const check of checks) {
      if (found.has(check.name)) continue;
      const name = unpaired.values().find((old) => isSame(check, old));
      if (name !== undefined && unpaired.delete(name)) found.set(check.name, name);
    }
  };
  pairBy((check, name) => check.name === name && targetOf(check) === targets.get(name));
  pairBy((check, name) => !added.includes(name) && targetOf(check) === targets.get(name));
  // A check with a new target keeps its status only if its service keeps its id.
  pairBy(
    (check, name) =>
      check.name === name && ('ttlMs' in check ? !targets.has(name) : id === input.id),
  );
  return found;
}

function serverOf({ service, address = '', port = 0 }: ServiceInput): unknown[] {
  return [service, address, port];
}

/** A TTL check tells no two servers apart, so the id of its service stands for it. */
function targetsOf({ id, checks = [] }: ServiceInput, added: readonly string[]): unknown[] {
  return checks
    .filter(({ name = '' }) => !added.includes(name))
    .map((check) => ('ttlMs' in check ? String(id) : targetOf(check)))
    .sort();
}

/** What a check asks: its URL, its address, its command and so on. */
function targetOf(check: CheckInput): string {
  const { name = '', id = name } = check;
  // A check without a name is called after its position, which passes to the next check when the files drop it.
  if ('ttlMs' in check) return /^ttl(?:-\d+)?$/.test(name) ? id : name;
  return JSON.stringify(
    Object.values(checkKinds).map(({ key }): unknown => Reflect.get(check, key)),
  );
}
