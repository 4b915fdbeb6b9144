/** The kinds of lines, and how a timeline treats each. The compiler demands every trait of a new kind. */

/**
 * A `member` line is a change of a member's status, and a `state` line is a change of tags or of a service.
 * `connect` is an attempt to connect, and `wait` is an HTTP request that waits for a connection. A `warning` comes
 * from a node's default logger, and a `partition` line is a call of `acquire`, `sync` or `release`.
 */
export type LineKind =
  'fault' | 'member' | 'state' | 'log' | 'warning' | 'partition' | 'message' | 'connect' | 'wait';

interface Traits {
  /** Whether it concerns the whole run. It is printed after `==`, and the folding starts afresh after it. */
  readonly isHeading: boolean;
  /** Whether it is never folded, and stays whatever the option `only` says. */
  readonly isAlwaysShown: boolean;
  /** Whether the servers that have this line at about the same time share a row. */
  readonly isShared: boolean;
  /** Whether it can be the reaction of a server's code to the line before it. */
  readonly canBeReaction: boolean;
  /** Whether its text is what a server has sent. */
  readonly isSent: boolean;
  /** What is printed between the server and the text, in the place of a peer. */
  readonly marker: string | undefined;
  /** The kind of line that makes it needless, if both have the same time, server and peer. */
  readonly replacedBy: LineKind | undefined;
}

export const traitsOf: Readonly<Record<LineKind, Traits>> = {
  fault: {
    isHeading: true,
    isAlwaysShown: true,
    isShared: false,
    canBeReaction: false,
    isSent: false,
    marker: undefined,
    replacedBy: undefined,
  },
  member: {
    isHeading: false,
    isAlwaysShown: true,
    isShared: true,
    canBeReaction: false,
    isSent: false,
    marker: undefined,
    replacedBy: undefined,
  },
  state: {
    isHeading: false,
    isAlwaysShown: false,
    isShared: true,
    canBeReaction: true,
    isSent: false,
    marker: undefined,
    replacedBy: undefined,
  },
  log: {
    isHeading: false,
    isAlwaysShown: false,
    isShared: false,
    canBeReaction: true,
    isSent: false,
    marker: '|',
    replacedBy: undefined,
  },
  warning: {
    isHeading: false,
    isAlwaysShown: false,
    isShared: false,
    canBeReaction: true,
    isSent: false,
    marker: '!',
    replacedBy: undefined,
  },
  partition: {
    isHeading: false,
    isAlwaysShown: false,
    isShared: false,
    canBeReaction: true,
    isSent: false,
    marker: undefined,
    replacedBy: undefined,
  },
  message: {
    isHeading: false,
    isAlwaysShown: false,
    isShared: false,
    canBeReaction: true,
    isSent: true,
    marker: undefined,
    replacedBy: undefined,
  },
  connect: {
    isHeading: false,
    isAlwaysShown: false,
    isShared: false,
    canBeReaction: true,
    isSent: false,
    marker: undefined,
    replacedBy: 'wait',
  },
  wait: {
    isHeading: false,
    isAlwaysShown: false,
    isShared: false,
    canBeReaction: true,
    isSent: false,
    marker: undefined,
    replacedBy: undefined,
  },
};
