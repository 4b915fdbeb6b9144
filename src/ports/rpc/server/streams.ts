/** Tracks the event streams, the log stream and the queries of one client, by the sequence number of the request. */

import { concatMap, Subscription, throttle, timer } from 'rxjs';
import type { Observable } from 'rxjs';

import { BoundedMap } from '../../../utils/bounded-map.ts';
import type { Uint64 } from '../../../model/messages/message.ts';
import type { AgentEvent } from '../backend.ts';
import { matchesEvent } from '../event-filter.ts';
import type { EventFilter } from '../event-filter.ts';
import { rpcLimits } from '../limits.ts';
import { encodeValue } from '../messages.ts';
import { extensionRecord, logRecord, queryEventRecord, queryRecord } from '../protocol.ts';
import type { QueryRecord } from '../protocol.ts';
import { errorText } from './error-text.ts';
import { payloadOf } from './event-cache.ts';
import type { EventCache } from './event-cache.ts';
import { jsonTextOf } from './json-text.ts';

type QueryEvent = Extract<AgentEvent, { kind: 'query' }>;

export interface StreamsOptions {
  readonly event$: Observable<AgentEvent>;
  readonly events: EventCache;
  /** Returns the current time, on the same clock as a query's `deadlineAt`. */
  now(this: void): number;
  /** Delay between the last answer to a query and the `done` record that ends the query. */
  readonly queryQuietMs: number;
  /** Emits once, as soon as the client's output buffer has room for more records. */
  readonly caughtUp$: Observable<unknown>;
  /** Sends a record. If `isRequired` is set, the record is sent even to a slow client. */
  send(this: void, seq: Uint64, record: Uint8Array, isRequired: boolean): void;
}

/** A running Serf query that an RPC client has started. */
export interface StreamedQuery {
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
  send(this: void, record: QueryRecord): void;
  /** Sends the `done` record that ends the query, no sooner than `queryQuietMs` after the last answer. */
  end(this: void): void;
  /** Unregisters a query that failed to start. Sends nothing to the client. */
  cancel(this: void): void;
}

export const tooManyStreams =
  'Too many streams on one connection: stop some, or open another connection';

/** Converts a sequence number to a map key, so that a number and an equal bigint give the same key. */
const sequenceKeyOf = (seq: Uint64): string => String(seq);

export class ClientStreams {
  readonly #options: StreamsOptions;
  readonly #streams = new Map<string, Subscription>();
  readonly #queries = new Set<AbortController>();
  readonly #pending = new BoundedMap<number, QueryEvent>(rpcLimits.pendingQueriesMax);
  #monitor: { readonly key: string; readonly subscription: Subscription } | undefined;
  #lastEvent = 0;

  constructor(options: StreamsOptions) {
    this.#options = options;
  }

  /** Whether this client has reached its limit of streams and queries. */
  get isFull(): boolean {
    const { streamsPerConnectionMax } = rpcLimits;
    return this.#streams.size + this.#queries.size >= streamsPerConnectionMax;
  }

  has(seq: Uint64): boolean {
    return this.#streams.has(sequenceKeyOf(seq));
  }

  get hasMonitor(): boolean {
    return this.#monitor !== undefined;
  }

