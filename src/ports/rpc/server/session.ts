/**
 * The protocol state of one client: handshake, authentication, and the dispatch of requests. As in Serf's Go agent,
 * requests run one at a time, and stream records are sent between responses. Only consecutive service registrations, or
 * consecutive user events, may run concurrently. Their responses still stay in order.
 */

import type { Observable } from 'rxjs';

import { isBytes } from '../../../utils/realms.ts';
import { processNow } from '../../../system/time/process-now.ts';
import { isSameSecret } from '../../../system/secrets/same-secret.ts';
import type { Uint64 } from '../../../model/messages/message.ts';
import type { ValueShape } from '../../../wire/shape.ts';
import type { RpcBackend } from '../backend.ts';
import { rpcLimits } from '../limits.ts';
import { decodeValue, encodeHeader, encodeValue } from '../messages.ts';
import {
  commands,
  extensionBody,
  isCommandName,
  protocolVersion,
  requestHeader,
  rpcErrors,
} from '../protocol.ts';
import type { CommandName, RequestOf } from '../protocol.ts';
import type { EventCache } from './event-cache.ts';
import type { AfterRequest, Exchange, Handled } from './exchange.ts';
import { runExtension } from './extend.ts';
import { isExtensionName } from './extensions.ts';
import type { RpcExtension, RpcExtensions } from './extensions.ts';
import { handlers } from './handlers.ts';
import type { MembersCache } from './members-cache.ts';
import type { StatsCache } from './stats-cache.ts';
import { ClientStreams } from './streams.ts';

export interface SessionOptions {
  readonly backend: RpcBackend;
  /** The key that clients have to present. If it is empty, no key is needed. */
  readonly authKey: string;
  readonly cache: MembersCache;
  readonly statsCache: StatsCache;
  readonly events: EventCache;
  readonly extensions: RpcExtensions;
  /** Delay between a query's last answer and its `done` record. Default `rpcLimits.queryQuietMs`. */
  readonly queryQuietMs?: number;
  /** Rewrites a command's error message before it is sent to the client. */
  readonly reword?: ((error: string) => string) | undefined;
  /** Called for the handshake and for every later request, even if the request is refused or fails. */
  requested?(this: void, command: string): void;
  /** Called for each wrong auth key. */
  wrongKey?(this: void): void;
  /** Called for each refused request. A wrong auth key does not count as a refused request. */
  commandRefused?(this: void): void;
  /** Sends one message, given as a list of byte chunks, to the client. */
  send(this: void, parts: readonly Uint8Array[]): void;
  /** Sends a stream record. If the client is too slow and `isRequired` is false, drops the record and counts it. */
  sendRecord(parts: readonly Uint8Array[], isRequired: boolean): void;
  /** Emits once, as soon as the client's output buffer has room for more records. */
  readonly caughtUp$: Observable<unknown>;
}

/** A command whose body has not arrived yet. */
interface Pending {
  readonly command: CommandName | RpcExtension;
  readonly seq: Uint64;
  /** The error to send if the command is refused. The error is sent after the body has been read and discarded. */
  readonly refusal: string | undefined;
}

/**
 * Maximum number of concurrent requests on one connection, by the kind of request. If events ran one at a time, a client
 * could send only one event for each round trip to the worker thread.
 */
const overlappingMax = { extension: 64, event: 16 } as const;

type OverlapKind = keyof typeof overlappingMax;

