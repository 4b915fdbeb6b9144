/** The progress of one write or read. It follows all lists of asked nodes at once, and demands nothing but the quorums. */

import type { Member, Row } from '../../../../../../src/registry/partitions/agreement/agreement.ts';
import type { Shipped } from './shipped.ts';
import { subsetsOf, Table } from './tables.ts';

/** The nodes that a client has asked, and those of them whose answers it counts in the end. */
interface Attempt {
  readonly asked: readonly string[];
  readonly counted: readonly string[];
}

interface Request {
  readonly answered: readonly string[];
  /** The indices of the attempts that can still succeed. */
  readonly open: readonly number[];
  readonly isDone: boolean;
  /** The epoch of the receipts. `write` succeeds only if those of the latest epoch are a quorum by themselves. */
  readonly epoch?: number | undefined;
}

/** The id of a request that has no answer yet. */
export const unanswered = 0;
const idsMax = 2 ** 13;

export class Requests {
  readonly #shipped: Shipped;
  readonly #attempts: readonly Attempt[];
  readonly #table = new Table<Request>();
  readonly #cache = new Map<Member, Map<number, number | undefined>>();

  constructor(shipped: Shipped, nodes: readonly string[]) {
    this.#shipped = shipped;
    this.#attempts = subsetsOf(nodes).flatMap((asked) =>
      subsetsOf(asked).flatMap((counted) => (counted.length > 0 ? [{ asked, counted }] : [])),
    );
    this.#table.idOf({ answered: [], open: [...this.#attempts.keys()], isDone: false });
  }

  get(id: number): Request {
    return this.#table.get(id);
  }

  /** The request after the answer of a disk, or `undefined` if that cannot count. `rowId` stands for `row`. */
  answer(id: number, self: Member, row: Row, rowId: number, hasEpoch: boolean): number | undefined {
    const key = 2 * (rowId * idsMax + id) + (hasEpoch ? 1 : 0);
    return this.#cache
      .getOrInsertComputed(self, () => new Map())
      .getOrInsertComputed(key, () => this.#after(this.get(id), self, row, hasEpoch));
  }

  #after(request: Request, self: Member, row: Row, hasEpoch: boolean): number | undefined {
    const node = this.#shipped.nodeOf(self);
    if (request.answered.includes(node) || (request.epoch ?? row.epoch) !== row.epoch)
      return undefined;
    const open = request.open.filter((at) => {
      const { asked, counted } = this.#attempts[at]!;
      return counted.includes(node) && counted.length >= this.#shipped.quorumOf(self, row, asked);
    });
    if (open.length === 0) return undefined;
    const answered = [...request.answered, node].sort();
    const isDone = open.some((at) => this.#attempts[at]!.counted.length === answered.length);
    const id = this.#table.idOf({
      answered,
      open,
      isDone,
      epoch: hasEpoch ? row.epoch : undefined,
    });
    if (id >= idsMax) throw new RangeError('The scenario has too many nodes.');
    return id;
  }
}
