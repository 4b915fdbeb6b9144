/** A client for the RPC port of a Serf or Folkmoot agent. Requests return promises, and streams return observables. */

import { Observable } from 'rxjs';
import type { Subscriber } from 'rxjs';

import type { Coordinate } from '../../../coordinates/coordinate.ts';
import { FolkmootError } from '../../../model/error.ts';
import { refuseCallback, refuseNonObject } from '../../../options/known-options.ts';
import { admitSignal } from '../../../node/abort.ts';
import { serializableRecord } from '../../../streams/json.ts';
import { coordinateOf, keyReport } from '../answers.ts';
import type { RpcKeyReport } from '../answers.ts';
import type { LogLevel } from '../log-level.ts';
import { encodeValues, valueOf } from '../messages.ts';
import {
  extensionBody,
  extensionRecord,
  logRecord,
  queryRecord,
  streamRecord,
} from '../protocol.ts';
import type { CommandName, RequestOf, ResponseOf, StreamRecord } from '../protocol.ts';
import { refuseOldNode } from '../../../system/processes/old-node.ts';
import type { ExtensionName } from '../server/extensions.ts';
import { agentMember } from './agent-member.ts';
import type { AgentMember } from './agent-member.ts';
import { base64KeyOf, listOf, payloadOf, tagsOf } from './arguments.ts';
import { Following } from './following.ts';
import type { FollowOptions } from './following.ts';
import { Link } from './link.ts';
import { parseRpcOptions } from './rpc-options.ts';
import type { ResolvedRpcOptions, RpcClientOptions } from './rpc-options.ts';
import { callOf } from './rpc-connection.ts';
import type { Call } from './rpc-connection.ts';
import { streamEvent } from './stream-event.ts';
import type { StreamEvent } from './stream-event.ts';

/** Selects members by RE2 regular expressions. As in Serf, each expression is anchored as `^expression$`. */
export interface MemberFilter {
  readonly name?: string;
  readonly status?: string;
  readonly tags?: Readonly<Record<string, string>>;
}

/** Which members a query over RPC asks, and how they respond. */
export interface RpcQueryOptions {
  readonly nodes?: readonly string[];
  /** Selects members by their tags: maps a tag's name to a regular expression for its value. */
  readonly tags?: Readonly<Record<string, string>>;
  readonly requestAck?: boolean;
  readonly relayFactor?: number;
  /** How long the query waits for answers. Default: the agent's default timeout. */
  readonly timeoutMs?: number;
  /** Called once, when the agent has accepted the query and before any answer is emitted. */
  readonly dispatched?: (() => void) | undefined;
}

/** An answer to a query. */
export type RpcAnswer =
  | { readonly kind: 'ack'; readonly from: string }
  | { readonly kind: 'response'; readonly from: string; readonly payload: Uint8Array };

const noBytes = new Uint8Array(0);

/**
 * Connects to an agent.
 *
 * @throws FolkmootError `ERR_RPC_CONNECTION` if the agent cannot be reached. `ERR_RPC` if the agent refuses the auth
 * key. `ERR_OPTION` for an invalid option.
 * @example
 * ```ts
 * const agent = await connectRpc({ address: '127.0.0.1:7373' });
 * console.log(await agent.members());
 * await agent.close();
 * ```
 */
export async function connectRpc(options: RpcClientOptions = {}): Promise<RpcClient> {
  refuseOldNode();
  const client = new RpcClient(parseRpcOptions(options));
  await client.connect(options.signal);
  return client;
}

/**
 * A client for an agent's RPC port. Its promises and observables fail with a FolkmootError: `ERR_RPC` (the agent
 * returned an error), `ERR_RPC_CONNECTION`, `ERR_TIMEOUT`, `ERR_OVERLOAD` (too many requests are waiting) or
 * `ERR_STATE` (the client is closed).
 */
export class RpcClient implements AsyncDisposable {
  readonly #link: Link;

  /** @internal Made by {@link connectRpc}. */
  constructor(options: ResolvedRpcOptions) {
    this.#link = new Link(options);
  }

  /** Connects if there is no connection. A lost connection is replaced only if the option `reconnect` is set. */
  async connect(signal?: AbortSignal): Promise<void> {
    admitSignal(signal);
    await this.#link.connected(signal ?? undefined);
  }

