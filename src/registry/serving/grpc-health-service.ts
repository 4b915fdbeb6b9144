/** The standard health service of gRPC, `grpc.health.v1.Health`, for the services of one server. */

import {
  decodeHealthRequest,
  encodeHealthList,
  encodeHealthResponse,
} from '../../checks/grpc-health.ts';
import type { ServingStatus } from '../../checks/grpc-health.ts';
import { within } from '../../system/time/within.ts';
import { servicesOf } from './grpc-internals.ts';
import type { GrpcStatus } from './grpc-status.ts';
import { ownCheckHeader } from './health.ts';

const checkPath = '/grpc.health.v1.Health/Check';
const listPath = '/grpc.health.v1.Health/List';
const watchPath = '/grpc.health.v1.Health/Watch';

/** How often the statuses are read while a client watches. */
const watchEveryMs = 100;

/** How often `health` is called while a client watches. */
const askEveryMs = 1_000;

/** A call without a deadline is treated as if it had this much time. */
const deadlineMsMax = 600_000;

/** Maximum number of services in the response to `List`, as health.proto demands. */
const listedServicesMax = 100;

const notFound = 5;
const resourceExhausted = 8;

/** The methods of a grpc-js server that add and remove a handler. */
export interface MethodTable {
  /** Returns `false` if the path has a handler already. */
  register(
    path: string,
    handler: (call: never, answer: never) => void,
    serialize: (response: never) => Uint8Array,
    deserialize: (bytes: Uint8Array) => Call['request'],
    type: 'unary' | 'serverStream',
  ): boolean;
  unregister(path: string): boolean;
}

interface Call {
  /** The name of the service that the client asks about. The empty name stands for the whole server. */
  readonly request: { readonly service: string };
  readonly metadata: { get(name: string): readonly unknown[] };
  getDeadline(): Date | number;
}

interface WatchCall extends Call {
  write(status: ServingStatus): void;
  end(): void;
  on(event: 'cancelled', listener: () => void): void;
}

type Answer<Response> = (
  error: { code: number; details: string } | null,
  response?: Response,
) => void;

type Statuses = ReadonlyMap<string, ServingStatus>;

export class GrpcHealthService {
  readonly #server: MethodTable;
  readonly #services = new Set<GrpcStatus>();
  /** The open `Watch` calls, each with the status that it got last. A new call has none until `health` is done. */
  readonly #watchers = new Map<WatchCall, ServingStatus | undefined>();
  #paths: readonly string[] = [];
  #timers: readonly NodeJS.Timeout[] = [];

  constructor(server: MethodTable) {
    this.#server = server;
  }

  /** Reports on `served` until the returned function is called. */
  add(served: GrpcStatus): () => void {
    if (this.#services.size === 0) this.#open();
    this.#services.add(served);
    return () => {
      this.#services.delete(served);
      if (this.#services.size === 0) this.close();
    };
  }

  /** Sends the present status to each watcher that does not have it. */
  refresh(): void {
    for (const [call, sent] of this.#watchers) {
      if (sent !== undefined) this.#send(call, this.#statusOf(call.request.service));
    }
  }

  /** Removes the handlers and ends all watches, which would keep the server from closing. */
  close(): void {
    for (const path of this.#paths) this.#server.unregister(path);
    this.#paths = [];
    for (const call of this.#watchers.keys()) {
      this.#send(call, 'NOT_SERVING');
      this.#forget(call);
      call.end();
    }
  }

  #open(): void {
    const codec = [encodeHealthResponse, decodeHealthRequest] as const;
    const check = (call: Call, answer: Answer<ServingStatus>): void =>
      void this.#check(call, answer); // Never rejects.
    // If the application has its own health service, that one answers.
    if (!this.#server.register(checkPath, check, ...codec, 'unary')) return;
    const watch = (call: WatchCall): void => void this.#watch(call); // Never rejects.
    const list = (call: Call, answer: Answer<Statuses>): void => void this.#list(call, answer); // Never rejects.
    const hasWatch = this.#server.register(watchPath, watch, ...codec, 'serverStream');
    const hasList = this.#server.register(
      listPath,
      list,
      encodeHealthList,
      decodeHealthRequest,
      'unary',
    );
    this.#paths = [checkPath, ...(hasWatch ? [watchPath] : []), ...(hasList ? [listPath] : [])];
  }

  async #check(call: Call, answer: Answer<ServingStatus>): Promise<void> {
    const { request, metadata } = call;
    await this.#askHealth(call);
    const isOwnCheck = metadata.get(ownCheckHeader).length > 0;
    await Promise.all((this.#meant(request.service) ?? []).map((one) => one.started(isOwnCheck)));
    const status = this.#statusOf(request.service, isOwnCheck);
    if (status === 'SERVICE_UNKNOWN') answer({ code: notFound, details: 'unknown service' });
    else answer(null, status);
  }

  async #list(call: Call, answer: Answer<Statuses>): Promise<void> {
    await this.#askHealth(call);
    const served = Array.from(this.#services, (one) => one.served.name);
    const names = [...new Set(['', ...served, ...servicesOf(this.#server)])];
    if (names.length > listedServicesMax) {
      const details = `The server has more than ${listedServicesMax} services.`;
      answer({ code: resourceExhausted, details });
    } else answer(null, new Map(names.map((name) => [name, this.#statusOf(name)])));
  }

  async #watch(call: WatchCall): Promise<void> {
    this.#watchers.set(call, undefined);
    call.on('cancelled', () => this.#forget(call));
    if (this.#watchers.size === 1) {
      this.#timers = [
        setInterval(() => this.refresh(), watchEveryMs).unref(),
        setInterval(() => this.#askWatched(), askEveryMs).unref(),
      ];
    }
    await this.#askHealth(call);
    if (this.#watchers.has(call)) this.#send(call, this.#statusOf(call.request.service));
  }

  /** A slow `health` function gets half of the caller's time. The caller then gets the previous result. */
  #askHealth(call: Call): Promise<void> {
    const leftMs = Math.min(Number(call.getDeadline()) - Date.now(), deadlineMsMax);
    const meant = this.#meant(call.request.service) ?? [];
    return within(Math.max(0, leftMs / 2), Promise.all(meant.map((one) => one.askHealth())));
  }

  #askWatched(): void {
    const watched = [...this.#watchers.keys()].flatMap(
      ({ request }) => this.#meant(request.service) ?? [],
    );
    for (const one of new Set(watched)) void one.askHealth(); // Never rejects.
  }

  #forget(call: WatchCall): void {
    this.#watchers.delete(call);
    if (this.#watchers.size > 0) return;
    for (const timer of this.#timers) clearInterval(timer);
  }

  #send(call: WatchCall, status: ServingStatus): void {
    if (this.#watchers.get(call) === status) return;
    this.#watchers.set(call, status);
    call.write(status);
  }

  /** `name` is the name of a served service. For the whole server, it is empty or the name of a gRPC service. */
  #meant(name: string): readonly GrpcStatus[] | undefined {
    const named = [...this.#services].filter(({ served }) => served.name === name);
    if (named.length > 0) return named;
    return name === '' || servicesOf(this.#server).includes(name) ? [...this.#services] : undefined;
  }

  #statusOf(name: string, isOwnCheck = false): ServingStatus {
    // A server that stops one of its services still serves the others.
    const staying = this.#meant(name)?.filter(({ served }) => !served.isDraining);
    if (staying === undefined) return 'SERVICE_UNKNOWN';
    const isServing = staying.length > 0 && staying.every((one) => one.isServing(isOwnCheck));
    return isServing ? 'SERVING' : 'NOT_SERVING';
  }
}
