/** What a simulated world reports of its faults, at the moment at which they happen. */

import type { DownReason } from './nodes/node-view.ts';
import type { LinkConditions, Protocol } from './network/link.ts';
import type { Reset } from './schedules/fault.ts';

/** The traffic from some nodes to others. `undefined` means all nodes. */
export interface Links {
  readonly from: readonly string[] | undefined;
  readonly to: readonly string[] | undefined;
  readonly protocol: Protocol;
}

export type FaultEvent =
  | { readonly kind: 'start' | 'pause' | 'resume'; readonly node: string }
  | { readonly kind: 'stop'; readonly node: string; readonly reason: DownReason }
  | { readonly kind: 'clock-jump'; readonly node: string; readonly byMs: number }
  | { readonly kind: 'clock-rate'; readonly node: string; readonly rate: number }
  | { readonly kind: 'network'; readonly change: Partial<LinkConditions> }
  | (Links & { readonly kind: 'cut'; readonly isOneWay: boolean })
  | (Links & { readonly kind: 'link'; readonly change: Partial<LinkConditions> })
  /** Some rules for links have been removed. `hadCut` tells whether one of them blocked traffic. */
  | { readonly kind: 'heal'; readonly hadCut: boolean }
  | { readonly kind: 'reject' | 'reject-end'; readonly nodes: readonly string[] }
  /** A reset that has waited for a message strikes with the same object `reset`. */
  | { readonly kind: 'reset-waits' | 'reset'; readonly reset: Reset };
