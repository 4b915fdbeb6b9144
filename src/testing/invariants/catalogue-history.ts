/** Records every state of each member's services, so that the copies on other nodes can be verified. */

import type { CatalogueEntry, OwnerHead } from '../../model/messages/catalogue-message.ts';
import type { Bytes } from '../../model/messages/message.ts';
import type { CatalogueView } from '../../catalogue/view.ts';

/** The services that one member offers at one moment, keyed by service id. */
export type OwnerState = ReadonlyMap<string, CatalogueEntry>;

export const nothing: OwnerState = new Map();

/** Stores every past state of each member's services. Old states are never removed during a simulation. */
export class CatalogueHistory {
  readonly #owners = new Map<string, Map<number, Map<number, OwnerState>>>();

  /**
   * Records the current state of a member's services. Returns an error text if a different state was already recorded
   * for the same version.
   */
  record(head: OwnerHead, state: OwnerState): string | undefined {
    const { owner, epoch, version } = head;
    const epochs = this.#owners.getOrInsertComputed(owner, () => new Map());
    const versions = epochs.getOrInsertComputed(epoch, () => new Map([[0, nothing]]));
    const before = versions.get(version);
    if (before !== undefined && !sameState(before, state)) {
      return `${describeHead(head)} was ${describeState(before)} and is ${describeState(state)}`;
    }
    versions.set(version, state);
    return undefined;
  }

  /** Returns a member's services at the given version, or `undefined` if that version never existed. */
  at({ owner, epoch, version }: OwnerHead): OwnerState | undefined {
    return this.#owners.get(owner)?.get(epoch)?.get(version);
  }
}

/** Reads all services of the member `owner` from a catalogue. The result is empty if that member is unknown. */
export function stateOf(catalogue: CatalogueView, owner: string): OwnerState {
  const delta = catalogue.since(owner, undefined);
  if (delta === undefined || delta.entries.length === 0) return nothing;
  return new Map(delta.entries.map((entry) => [entry.id, entry]));
}

/** Whether `a` is older than `b`. Compares the epochs. If the epochs are equal, compares the versions. */
export function isBefore(
  a: Pick<OwnerHead, 'epoch' | 'version'>,
  b: Pick<OwnerHead, 'epoch' | 'version'>,
): boolean {
  return a.epoch === b.epoch ? a.version < b.version : a.epoch < b.epoch;
}

export function sameState(a: OwnerState, b: OwnerState): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [id, entry] of a) {
    const other = b.get(id);
    if (other === undefined || other.version !== entry.version) return false;
    if (!sameBody(entry.body, other.body)) return false;
  }
  return true;
}

export function sameBody(a: Bytes | null | undefined, b: Bytes | null | undefined): boolean {
  if (a === b) return true;
  if (!a || !b || a.length !== b.length) return false;
  return Buffer.compare(a, b) === 0;
}

export function describeHead(head: OwnerHead | undefined): string {
  return head === undefined ? 'nothing' : `${head.owner}@${head.epoch}.${head.version}`;
}

/** Lists up to ten service ids with their versions. */
export function describeState(state: OwnerState): string {
  const ids = [...state.values()].map(({ id, version }) => `${id}@${version}`);
  const shown = ids.slice(0, 10).join(' ');
  return `{${shown}${ids.length > 10 ? ` … (${ids.length})` : ''}}`;
}
