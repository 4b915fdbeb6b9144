/** The part of a node that communicates with other members: events, queries, keys, pings, round-trip times. */

import type { Observable } from 'rxjs';

import { Answers } from './answers.ts';
import type { AnswerApi } from './answers.ts';
import { Events } from './events.ts';
import type { EventApi } from './events.ts';
import { GoneKeeper } from './gone-keeper.ts';
import type { NameConflict } from './inbox.ts';
import { Keys } from './keys.ts';
import type { NodeKeys } from './keys.ts';
import type { NodeParts } from './node-parts.ts';
import { Pings } from './pings.ts';
import type { PingApi } from './pings.ts';
import { CoordinateLookup } from './coordinate-lookup.ts';
import type { CoordinateApi } from './coordinate-lookup.ts';
import { QuerySender } from './queries.ts';
import type { QueryApi } from './queries.ts';

/** The methods and streams of a node for communicating with other members. */
export interface Messaging extends EventApi, QueryApi, AnswerApi, PingApi, CoordinateApi {
  /** Emits a report whenever two nodes use the same name, which may be this node's name. Completes at shutdown. */
  readonly conflict$: Observable<NameConflict>;
  /** The operations on the encryption keys of the whole cluster. */
  readonly keys: NodeKeys;
}

type QueryArguments<T> = Parameters<typeof QuerySender.prototype.query<T>>;

/** Builds the messaging methods. They do not depend on `this`, so `const { emit } = node` works. */
export function messagingOf(parts: NodeParts): Messaging {
  const { options, inbox, commands } = parts;
  const events = new Events(commands, inbox);
  const queries = new QuerySender(commands, inbox);
  const answers = new Answers(commands, inbox, options.logger);
  const pings = new Pings(commands);
  const coordinates = coordinatesIn(parts);
  return {
    event$: inbox.event$,
    invalid$: inbox.invalid$,
    conflict$: inbox.conflict$,
    emit: (...args: Parameters<Events['emit']>) => events.emit(...args),
    on: (event) => events.on(event),
    query: <T>(...[query, request, queryOptions]: QueryArguments<T>) =>
      queries.query(query, request, queryOptions),
    query$: answers.query$,
    answer: (...args: Parameters<Answers['answer']>) => answers.answer(...args),
    keys: new Keys(commands, options.runtime.keyStage !== undefined),
    ping: (name, pingOptions) => pings.ping(name, pingOptions),
    rtt: (a, b) => coordinates.rtt(a, b),
    nearest: (names, nearestOptions) => coordinates.nearest(names, nearestOptions),
    coordinate: (name) => coordinates.coordinate(name),
  };
}

function coordinatesIn({ options, projection, runtime, commands }: NodeParts): CoordinateLookup {
  const { name, coordinates: isOn } = options.runtime.engine;
  const { members } = projection.view;
  return new CoordinateLookup({
    name,
    isOn,
    members,
    runtime,
    log: options.logger,
    admit: (what) => commands.admit(what, undefined),
  });
}

/** Subscribes the delegates `reconnectTimeoutMs` and `nameConflict` to the events that trigger them. */
export function obeyDelegates({ options, projection, inbox, commands }: NodeParts): void {
  const { logger: log, delegates } = options;
  const { reconnectTimeoutMs, nameConflict } = delegates;
  if (reconnectTimeoutMs !== undefined) {
    const { view, lifecycle } = projection;
    const { reconnectTimeoutMs: failedMs, tombstoneTimeoutMs: leftMs } = options.runtime.engine;
    void new GoneKeeper({
      reconnectTimeoutMs,
      defaults: { failedMs, leftMs },
      members: view.members,
      member$: view.member$,
      state$: lifecycle.state$,
      commander: commands,
      log,
    });
  }
  if (nameConflict === undefined) return;
  inbox.conflict$.subscribe((conflict) => {
    try {
      nameConflict(conflict);
    } catch (error) {
      log.error({ err: error }, 'the delegate nameConflict threw');
    }
  });
}