  /** Sends a command of Serf's protocol. The request and the response use the protocol's field names. */
  async request<C extends CommandName>(command: C, body: RequestOf<C>): Promise<ResponseOf<C>> {
    const call = callOf(command, body);
    const connection = await this.#link.connected();
    return connection.request(call);
  }

  /** Sends a Folkmoot-only command. If the agent is a Serf agent, it answers `Unsupported command` and disconnects. */
  async ask(command: ExtensionName, body: unknown): Promise<unknown> {
    const connection = await this.#link.connected();
    const { Json } = await connection.request({
      ...extensionCall(command, body),
      response: extensionBody,
    });
    return parseAnswer(Json);
  }

  /** Subscribes to a Folkmoot-only stream. Each subscription sends the command, and resends it after a reconnection. */
  follow(command: ExtensionName, body: unknown): Observable<unknown> {
    return this.#following((subscriber) => ({
      call: () => ({ ...extensionCall(command, body), response: extensionBody }),
      shape: extensionRecord,
      record({ Type, Json }) {
        if (Type === 'more') subscriber.next(parseAnswer(Json));
        else if (Type === 'done') subscriber.complete();
        else {
          const error = String(parseAnswer(Json));
          subscriber.error(new FolkmootError('ERR_RPC', error, { command, error }));
        }
      },
      ended: (error) => subscriber.error(error),
      closed: () => subscriber.complete(),
      isStoppable: true,
    }));
  }

  async members(filter?: MemberFilter): Promise<readonly AgentMember[]> {
    refuseNonObject('members', filter, ['name', 'status', 'tags']);
    const { Members } =
      filter === undefined
        ? await this.request('members', undefined)
        : await this.request('members-filtered', {
            Name: filter.name ?? '',
            Status: filter.status ?? '',
            Tags: tagsOf(filter.tags ?? {}),
          });
    return (Members ?? []).map(agentMember);
  }

  /** Makes the agent join a cluster. Resolves to the number of addresses that were reached. */
  async join(addresses: readonly string[], { replay = false } = {}): Promise<number> {
    refuseNonObject('join', arguments[1], ['replay']);
    const { Num } = await this.request('join', { Existing: listOf(addresses), Replay: replay });
    return Num;
  }

  /** Makes the agent leave its cluster and then stop. */
  async leave(): Promise<void> {
    await this.request('leave', undefined);
  }

  async forceLeave(name: string, { prune = false } = {}): Promise<void> {
    refuseNonObject('forceLeave', arguments[1], ['prune']);
    await this.request('force-leave', { Node: name, Prune: prune });
  }

  async emit(name: string, payload?: Uint8Array | string, { coalesce = true } = {}): Promise<void> {
    refuseNonObject('emit', arguments[2], ['coalesce']);
    await this.request('event', { Name: name, Payload: payloadOf(payload), Coalesce: coalesce });
  }

  /** Deletes the tags in `remove`, and then sets the tags in `set`. Other tags are kept. */
  async updateTags(
    set: Readonly<Record<string, string>>,
    remove: readonly string[] = [],
  ): Promise<void> {
    await this.request('tags', { Tags: tagsOf(set), DeleteTags: listOf(remove) });
  }

  /** Sends the query once for each subscription. Emits the answers, and completes when the query ends. */
  query(
    name: string,
    payload?: Uint8Array | string,
    options: RpcQueryOptions = {},
  ): Observable<RpcAnswer> {
    const { nodes, tags, requestAck = false, relayFactor = 0, timeoutMs = 0 } = options;
    const { dispatched } = options;
    refuseCallback('query', arguments);
    const body = (): RequestOf<'query'> => ({
      // Send `null` for absent values, because Go agents treat absent and empty values differently. For example, a Go
      // agent refuses `_serf_ping` with an empty payload.
      FilterNodes: nodes === undefined ? null : listOf(nodes),
      FilterTags: tags === undefined ? null : tagsOf(tags),
      RequestAck: requestAck,
      RelayFactor: relayFactor,
      Timeout: Math.round(timeoutMs * 1e6),
      Name: name,
      Payload: payloadOf(payload),
    });
    return this.#following((subscriber) => ({
      call: () => callOf('query', body()),
      shape: queryRecord,
      agreed: dispatched,
      record: ({ Type, From, Payload }) => {
        if (Type === 'done') return subscriber.complete();
        // Ignore answers without a sender. Go agents may send hundreds of them at the deadline.
        if (From === '') return undefined;
        if (Type === 'ack') return subscriber.next({ kind: 'ack', from: From });
        return subscriber.next(
          serializableRecord({ kind: 'response', from: From, payload: Payload ?? noBytes }),
        );
      },
      ended: (error) => subscriber.error(error),
      closed: () => subscriber.complete(),
      isStoppable: false,
    }));
  }

  /**
   * Emits the events of the cluster. `filter` has Serf's format, such as `member-join,user:deploy`. Default: all
   * events. With `reconnect`, the stream resumes after a lost connection, but events during the outage are lost.
   */
  stream(filter = '*'): Observable<StreamEvent> {
    refuseCallback('stream', arguments);
    return this.#following<StreamEvent, StreamRecord>((subscriber) => ({
      call: () => callOf('stream', { Type: filter }),
      shape: streamRecord,
      record: (record) => {
        const event = streamEvent(record, (id, payload) => this.respond(id, payload));
        if (event !== undefined) subscriber.next(event);
      },
      ended: (error) => subscriber.error(error),
      closed: () => subscriber.complete(),
      isStoppable: true,
    }));
  }

  /** Emits the agent's log, beginning with its latest lines. Each connection can have only one log stream. */
  monitor(level: LogLevel = 'INFO'): Observable<string> {
    refuseCallback('monitor', arguments);
    return this.#following((subscriber) => ({
      call: () => callOf('monitor', { LogLevel: level }),
      shape: logRecord,
      record: ({ Log }) => subscriber.next(Log),
      ended: (error) => subscriber.error(error),
      closed: () => subscriber.complete(),
      isStoppable: true,
    }));
  }

  /** Responds to a query that {@link stream} has emitted. You can also call `respond` on the event itself. */
  async respond(id: number, payload: Uint8Array | string): Promise<void> {
    await this.request('respond', { ID: id, Payload: payloadOf(payload) });
  }

  async installKey(key: string): Promise<RpcKeyReport> {
    return keyReport(await this.request('install-key', { Key: base64KeyOf(key) }));
  }

  async useKey(key: string): Promise<RpcKeyReport> {
    return keyReport(await this.request('use-key', { Key: base64KeyOf(key) }));
  }

  async removeKey(key: string): Promise<RpcKeyReport> {
    return keyReport(await this.request('remove-key', { Key: base64KeyOf(key) }));
  }

  async listKeys(): Promise<RpcKeyReport> {
    return keyReport(await this.request('list-keys', undefined));
  }

  /** The agent's statistics, in the sections `agent`, `runtime`, `serf`, `tags` and `event_handlers`. */
  async stats(): Promise<ReadonlyMap<string, ReadonlyMap<string, string>>> {
    const sections = (await this.request('stats', undefined)) ?? new Map();
    return new Map(Array.from(sections, ([name, values]) => [name, values ?? new Map()]));
  }

  /** The network coordinate of a node; `undefined` if the agent does not know it. */
  async coordinate(node: string): Promise<Coordinate | undefined> {
    return coordinateOf(await this.request('get-coordinate', { Node: node }));
  }

  /** @internal Ends a connection that has gone silent. With `reconnect`, requests and streams then use a new one. */
  hangUp(reason: string): void {
    this.#link.hangUp(reason);
  }

  /** Closes the connection. Pending requests fail, and streams complete. Safe to call twice. */
  close(): Promise<void> {
    return this.#link.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #following<Value, T>(
    options: (subscriber: Subscriber<Value>) => FollowOptions<T>,
  ): Observable<Value> {
    return new Observable((subscriber) => {
      const following = new Following(this.#link, options(subscriber));
      return () => following.stop();
    });
  }
}

function extensionCall(
  command: ExtensionName,
  body: unknown,
): Pick<Call<unknown>, 'command' | 'request'> {
  const Json = JSON.stringify(body ?? null);
  return { command, request: encodeValues(valueOf(extensionBody, { Json })) };
}

function parseAnswer(text: string): unknown {
  return text === '' ? null : JSON.parse(text);
}
