/** Counts rejected network messages by reason. Logs a warning if a message seems to come from another cluster. */

import type { DropReason } from '../../core/codec.ts';
import type { Note } from '../../core/output.ts';
import { LogThrottle } from '../../core/log-throttle.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';

/** The warnings to log, by drop reason. These reasons suggest a wrong key, a missing key, or another cluster. */
const foreign: Partial<Record<DropReason, string>> = {
  undecryptable:
    'dropped a message that no key of this node decrypts: do all members have the same keys?',
  'not-encrypted': 'dropped a message that is not encrypted: does the sender have a key?',
  encrypted: 'dropped an encrypted message: this node has no key',
  label: 'dropped a message with another label than that of this node',
};

export interface WireDropsOptions {
  readonly note: (note: Note) => void;
  readonly now: () => number;
}

export class WireDrops {
  readonly #options: WireDropsOptions;
  readonly #counts = new Map<DropReason, number>();
  readonly #streamCounts = new Map<DropReason, number>();
  readonly #throttle = new LogThrottle();

  constructor(options: WireDropsOptions) {
    this.#options = options;
  }

  get counts(): Readonly<Partial<Record<DropReason, number>>> {
    return Object.fromEntries(this.#counts);
  }

  get streamCounts(): Readonly<Partial<Record<DropReason, number>>> {
    return Object.fromEntries(this.#streamCounts);
  }

  /** Like {@link count}, for an incoming connection. */
  countStream(reason: DropReason, from?: Address): void {
    this.#streamCounts.set(reason, (this.#streamCounts.get(reason) ?? 0) + 1);
    this.count(reason, from);
  }

  count(reason: DropReason, from?: Address): void {
    this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + 1);
    const text = foreign[reason];
    if (text === undefined) return;
    const suppressed = this.#throttle.suppressed(reason, this.#options.now());
    if (suppressed === undefined) return;
    const fields = {
      ...(from !== undefined && { from: formatAddress(from) }),
      ...(suppressed > 0 && { unsaid: suppressed }),
    };
    this.#options.note({ level: 'warn', text, fields });
  }
}
