/** The context that a handler gets for one request. */

import type { Uint64 } from '../../../model/messages/message.ts';
import type { RpcBackend } from '../backend.ts';
import type { MembersCache } from './members-cache.ts';
import type { StatsCache } from './stats-cache.ts';
import type { ClientStreams } from './streams.ts';

/** What happens to the connection after a request. */
export type AfterRequest = 'go-on' | 'close';

/** The result of a command handler. It is a promise only if the handler cannot finish synchronously. */
export type Handled = AfterRequest | Promise<AfterRequest>;

export interface Exchange<Body = unknown> {
  readonly seq: Uint64;
  readonly backend: RpcBackend;
  readonly cache: MembersCache;
  readonly statsCache: StatsCache;
  readonly streams: ClientStreams;
  /** If this request runs concurrently with earlier ones: resolves when they have been answered. */
  readonly previous: Promise<unknown> | undefined;
  /** Sends the response. An empty `error` means success. `body` is either a value or its encoded bytes. */
  answer(this: void, error: string, body?: Body | Uint8Array): AfterRequest;
}
