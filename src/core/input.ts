/** The inputs of an engine. Its driver creates them from events of sockets, clocks and callers. */

import type { CatalogueStart } from '../catalogue/settings.ts';
import type { Address } from '../model/address.ts';
import type { Tags } from '../model/member.ts';
import type { PacketMessage, StreamMessage } from '../model/message.ts';
import type { QueryFilter } from '../model/serf-message.ts';
import type { Verdict } from './delegate-request.ts';
import type { KeyOperation } from './keyring.ts';

/** An address to join, and the node name expected there if the caller gave one. */
export interface JoinTarget extends Address {
  readonly name?: string;
}

/** A command from the node's user. Each command gets exactly one `answered` output. */
export type Command =
  /**
   * Exchange states with each target. The answer comes when all targets have been tried. With `isByName`, a target must
   * first answer a ping for its name.
   */
  | {
      readonly kind: 'join';
      readonly targets: readonly JoinTarget[];
      readonly ignoreOld: boolean;
      readonly isByName?: boolean;
    }
  /**
   * Leave the cluster gracefully; the local state then becomes `left`. With `isQuick`, the node does not wait for
   * gossip once it has told every member directly.
   */
  | { readonly kind: 'leave'; readonly isQuick?: boolean }
  /** Make a failed member count as left, or with `prune` forget it at once. */
  | { readonly kind: 'force-leave'; readonly name: string; readonly prune: boolean }
  /** Send a user event to all members. */
  | {
      readonly kind: 'user-event';
      readonly name: string;
      readonly payload: Uint8Array;
      readonly coalesce: boolean;
    }
  /**
   * Send a query to all members; acks and responses come as `query-progress` outputs of the same
   * id.
   */
  | {
      readonly kind: 'query';
      readonly name: string;
      readonly payload: Uint8Array;
      readonly filters: readonly QueryFilter[];
      readonly requestAck: boolean;
      readonly relayFactor: number;
      readonly timeoutMs: number | undefined;
    }
  /** End the running query of the command with the id `command` early. */
  | { readonly kind: 'end-query'; readonly command: number }
  /** Respond to a query received in a `query` output. */
  | { readonly kind: 'respond'; readonly query: number; readonly payload: Uint8Array }
  /**
   * Ping one member, by a packet or on a stream. `bytes`: the size of the whole packet, or of the
   * message on the stream; by default that of a full gossip packet.
   */
  | {
      readonly kind: 'ping';
      readonly name: string;
      readonly over: 'udp' | 'tcp';
      readonly bytes: number | undefined;
      readonly timeoutMs: number;
    }
  /** Probe a member now, because requests to it go unanswered. */
  | { readonly kind: 'probe'; readonly name: string }
  /** Change or list the keys of all members; `key` is empty for `list`. */
  | {
      readonly kind: 'keys';
      readonly operation: KeyOperation;
      readonly key: Uint8Array;
      readonly relayFactor: number;
    }
  /** Set how long a gone member is kept before it is reaped, instead of the general timeout. */
  | { readonly kind: 'keep-gone'; readonly name: string; readonly forMs: number }
  /** Join the catalogue of services and announce the capability tag. Allowed once. */
  | { readonly kind: 'open-catalogue'; readonly start: CatalogueStart }
  /**
   * Set services of this node by id, as encoded records, or delete them with `null`. With
   * `awaitSpread`, the answer waits until the change has been sent as often as planned, but at most
   * `broadcastTimeoutMs`.
   */
  | {
      readonly kind: 'put-services';
      readonly services: readonly { readonly id: string; readonly body: Uint8Array | null }[];
      readonly awaitSpread: boolean;
    }
  /** Wait until the services of each live member are known, or could not be fetched. */
  | { readonly kind: 'sync-catalogue' }
  /** Fetch the latest check outputs of a service instance from its owner. */
  | { readonly kind: 'fetch-outputs'; readonly owner: string; readonly id: string }
  /** Replace all tags. */
  | { readonly kind: 'set-tags'; readonly tags: Tags };

/** Why a stream exchange failed. */
export interface ExchangeFailure {
  readonly reason:
    | 'refused'
    | 'unreachable'
    | 'timeout'
    | 'closed'
    | 'undecryptable'
    | 'unreadable'
    | 'remote-error'
    | 'overload'
    /** Reached, but the protocol versions are incompatible. */
    | 'incompatible'
    /** Reached, but a live member there already has this node's name at another address. */
    | 'name-taken'
    /** Reached, but the target is not in the Consul pool that this node is configured for. */
    | 'foreign-pool'
    /** Reached, but this node's merge delegate refused the nodes found there. */
    | 'vetoed'
    /** Reached, but the target has left its cluster and knows no other live node. */
    | 'left'
    /** The target is this node itself, at an address that it did not recognise as its own. */
    | 'itself';
  readonly text: string;
}

export type Input =
  /**
   * The sockets are open, so the engine announces this node and arms its timers. This must be the first input, and must
   * come only once.
   */
  | { readonly kind: 'start' }
  /**
   * Run the timers that are due. Everything received before now must have been passed in already.
   */
  | { readonly kind: 'timer' }
  /** The messages of one packet, in order. */
  | {
      readonly kind: 'packet';
      readonly from: Address;
      readonly messages: readonly PacketMessage[];
    }
  /**
   * Another node opened a stream and sent this message; the engine replies with a `stream-reply`
   * output of the same `stream`.
   */
  | {
      readonly kind: 'stream-request';
      readonly stream: number;
      readonly from: Address;
      readonly message: StreamMessage;
    }
  /** The reply to an `exchange` output. */
  | {
      readonly kind: 'exchange-replied';
      readonly exchange: number;
      readonly message: StreamMessage;
    }
  /** An `exchange` output failed. */
  | {
      readonly kind: 'exchange-failed';
      readonly exchange: number;
      readonly failure: ExchangeFailure;
    }
  /**
   * A tether closed. `hasParted`: the other side released it deliberately; otherwise its process
   * may be dead.
   */
  | { readonly kind: 'tether-closed'; readonly tether: number; readonly hasParted: boolean }
  /** The delegate's verdict on a `consult` output. */
  | { readonly kind: 'verdict'; readonly consult: number; readonly verdict: Verdict }
  /** The answer to an `outputs-wanted` output; `null`: no such service. */
  | { readonly kind: 'check-outputs'; readonly stream: number; readonly body: Uint8Array | null }
  /**
   * This process was suspended for `forMs`, so missing answers in that time prove nothing about
   * other nodes.
   */
  | { readonly kind: 'paused'; readonly forMs: number }
  | { readonly kind: 'command'; readonly id: number; readonly command: Command };
