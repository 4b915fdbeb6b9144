/** Tracks the exchanges (TCP requests) that this engine has started and that are waiting for a result. */

import type { Address } from '../../model/addresses/address.ts';
import type { JoinTarget } from '../input.ts';

/** The reason for a push/pull. */
export type PushPullPurpose =
  /** The node at `to` must list the member `name`. Otherwise it belongs to another cluster. */
  | {
      readonly kind: 'push-pull' | 'reconnect' | 'rejoin';
      readonly name: string;
      readonly to: Address;
    }
  | { readonly kind: 'join'; readonly command: number; readonly target: JoinTarget };

/** Why a TCP stream was opened. The purpose decides how the result is handled. */
export type ExchangePurpose =
  | PushPullPurpose
  /** A ping that checks which node is at the address `to`. If the expected member answers, a push/pull follows. */
  | { readonly kind: 'identify'; readonly to: Address; readonly next: PushPullPurpose }
  | { readonly kind: 'catalogue-pull'; readonly name: string }
  | { readonly kind: 'fetch-outputs'; readonly command: number; readonly owner: string }
  | { readonly kind: 'ping'; readonly sequence: number }
  | { readonly kind: 'tether'; readonly name: string; readonly tether: number };

export class Exchanges {
  readonly #open = new Map<number, ExchangePurpose>();
  #last = 0;

  get size(): number {
    return this.#open.size;
  }

  /** Registers a pending TCP request, and returns the number that identifies it. */
  open(purpose: ExchangePurpose): number {
    this.#last += 1;
    this.#open.set(this.#last, purpose);
    return this.#last;
  }

  /** Removes a pending TCP request and returns its purpose. Returns `undefined` if the request is not pending. */
  close(exchange: number): ExchangePurpose | undefined {
    const purpose = this.#open.get(exchange);
    this.#open.delete(exchange);
    return purpose;
  }
}
