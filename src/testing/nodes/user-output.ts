/**
 * The outputs that a node gives its user: user events, queries, query responses and service changes. Member events are
 * not included.
 */

import type { Output } from '../../core/output.ts';

/** An engine output that is meant for the user. The engine's `Output` type documents the fields and units. */
export type UserOutput = Extract<
  Output,
  { kind: 'user-event' | 'query' | 'query-progress' | 'catalogue-changed' }
>;

/** Receives each `UserOutput` of the simulated nodes. */
export type UserOutputListener = (output: UserOutput) => void;
