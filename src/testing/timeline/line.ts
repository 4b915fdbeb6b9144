/** One line of a timeline: the recorders write it, and the printer reads it. */

import type { LineKind } from './line-kinds.ts';

/** A message that takes this long is late. */
export const lateMs = 100;

/** What became of a call or a message. */
export interface Outcome {
  /** The outcome in words. Empty if a message has simply arrived. */
  readonly text: string;
  /** The outcome without its times and without the answer. Lines are alike only if this is the same. */
  readonly pattern: string;
  /** The content of the answer. */
  readonly answer?: string;
  /** Whether it has failed, was held up by a fault, or was overtaken. */
  readonly isUnusual?: boolean;
  /** Whether the run has ended too soon to tell. */
  readonly isCutShort?: boolean;
}

export interface Line {
  /** Virtual milliseconds since the cluster began. */
  readonly time: number;
  readonly kind: LineKind;
  /** Empty for a fault. */
  readonly server: string;
  /** The direction and the other side of a message, such as `-> n2:80`. */
  readonly peer?: string;
  /** The number of the connection. An HTTP call needs none, because its line has the answer. */
  connection?: number | undefined;
  text: string;
  /** Called when the run is over, because the outcome can change until then. */
  readonly outcome?: () => Outcome;
  /** The lines without which this one cannot be understood. */
  readonly related?: readonly Line[];
  /** Whether the line has turned out to be of no interest, such as that of a suspicion that was refuted. */
  isHidden?: boolean;
}

export const cutShort: Outcome = { text: 'the run ends first', pattern: '', isCutShort: true };

/** Formats a virtual time as seconds. */
export function seconds(time: number): string {
  return (time / 1_000).toFixed(3);
}

export function duration(ms: number): string {
  return `${Math.round(ms)} ms`;
}
