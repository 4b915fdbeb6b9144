/** The part of a node that communicates with other members: events, queries, keys, pings, round-trip times. */

import type { Observable } from 'rxjs';

import { Answers } from './answers.ts';
import type { AnswerApi } from './answers.ts';
import { eventsOf } from './events.ts';
import type { EventApi } from './events.ts';
import { applyReconnectTimeouts } from '../reconnect-timeouts.ts';
import type { NameConflict } from './inbox.ts';
import { keysOf } from './keys.ts';
import type { NodeKeys } from './keys.ts';
import type { NodeParts } from '../node-parts.ts';
import { pingsOf } from './pings.ts';
import type { PingApi } from './pings.ts';
import { coordinatesOf } from './coordinate-lookup.ts';
import type { CoordinateApi } from './coordinate-lookup.ts';
import { queriesOf } from './queries.ts';
import type { QueryApi } from './queries.ts';

/** The methods and streams of a node for communicating with other members. */
export interface Messaging extends EventApi, QueryApi, AnswerApi, PingApi, CoordinateApi {
  /** Emits a report whenever two nodes use the same name. This node might be one of them. Completes at shutdown. */
  readonly conflict$: Observable<NameConflict>;
  /** The operations on the encryption keys of the whole cluster. */
  readonly keys: NodeKeys;
}

/** Builds the messaging methods. They do not depend on `this`, so `const { emit } = node` works. */
export function messagingOf(parts: NodeParts): Messaging {
  const answers = new Answers(parts);
  return {
    ...eventsOf(parts),
    ...queriesOf(parts),
    ...pingsOf(parts),
    ...coordinatesOf(parts),
    query$: answers.query$,
    answer: (...args: Parameters<Answers['answer']>) => answers.answer(...args),
    conflict$: parts.inbox.conflict$,
    keys: keysOf(parts),
  };
}

/** Subscribes the delegates `reconnectTimeoutMs` and `nameConflict` to the events that trigger them. */
export function obeyDelegates(parts: NodeParts): void {
  const { logger: log, delegates } = parts.options;
  const { reconnectTimeoutMs, nameConflict } = delegates;
  if (reconnectTimeoutMs !== undefined) applyReconnectTimeouts(parts);
  if (nameConflict === undefined) return;
  parts.inbox.conflict$.subscribe((conflict) => {
    try {
      nameConflict(conflict);
    } catch (error) {
      log.error({ err: error }, 'the delegate nameConflict threw');
    }
  });
}
