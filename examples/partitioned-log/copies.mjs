// This server's copies, as the writes and reads of any server reach them.
import { isUnwritable } from './partition-file.mjs';
import { hasKey } from './record.mjs';

export class Refusal extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** A holder that has restarted has another epoch, and may have another disk. */
export function processOf({ node, epoch }) {
  return `${node}@${epoch}`;
}

export function nodeOf(process) {
  return process.slice(0, process.lastIndexOf('@'));
}

export class Copies {
  #partitions;
  #store;
  /** The name of this server, once it is registered. */
  node;

  constructor(partitions, store) {
    this.#partitions = partitions;
    this.#store = store;
  }

  /** The sender's view of the holders can be out of date. It then tries again. */
  heldFile(partition) {
    if (this.#partitions.holds(partition)) return this.#store.fileOf(partition);
    throw new Refusal(421, `partition ${partition} is not here`);
  }

  /** `sentTo` names the holders that get the same write. A `sync` leaves it out. */
  append(partition, bytes, sentTo) {
    // No `await` lies between the check and the append, so the last `sync` of a partition sees every write.
    const appended = this.heldFile(partition).append(bytes);
    const holders = this.#partitions.holdersOfPartition(partition);
    if (sentTo && holders.some((holder) => !sentTo.includes(processOf(holder)))) {
      this.#partitions.requestSync(partition);
    }
    if (sentTo) return appended;
    return appended.catch((error) => {
      if (isUnwritable(error) && this.#isSpare(partition))
        this.#partitions.reportBadCopy(partition, error);
      throw error;
    });
  }

  /** A copy that cannot catch up gives way, but only if the other holders are a quorum. Otherwise a repair needs it. */
  #isSpare(partition) {
    const holders = this.#partitions.holdersOfPartition(partition).map(({ node }) => node);
    const others = holders.filter((node) => node !== this.node);
    return others.length >= 2 && this.#partitions.quorumOf(partition, others) <= others.length;
  }

  /** During its last `sync`, a holder takes no writes, but a read may need its answer. */
  read(partition, key) {
    const isLeaving = this.#partitions.stateOf(partition) === 'handing-over';
    return linesWithKey(isLeaving ? this.#store.fileOf(partition) : this.heldFile(partition), key);
  }
}

async function* linesWithKey(file, key) {
  for await (const line of file.lines()) {
    if (hasKey(line, key)) yield line;
  }
}
