/** The standard health service of gRPC, `grpc.health.v1.Health`, for the services of one server. */

import { decodeHealthRequest, encodeHealthResponse } from '../../checks/grpc-health.ts';
import type { ServingStatus } from '../../checks/grpc-health.ts';
import { implementsService } from './grpc-internals.ts';
import type { ServedService } from './served-service.ts';

const checkPath = '/grpc.health.v1.Health/Check';
const watchPath = '/grpc.health.v1.Health/Watch';

/** How often the `health` functions are called while a client watches. */
const watchEveryMs = 1_000;

const notFound = 5;

/** The methods of a grpc-js server that add and remove a handler. */
export interface MethodTable {
  /** Returns `false` if the path has a handler already. */
  register(
    path: string,
    handler: (call: never, answer: never) => void,
    serialize: (status: ServingStatus) => Uint8Array,
    deserialize: (bytes: Uint8Array) => Call['request'],
    type: 'unary' | 'serverStream',
  ): boolean;
  unregister(path: string): boolean;
}

interface Call {
  /** The name of the service that the client asks about. The empty name stands for the whole server. */
  readonly request: { readonly service: string };
}

interface WatchCall extends Call {
  write(status: ServingStatus): void;
  end(): void;
  on(event: 'cancelled', listener: () => void): void;
}

type Answer = (error: { code: number; details: string } | null, status?: ServingStatus) => void;

export class GrpcHealthService {
  readonly #server: MethodTable;
  readonly #services = new Set<ServedService>();
  /** The open `Watch` calls, each with the status that it got last. */
  readonly #watchers = new Map<WatchCall, ServingStatus | undefined>();
  #paths: readonly string[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(server: MethodTable) {
    this.#server = server;
  }

  /** Reports on `served` until the returned function is called. */
  add(served: ServedService): () => void {
    if (this.#services.size === 0) this.#open();
    this.#services.add(served);
    return () => {
      this.#services.delete(served);
      if (this.#services.size === 0) this.close();
    };
  }

  /** Sends the present status to each watcher that does not have it. */
  refresh(): void {
    const names = new Set(Array.from(this.#watchers.keys(), (call) => call.request.service));
    for (const name of names) void this.#update(name); // Never rejects.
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
    const check = (call: Call, answer: Answer): void => void this.#check(call, answer); // Never rejects.
    // If the application has its own health service, that one answers.
    if (!this.#server.register(checkPath, check, ...codec, 'unary')) return;
    const watch = (call: WatchCall): void => this.#watch(call);
    const hasWatch = this.#server.register(watchPath, watch, ...codec, 'serverStream');
    this.#paths = hasWatch ? [checkPath, watchPath] : [checkPath];
  }

  async #check({ request }: Call, answer: Answer): Promise<void> {
    const status = await this.#statusOf(request.service);
    if (status === 'SERVICE_UNKNOWN') answer({ code: notFound, details: 'unknown service' });
    else answer(null, status);
  }

  #watch(call: WatchCall): void {
    this.#watchers.set(call, undefined);
    call.on('cancelled', () => this.#forget(call));
    this.#timer ??= setInterval(() => this.refresh(), watchEveryMs).unref();
    void this.#update(call.request.service); // Never rejects.
  }

  #forget(call: WatchCall): void {
    this.#watchers.delete(call);
    if (this.#watchers.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  async #update(name: string): Promise<void> {
    const status = await this.#statusOf(name);
    for (const call of this.#watchers.keys())
      if (call.request.service === name) this.#send(call, status);
  }

  #send(call: WatchCall, status: ServingStatus): void {
    if (this.#watchers.get(call) === status) return;
    this.#watchers.set(call, status);
    call.write(status);
  }

  /** `name` is the name of a served service. For the whole server, it is empty or the name of a gRPC service. */
  async #statusOf(name: string): Promise<ServingStatus> {
    const named = [...this.#services].filter((served) => served.name === name);
    const isWhole = named.length === 0;
    if (isWhole && name !== '' && !implementsService(this.#server, name)) return 'SERVICE_UNKNOWN';
    // A server that stops one of its services still serves the others.
    const staying = (isWhole ? [...this.#services] : named).filter((served) => !served.isDraining);
    const results = await Promise.all(staying.map((served) => served.health()));
    // A drain may have begun while the `health` functions ran.
    const isServing =
      results.every(({ code }) => code === 200) && staying.some((served) => !served.isDraining);
    return isServing ? 'SERVING' : 'NOT_SERVING';
  }
}
