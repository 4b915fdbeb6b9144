/** The conditions of a network link, and rules that change them. */

import { refuseUnknown } from '../../options/known-options.ts';
import type { Random } from '../../utils/random.ts';
import { quantise } from '../nodes/node-clock.ts';

/** The distribution of a packet's random latency. */
export type Delay =
  | { readonly kind: 'uniform'; readonly minMs: number; readonly maxMs: number }
  /** A busy network: `minMs` plus an exponential random delay with mean `tailMs`. The sum is capped at `maxMs`. */
  | {
      readonly kind: 'exponential';
      readonly minMs: number;
      readonly tailMs: number;
      readonly maxMs: number;
    };

/** The conditions of one direction of a link. Rates are probabilities, 0 to 1. */
export interface LinkConditions {
  /** The probability that a datagram is lost. In a stream, a loss causes a retransmission delay instead. */
  readonly lossRate: number;
  /** The probability that a datagram is delivered twice. */
  readonly duplicateRate: number;
  /** The probability that a datagram gets an extra delay of up to `reorderMs`, so that later ones overtake it. */
  readonly reorderRate: number;
  readonly reorderMs: number;
  readonly delay: Delay;
  /** Maximum payload size of a datagram. Larger datagrams are lost, as when path MTU discovery is broken. */
  readonly datagramBytesMax: number;
  /** Whether all traffic in this direction is blocked. */
  readonly isBlocked: boolean;
  /** Whether a proxy on the sender's machine accepts each TCP connection, and hangs up if the target does not. */
  readonly isProxied?: boolean;
  /** Whether the sender's own machine refuses new TCP connections at once. */
  readonly isRejected?: boolean;
}

/** How long a simulated proxy waits for its target to accept. */
export const proxyConnectMs = 1_000;

/** The largest UDP payload that IPv4 carries. */
const udpPayloadBytesMax = 65_507;

/** The conditions of an idle local network. */
export const defaultConditions: LinkConditions = {
  lossRate: 0,
  duplicateRate: 0,
  reorderRate: 0,
  reorderMs: 0,
  delay: { kind: 'uniform', minMs: 0.25, maxMs: 1 },
  datagramBytesMax: udpPayloadBytesMax,
  isBlocked: false,
};

/** The traffic that a rule applies to: packets, streams, or both. */
export type Protocol = 'udp' | 'tcp' | 'all';

/**
 * Overrides the network conditions for some of the traffic. `from` and `to` hold node indexes, and `undefined` matches
 * any node.
 */
export interface LinkRule {
  readonly id: number;
  readonly from: ReadonlySet<number> | undefined;
  readonly to: ReadonlySet<number> | undefined;
  readonly protocol: Protocol;
  readonly conditions: Partial<LinkConditions>;
}

export function drawDelay(delay: Delay, random: Random): number {
  switch (delay.kind) {
    case 'uniform':
      return quantise(delay.minMs + random() * (delay.maxMs - delay.minMs));
    case 'exponential':
      return quantise(Math.min(delay.maxMs, delay.minMs - Math.log(1 - random()) * delay.tailMs));
    default:
      return delay satisfies never;
  }
}

const conditionNames = [...Object.keys(defaultConditions), 'isProxied', 'isRejected'];

/** Throws `ERR_OPTION` for an unknown condition. `group` is the name of the option that holds the conditions, if any. */
export function checkConditions(group: string, conditions: Partial<LinkConditions>): void {
  refuseUnknown(group, conditions, conditionNames);
}
