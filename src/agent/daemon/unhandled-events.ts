/** A snapshot counts every received event as handled. This corrects it for the events that an ending agent skips. */

import type { NodeLogger } from '../../node/logger.ts';
import type { ResolvedOptions } from '../../node/options/options.ts';
import { rewindSnapshot } from '../../node/rewind-snapshot.ts';
import type { AgentEvent } from '../../ports/rpc/backend.ts';
import { errorMessage } from '../../utils/error-message.ts';

/** Lets the next start accept the user events and queries among `events`. Call it after the node's shutdown. */
export async function keepForNextStart(
  events: readonly AgentEvent[],
  { runtime: { snapshot } }: ResolvedOptions,
  log: NodeLogger,
): Promise<void> {
  const timeBefore = (kind: 'user' | 'query'): number =>
    Math.min(...events.map((event) => (event.kind === kind ? event.time - 1 : Infinity)));
  const times = { eventTime: timeBefore('user'), queryTime: timeBefore('query') };
  if (snapshot === undefined || Math.min(times.eventTime, times.queryTime) === Infinity) return;
  try {
    await rewindSnapshot(snapshot, times, log);
  } catch (error) {
    log.warn({}, `The next start will skip the unhandled events: ${errorMessage(error)}`);
  }
}
