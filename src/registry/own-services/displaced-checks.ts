/**
 * A client may remove a check of the agent's files. If another service then takes that id, no reload can bring the
 * check back. So it returns suspended, and runs again as soon as its id is free.
 */

import { nodeRecordId, nodeRecordService } from '../../model/services/service.ts';
import { isSuspended, suspended } from '../options/suspended-check.ts';
import type { Reconciler } from './reconciler.ts';
import type { NamedCheck, NamedService, WantedService } from './registration-types.ts';

export type DeclaredCheck = NamedCheck & { readonly id: string };

/** The checks of the agent's files, by the id of their service or of the node's record. */
export type DeclaredChecks = ReadonlyMap<string, readonly DeclaredCheck[]>;

export const nodeInput: NamedService = { service: nodeRecordService, id: nodeRecordId, checks: [] };

/** The changes that suspend the checks whose ids are taken, and resume those whose ids are free again. */
export function displacedChecks(
  declared: DeclaredChecks,
  reconciler: Reconciler,
): readonly WantedService[] {
  return [...declared].flatMap(([id, checks]) => changeOf(id, checks, reconciler) ?? []);
}

function changeOf(
  id: string,
  declared: readonly DeclaredCheck[],
  reconciler: Reconciler,
): WantedService | undefined {
  const known = reconciler.get(id);
  // Nobody is offered a service that a client has removed. But the node has no record while it has no checks.
  if (known === undefined && id !== nodeRecordId) return undefined;
  const present = known?.desired.input.checks ?? [];
  const ended = new Set<string>();
  const begun: NamedCheck[] = [];
  for (const check of declared) {
    const { id: checkId, ...withoutId } = check;
    const holder = reconciler.withCheck(checkId);
    const isTaken = holder !== undefined && holder !== known;
    const now = present.find(({ name }) => name === check.name);
    if (isTaken && now === undefined) {
      begun.push(suspended(withoutId, `a client has given its id '${checkId}' to another check`));
    } else if (!isTaken && isSuspended(now)) {
      ended.add(check.name);
      if (holder === undefined) begun.push(check);
    }
  }
  if (begun.length + ended.size === 0) return undefined;
  const input = known?.input ?? nodeInput;
  return {
    input: { ...input, checks: [...input.checks.filter(({ name }) => !ended.has(name)), ...begun] },
    source: known?.desired.source ?? { kind: 'file', mode: 'serving' },
    added: known?.desired.added ?? [],
    starts: begun.map(({ name }) => ({ name, status: 'critical' })),
  };
}
