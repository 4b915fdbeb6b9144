/**
 * Refuses a change of keys that would lock a member out, or that a member's restart would undo. The library and the
 * command share it. Keys are in base64, as in a list.
 */

export interface KeyChange {
  readonly operation: 'use' | 'remove';
  readonly key: string;
  /** Whether the operator has stated that the members' configurations are already changed. */
  readonly isConfigured: boolean;
}

/** The members' answers to a list that was asked about the key of the change. */
interface Listed {
  readonly nodes: number;
  readonly responses: number;
  readonly messages: ReadonlyMap<string, string>;
  readonly keys: ReadonlyMap<string, number>;
  readonly primaryKeys?: ReadonlyMap<string, number>;
  readonly startedWith?: ReadonlyMap<string, boolean>;
}

/** How the caller's user writes each way out. */
export type Remedies = Readonly<Record<'install' | 'use' | 'force' | 'configured', string>>;

/** Returns the lines that say why the change must not run, or `undefined` if it may. They hold no key. */
export function refusalOfKeyChange(
  change: KeyChange,
  listed: Listed,
  remedies: Remedies,
): readonly string[] | undefined {
  const refusing = refusingMembers(change, listed);
  // A change that all members refuse is harmless. It is left to them, because scripts search for their words.
  if (refusing === listed.nodes) return undefined;
  if (refusing > 0) return lockOut(change, `${refusing}/${listed.nodes}`, remedies);
  if (change.isConfigured) return undefined;
  const names = undoingMembers(change, listed);
  if (names.length === 0) return undefined;
  return undoing(change, `${names.length}/${listed.nodes}`, some(names), remedies);
}

/** Counts the members that would refuse the change. If the others carry it out, these members are locked out. */
function refusingMembers({ operation, key }: KeyChange, listed: Listed): number {
  const { responses, messages, keys, primaryKeys } = listed;
  if (operation === 'remove') return primaryKeys?.get(key) ?? 0;
  // A member sends a message only with a truncated list, or instead of its list. It may then have the key.
  return responses - messages.size - (keys.get(key) ?? 0);
}

function undoingMembers({ operation }: KeyChange, { startedWith }: Listed): string[] {
  return [...(startedWith ?? [])]
    .filter(([, hadKey]) => (operation === 'use' ? !hadKey : hadKey))
    .map(([name]) => name)
    .sort();
}

function lockOut({ operation }: KeyChange, share: string, remedies: Remedies): readonly string[] {
  const [fault, remedy] =
    operation === 'use'
      ? ['lack this key', `Install it again first, with ${remedies.install}.`]
      : [
          'still use this key as their primary key',
          `Have all members use the new key first, with ${remedies.use}.`,
        ];
  return [
    `${share} members ${fault}, and would be locked out. Nothing was changed.`,
    remedy,
    `To lock them out on purpose, pass ${remedies.force}.`,
  ];
}

function undoing(
  { operation }: KeyChange,
  share: string,
  names: string,
  remedies: Remedies,
): readonly string[] {
  const [fault, edit] =
    operation === 'use'
      ? ['forget this key', 'make this key the primary key, and the old one a spare key, in']
      : ['have this key again', 'take this key out of'];
  return [
    `${share} members would ${fault} at their next start: ${names}. Nothing was changed.`,
    `Either ${edit} their configurations, and then pass ${remedies.configured}.`,
    'Or restart them with a keyring file, which stores each change.',
  ];
}

/** Maximum number of members in an error message. */
const namesShownMax = 5;

/** Lists the first of many members, or of their messages. */
export function some(texts: readonly string[]): string {
  const shown = texts.slice(0, namesShownMax).join(', ');
  return texts.length > namesShownMax ? `${shown} and ${texts.length - namesShownMax} more` : shown;
}
