/** User events: emitting them to all members, and receiving them. */

import { share } from 'rxjs';
import type { Observable } from 'rxjs';

import type { LamportTime } from '../model/lamport.ts';
import { decodedEvents } from '../streams/user-events.ts';
import type { UserEvent } from '../streams/user-events.ts';
import { observed } from '../system/operations.ts';
import type { OperationInfo } from '../system/operations.ts';
import { abortable } from './abort.ts';
import type { WaitOptions } from './abort.ts';
import type { Commander } from './pending-commands.ts';
import type { EventDefinition } from './definitions.ts';
import type { Inbox, InvalidMessage } from './inbox.ts';
import { parseBoolean } from '../model/parse-option.ts';
import { optionError, refuseUnknown } from './option-values.ts';
import { encodeFor, payloadBytes } from './payload-codec.ts';
import type { PayloadInput } from './payload-codec.ts';

/** The options of `node.emit`. */
export interface EmitOptions extends WaitOptions {
  /** Whether receivers may keep only the latest event of a burst with this name. Default `false`. */
  readonly coalesce?: boolean | undefined;
}

/** The result of emitting an event. */
export interface EmitResult {
  /** The Lamport time of the event. */
  readonly time: LamportTime;
}

/** The methods of a node for user events. See docs/MESSAGING.md for the guarantees. */
export interface EventApi {
  /**
   * Sends a user event to all members, including this node. Resolves when the event has been delivered locally and
   * queued for gossip. In a busy cluster, it waits until the queue has room.
   *
   * @throws FolkmootError `ERR_EVENT_SIZE` if the encoded event is larger than `limits.userEventBytesMax` or a packet.
   * `ERR_OPTION` if the payload does not match the definition. `ERR_OVERLOAD` if 512 calls are already waiting.
   */
  emit<In>(
    event: EventDefinition<In, unknown>,
    payload: In,
    options?: EmitOptions,
  ): Promise<EmitResult>;
  emit(event: string, payload?: PayloadInput, options?: EmitOptions): Promise<EmitResult>;
  /** Emits each user event at most once, in the order of arrival, with its payload as bytes. Completes at shutdown. */
  readonly event$: Observable<UserEvent>;
  /**
   * Emits the events with one name. A definition decodes their payloads, and events that it cannot decode go to
   * `invalid$`. With a plain name, the payloads are bytes.
   *
   * @throws FolkmootError `ERR_OPTION` if `event` is neither a name nor a result of `defineEvent`.
   */
  on<Out>(event: EventDefinition<never, Out>): Observable<UserEvent<Out>>;
  /**
   * Emits the messages that were not delivered, because a definition could not decode them or the delegate
   * `validateMessage` refused them. `stats()` counts them too. Completes at shutdown.
   */
  readonly invalid$: Observable<InvalidMessage>;
}

export class Events {
  readonly #commander: Commander;
  readonly #inbox: Inbox;
  /** One stream for each definition, so that each event is decoded, and counted, once. */
  readonly #streams = new WeakMap<object, Observable<UserEvent<unknown>>>();

  constructor(commander: Commander, inbox: Inbox) {
    this.#commander = commander;
    this.#inbox = inbox;
  }

  async emit(
    event: EventDefinition<never, unknown> | string,
    payload: unknown,
    options: EmitOptions = {},
  ): Promise<EmitResult> {
    refuseUnknown('emit', options, ['coalesce', 'signal']);
    const { signal } = options;
    const coalesce = parseBoolean('coalesce', options.coalesce ?? false);
    const name = nameOf(event);
    const bytes =
      typeof event === 'string'
        ? payloadBytes(payload)
        : encodeFor<unknown>(`event ${name}`, event, payload);
    await this.#commander.admit('emit an event', signal);
    const command = { kind: 'user-event', name, payload: bytes, coalesce } as const;
    const info = (): OperationInfo => ({
      name: `folkmoot event ${name}`,
      kind: 'producer',
      attributes: { 'folkmoot.event': name },
    });
    const sent = observed(info, () => this.#commander.run(command));
    const { time } = await abortable(sent, signal);
    return { time };
  }

  on<Out>(event: EventDefinition<never, Out>): Observable<UserEvent<Out>> {
    const known = this.#streams.get(event);
    // The stream was stored below, for this same definition.
    if (known !== undefined) return known as Observable<UserEvent<Out>>;
    const stream = decodedEvents(this.#inbox.event$, event, ({ name, payload }, error) => {
      this.#inbox.undecodable({ kind: 'user-event', name, payload, from: undefined }, error);
    }).pipe(share());
    this.#streams.set(event, stream);
    return stream;
  }
}

function nameOf(event: unknown): string {
  if (typeof event === 'string') return event;
  const isDefinition = typeof event === 'object' && event !== null && 'kind' in event;
  if (isDefinition && event.kind === 'event' && 'name' in event && typeof event.name === 'string') {
    return event.name;
  }
  throw optionError('event', event, 'Give a name, or what defineEvent made.');
}
