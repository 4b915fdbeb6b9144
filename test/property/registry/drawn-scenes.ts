/** What the properties share that play one server among drawn others. */

import * as fc from 'fast-check';

import type { OwnOptions } from '../../../src/registry/partitions/api.ts';
import { parseNote } from '../../../src/registry/partitions/disk-note.ts';
import { nodeOfMember } from '../../../src/registry/partitions/peers.ts';
import { cases } from '../../support/runner/cases.ts';

export const names = ['a', 'b', 'c', 'd', 'e', 'f'];
export const anyCopies = fc.constantFrom<number>(3, 4, 5);
/** With this weight, the server is an owner beside any others. */
export const heavy = { weight: 1_000 };

export const majorityOf = (size: number): number => Math.floor(size / 2) + 1;

/** Names the drawn servers, in the order of `names`. */
export function named<Drawn extends object>(all: readonly Drawn[]): (Drawn & { name: string })[] {
  return all.map((one, at) => ({ ...one, name: names[at]! }));
}

export const namesOf = (all: readonly { name: string }[]): string[] => all.map(({ name }) => name);

/** Describes nodes that are alike, for `see`. */
export const each = (nodes: readonly string[], words: string): string =>
  nodes.map((node) => `${node} ${words}`).join();

/** Describes drawn servers, for `see`. One without words is away. */
export const listOf = (all: readonly { name: string; words: string }[]): string =>
  all.flatMap(({ name, words }) => (words === '' ? [] : `${name} ${words}`)).join();

/** The disk of the played server. Without a note, it is unused. */
export class Disk {
  /** The nodes from which each `acquire` has fetched. */
  readonly fetches: string[][] = [];
  readonly own: Pick<OwnOptions, 'stored' | 'note' | 'saveNote' | 'acquire'>;
  #note: string | undefined;

  constructor(note?: string) {
    this.#note = note;
    this.own = {
      stored: note === undefined ? [] : [...parseNote('note', note).groups.keys()],
      ...(note !== undefined && { note }),
      saveNote: (text) => (this.#note = text),
      acquire: (_, { from }) => this.fetches.push(from.map(({ node }) => node).sort()),
    };
  }

  /** The other nodes that the note has for the partition. */
  get remembered(): string[] {
    const group = this.#note === undefined ? [] : parseNote('note', this.#note).groups.get(0);
    return (group ?? []).map(nodeOfMember).filter((node) => node !== 'me');
  }
}

/** Plays the `corners`, which few draws reach, and then drawn scenes. */
export async function assertScenes<Scene>(
  scenes: fc.Arbitrary<Scene>,
  { inCi, corners = [] }: { inCi: number; corners?: readonly NoInfer<Scene>[] },
  check: (scene: Scene) => Promise<void>,
): Promise<void> {
  const examples = corners.map((scene): [Scene] => [scene]);
  const numRuns = corners.length + cases(inCi);
  await fc.assert(fc.property<[Scene]>(scenes, check), { numRuns, examples });
}
