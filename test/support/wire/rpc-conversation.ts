/** A session of the server fed by hand: bytes in, bytes out, without a socket. */

import { of } from 'rxjs';

import { EventCache } from '../../../src/ports/rpc/server/event-cache.ts';
import type { RpcExtensions } from '../../../src/ports/rpc/server/extensions.ts';
import { MembersCache } from '../../../src/ports/rpc/server/members-cache.ts';
import { StatsCache } from '../../../src/ports/rpc/server/stats-cache.ts';
import { Session } from '../../../src/ports/rpc/server/session.ts';
import { rpcLimits } from '../../../src/ports/rpc/limits.ts';
import { ValueReader } from '../../../src/ports/rpc/value-reader.ts';
import type { RpcBackend } from '../../../src/ports/rpc/backend.ts';

export interface ConversationOptions {
  readonly authKey?: string;
  readonly extensions?: RpcExtensions;
  readonly queryQuietMs?: number;
}

export class Conversation {
  readonly session: Session;
  readonly #values = new ValueReader();
  readonly #parts: Uint8Array[] = [];
  /** Each request that the session told of, and each wrong key, as `wrong key`. */
  readonly heard: string[] = [];
  refusedCommands = 0;
  /** Whether the server has hung up. */
  isClosed = false;

  constructor(
    backend: RpcBackend,
    { authKey = '', extensions = new Map(), queryQuietMs = 0 }: ConversationOptions,
  ) {
    this.session = new Session({
      backend,
      authKey,
      extensions,
      queryQuietMs,
      cache: new MembersCache(backend),
      statsCache: new StatsCache(backend),
      events: new EventCache(),
      requested: (command) => void this.heard.push(command),
      wrongKey: () => void this.heard.push('wrong key'),
      commandRefused: () => {
        this.refusedCommands += 1;
      },
      send: (parts) => void this.#parts.push(...parts),
      caughtUp$: of(undefined),
      sendRecord: (parts) => void this.#parts.push(...parts),
    });
  }

  /** What the server has said so far. */
  get said(): Uint8Array {
    return Buffer.concat(this.#parts);
  }

  /** The client sends bytes; resolves when all whole values in it were worked off. */
  async feed(bytes: Uint8Array): Promise<void> {
    if (this.isClosed) return;
    try {
      this.#values.push(bytes);
      for (let value = this.#next(); value !== undefined; value = this.#next()) {
        if ((await this.session.take(value)) === 'close') this.isClosed = true;
      }
    } catch {
      this.isClosed = true;
    }
    await this.session.settle();
  }

  #next(): Uint8Array | undefined {
    return this.isClosed ? undefined : this.#values.next(rpcLimits.requestBytesMax);
  }
}