export class Session {
  readonly #options: SessionOptions;
  readonly #streams: ClientStreams;
  /** The header of the last stream record. All records of a stream have the same header. */
  #header: { readonly seq: Uint64; readonly bytes: Uint8Array } | undefined;
  #pending: Pending | undefined;
  #hasShakenHands = false;
  #isAuthenticated: boolean;
  #wrongKeys = 0;
  #lastSeq: Uint64 = 0;
  #lastCommand = '';
  /** The responses to the requests that run concurrently, oldest first. */
  readonly #overlapping: Promise<AfterRequest>[] = [];
  #overlapKind: OverlapKind | undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#isAuthenticated = options.authKey === '';
    const { backend, events } = options;
    this.#streams = new ClientStreams({
      event$: backend.event$,
      events,
      queryQuietMs: options.queryQuietMs ?? rpcLimits.queryQuietMs,
      now: processNow,
      caughtUp$: options.caughtUp$,
      send: (seq, record, isRequired) =>
        options.sendRecord([this.#headerOf(seq), record], isRequired),
    });
  }

  /** Whether the client has completed the handshake and, if required, authentication. */
  get isAdmitted(): boolean {
    return this.#hasShakenHands && this.#isAuthenticated;
  }

  /** Whether the session has started concurrent requests that may still be unanswered. */
  get isOverlapping(): boolean {
    return this.#overlapping.length > 0;
  }

  /** Waits until all concurrent requests are answered. */
  async settle(): Promise<AfterRequest> {
    await Promise.all(this.#overlapping.splice(0));
    return 'go-on';
  }

  /** Processes the client's next MessagePack value. Throws a `WireError` if the value cannot be decoded. */
  take(value: Uint8Array): Handled {
    const pending = this.#pending;
    if (pending === undefined) return this.#takeHeader(value);
    this.#pending = undefined;
    const { command, seq, refusal } = pending;
    if (refusal !== undefined) return this.#refuse(seq, refusal);
    const handled = this.#runWithBody(command, seq, value);
    if (this.#overlapKind === undefined || typeof handled === 'string') return handled;
    this.#overlapping.push(handled);
    return 'go-on';
  }

  /** Ends the event streams, the log stream and the queries of this client. */
  close(): void {
    this.#streams.close();
  }

  #takeHeader(value: Uint8Array): Handled {
    const header = decodeValue(requestHeader, value);
    const { Command: name = this.#lastCommand, Seq: seq = this.#lastSeq } = header;
    this.#lastCommand = name;
    this.#lastSeq = seq;
    const kind = overlapKindOf(this.#commandOf(name));
    const isSameKind = kind !== undefined && kind === this.#overlapKind;
    this.#overlapKind = kind;
    if (!this.isOverlapping || (isSameKind && this.#overlapping.length < overlappingMax[kind]))
      return this.#begin(name, seq);
    return this.settle().then(() => this.#begin(name, seq));
  }

  #begin(name: string, seq: Uint64): Handled {
    if (!this.#hasShakenHands && name !== 'handshake') {
      this.#refuse(seq, rpcErrors.handshakeRequired);
      return 'close';
    }
    this.#options.requested?.(name);
    const isFree = name === 'handshake' || name === 'auth' || this.#isAuthenticated;
    const refusal = isFree ? undefined : rpcErrors.authRequired;
    const command = this.#commandOf(name);
    if (command === undefined) {
      // Close the connection: there is no way to tell whether a body follows an unknown command.
      this.#refuse(seq, refusal ?? rpcErrors.unsupportedCommand);
      return 'close';
    }
    if (typeof command !== 'string' || commands[command].request !== undefined) {
      // Read the body even if the command is refused. Otherwise the body would be mistaken for the next header.
      this.#pending = { command, seq, refusal };
      return 'go-on';
    }
    return refusal === undefined ? this.#run(command, seq, undefined) : this.#refuse(seq, refusal);
  }

  #commandOf(name: string): CommandName | RpcExtension | undefined {
    if (isCommandName(name)) return name;
    return isExtensionName(name) ? this.#options.extensions.get(name) : undefined;
  }

  #runWithBody(command: CommandName | RpcExtension, seq: Uint64, value: Uint8Array): Handled {
    if (typeof command !== 'string') {
      const { Json } = decodeValue(extensionBody, value);
      const exchange = this.#exchange(extensionBody, seq);
      return runExtension(exchange, command, Json, exchange.previous);
    }
    // The cast is safe, because `command` selects both this schema and the handler that gets the decoded value.
    const shape = commands[command].request as ValueShape<unknown> | undefined;
    return this.#run(command, seq, shape === undefined ? undefined : decodeValue(shape, value));
  }

  #run(command: CommandName, seq: Uint64, body: unknown): Handled {
    // The casts are safe, because the body was decoded with the schema of this command.
    if (command === 'handshake') return this.#shakeHands(seq, body as RequestOf<'handshake'>);
    if (command === 'auth') return this.#authenticate(seq, body as RequestOf<'auth'>);
    const shape: ValueShape<unknown> | undefined = commands[command].response;
    const exchange = this.#exchange(shape, seq);
    const handled = (handlers[command] as Handler)(exchange, body);
    if (typeof handled === 'string') return this.#finish(command, handled);
    return handled.then((verdict) => this.#finish(command, verdict));
  }

  #finish(command: CommandName, verdict: AfterRequest): AfterRequest {
    if (command !== 'stats') this.#options.statsCache.clear();
    if (verdict === 'close') this.#options.commandRefused?.();
    return verdict;
  }

  #exchange<T>(shape: ValueShape<T> | undefined, seq: Uint64): Exchange<T> {
    const { backend, cache, statsCache, send, reword } = this.#options;
    return {
      seq,
      backend,
      cache,
      statsCache,
      streams: this.#streams,
      previous: this.#overlapping.at(-1),
      answer: (error, body) => {
        const header = encodeHeader(seq, error === '' ? error : (reword?.(error) ?? error));
        if (shape === undefined || body === undefined) send([header]);
        else if (isBytes(body)) send([header, body]);
        else send([header, encodeValue(shape, body)]);
        return 'go-on';
      },
    };
  }

  #shakeHands(seq: Uint64, { Version }: RequestOf<'handshake'>): AfterRequest {
    if (Version !== protocolVersion) return this.#refuse(seq, rpcErrors.unsupportedVersion);
    if (this.#hasShakenHands) return this.#refuse(seq, rpcErrors.duplicateHandshake);
    this.#hasShakenHands = true;
    return this.#reply(seq, '');
  }

  #authenticate(seq: Uint64, { AuthKey }: RequestOf<'auth'>): AfterRequest {
    if (!isSameSecret(AuthKey, this.#options.authKey)) {
      this.#wrongKeys += 1;
      this.#options.wrongKey?.();
      this.#reply(seq, rpcErrors.invalidAuthToken);
      // Close after too many wrong keys. A legitimate client tries only one key, so this client is guessing.
      return this.#wrongKeys < rpcLimits.wrongKeysMax ? 'go-on' : 'close';
    }
    this.#isAuthenticated = true;
    return this.#reply(seq, '');
  }

  #refuse(seq: Uint64, error: string): AfterRequest {
    this.#options.commandRefused?.();
    return this.#reply(seq, error);
  }

  /** Responds with a header only. An empty `error` means success. */
  #reply(seq: Uint64, error: string): AfterRequest {
    this.#options.send([encodeHeader(seq, error)]);
    return 'go-on';
  }

  #headerOf(seq: Uint64): Uint8Array {
    if (this.#header?.seq !== seq) this.#header = { seq, bytes: encodeHeader(seq, '') };
    return this.#header.bytes;
  }
}

function overlapKindOf(command: CommandName | RpcExtension | undefined): OverlapKind | undefined {
  if (typeof command !== 'object') return command === 'event' ? 'event' : undefined;
  return 'ask' in command && command.mayOverlap === true ? 'extension' : undefined;
}

type Handler = (exchange: Exchange, body: unknown) => Handled;
