/** Defines user events as subscribers receive them: raw, or decoded by a definition. */

import { Observable } from 'rxjs';

import type { LamportTime } from '../model/lamport.ts';

/** A user event, sent by this node or another one. */
export interface UserEvent<T = Uint8Array> {
  readonly name: string;
  readonly payload: T;
  /** The Lamport time of the event. It is higher than the time of every event that the sender had received before. */
  readonly time: LamportTime;
  /** Whether the sender allows coalescing. It is always `false` for events that arrive by push/pull. */
  readonly coalesce: boolean;
  /** When this node received the event, in Unix milliseconds. */
  readonly at: number;
}

/** Decodes the payloads of events with one name; throws if a payload is invalid. */
export interface EventReader<T> {
  readonly name: string;
  decode(payload: Uint8Array): T;
}

/** Decodes the events of one name. Those that cannot be decoded are passed to `invalid` instead. */
export function decodedEvents<T>(
  event$: Observable<UserEvent>,
  reader: EventReader<T>,
  invalid: (event: UserEvent, error: unknown) => void,
): Observable<UserEvent<T>> {
  return new Observable((subscriber) =>
    event$.subscribe({
      next: (event) => {
        if (event.name !== reader.name) return;
        const decoded = read(reader, event);
        if (decoded.ok) subscriber.next({ ...event, payload: decoded.payload });
        else invalid(event, decoded.error);
      },
      error: (error: unknown) => subscriber.error(error),
      complete: () => subscriber.complete(),
    }),
  );
}

type Read<T> =
  { readonly ok: true; readonly payload: T } | { readonly ok: false; readonly error: unknown };

/** Decodes separately from the subscriber's call, so that errors of the subscriber are not caught. */
function read<T>(reader: EventReader<T>, { payload }: UserEvent): Read<T> {
  try {
    return { ok: true, payload: reader.decode(payload) };
  } catch (error) {
    return { ok: false, error };
  }
}