  startEvents(seq: Uint64, filters: readonly EventFilter[]): void {
    const { event$, events, send } = this.#options;
    const subscription = event$.subscribe({
      next: (event) => {
        if (!matchesEvent(filters, event)) return;
        send(seq, event.kind === 'query' ? this.#queryRecord(event) : events.record(event), false);
      },
      // An error means that the node has ended. The connection ends with the node, so there is nothing to do.
      error: () => undefined,
    });
    this.#streams.set(sequenceKeyOf(seq), subscription);
  }

  startMonitor(seq: Uint64, line$: Observable<string>): void {
    const subscription = line$.subscribe({
      next: (Log) => this.#send(seq, encodeValue(logRecord, { Log })),
      error: () => undefined,
    });
    this.#monitor = { key: sequenceKeyOf(seq), subscription };
  }

  /** Streams the values of a `folkmoot-*` command to the client, as JSON. */
  startValues(seq: Uint64, value$: Observable<unknown>, isState: boolean): void {
    const key = sequenceKeyOf(seq);
    let lastBytes = 0;
    const send = (Type: string, value: unknown, isLast: boolean): void => {
      const Json = jsonTextOf(value);
      const record = encodeValue(extensionRecord, { Type, Json });
      lastBytes = record.length;
      this.#send(seq, record, isLast || isState);
      if (isLast) this.#streams.delete(key);
    };
    const sent$ = isState
      ? value$.pipe(throttle(() => this.#readyAfter(lastBytes), { leading: true, trailing: true }))
      : value$;
    const subscription = new Subscription();
    this.#streams.set(key, subscription);
    subscription.add(
      sent$.subscribe({
        next: (value) => send('more', value, false),
        error: (error: unknown) => send('error', errorText(error), true),
        complete: () => send('done', null, true),
      }),
    );
  }

  /** Ends the stream that the request `seq` started. Also works for the log stream. Ignores an unknown `seq`. */
  stop(seq: Uint64): void {
    const key = sequenceKeyOf(seq);
    this.#streams.get(key)?.unsubscribe();
    this.#streams.delete(key);
    if (this.#monitor?.key !== key) return;
    this.#monitor.subscription.unsubscribe();
    this.#monitor = undefined;
  }

  /** Tracks a query that this client starts. The query counts towards `streamsPerConnectionMax` while it runs. */
  startQuery(seq: Uint64): StreamedQuery {
    const { now, queryQuietMs } = this.#options;
    const controller = new AbortController();
    const { signal } = controller;
    let quietAt = -Infinity;
    const send = (record: QueryRecord): void => {
      quietAt = now() + queryQuietMs;
      this.#send(seq, encodeValue(queryRecord, record), record.Type === 'done');
    };
    const cancel = (): void => void this.#queries.delete(controller);
    const finish = (): void => {
      cancel();
      send({ Type: 'done', From: '', Payload: null });
    };
    const end = (): void => {
      const remainingMs = quietAt - now();
      if (remainingMs <= 0) return finish();
      const quiet = setTimeout(finish, remainingMs);
      signal.addEventListener('abort', () => clearTimeout(quiet), { once: true });
      return undefined;
    };
    this.#queries.add(controller);
    return { signal, send, end, cancel };
  }

  /** Finds a query that this client has received and may answer. Returns `undefined` after the query's deadline. */
  pendingQuery(id: Uint64): QueryEvent | undefined {
    this.#forgetExpired();
    return this.#pending.get(Number(id));
  }

  close(): void {
    for (const subscription of this.#streams.values()) subscription.unsubscribe();
    this.#monitor?.subscription.unsubscribe();
    for (const controller of this.#queries) controller.abort();
    this.#streams.clear();
    this.#queries.clear();
    this.#pending.clear();
    this.#monitor = undefined;
  }

  #send(seq: Uint64, record: Uint8Array, isRequired = false): void {
    this.#options.send(seq, record, isRequired);
  }

  /** Emits when the rate limit allows the next state snapshot. `bytes` is the size of the snapshot just sent. */
  #readyAfter(bytes: number): Observable<unknown> {
    const { caughtUp$ } = this.#options;
    if (bytes <= rpcLimits.promptStateBytesMax) return caughtUp$;
    const pauseMs = (1_000 * bytes) / rpcLimits.stateBytesPerSecondMax;
    return timer(pauseMs).pipe(concatMap(() => caughtUp$));
  }

  #queryRecord(event: QueryEvent): Uint8Array {
    const { time: LTime, name: Name } = event;
    const Payload = payloadOf(event);
    const ID = this.#remember(event);
    return encodeValue(queryEventRecord, { Event: 'query', ID, LTime, Name, Payload });
  }

  /**
   * Stores a query until this client answers it, and returns the query's id. If the store is full, drops the oldest
   * query, which has probably expired.
   */
  #remember(query: QueryEvent): number {
    this.#forgetExpired();
    const id = ++this.#lastEvent;
    this.#pending.set(id, query);
    return id;
  }

  #forgetExpired(): void {
    const now = this.#options.now();
    for (const [id, { deadlineAt }] of this.#pending) {
      if (deadlineAt <= now) this.#pending.delete(id);
    }
  }
}
