/** Caches encoded responses until their data changes. */

import type { IncomingMessage, ServerResponse } from 'node:http';

import { Deferred } from '../../utils/deferred.ts';
import { inNextTurn } from '../../system/tasks/next-turn.ts';
import { SlicedQueue } from '../../system/tasks/sliced-queue.ts';
import type { SlicedJob } from '../../system/tasks/sliced-queue.ts';
import { ReadyBody } from './route-response.ts';
import type { RouteResponse } from './route-response.ts';
import { consulHttpLimits } from './consul-http-limits.ts';
import { ConsulError } from './consul-request.ts';
import type { Indexes } from './indexes.ts';
import { showsOutputs } from './output-cache.ts';
import type { OutputCache } from './output-cache.ts';
import { headersOf, send } from './send.ts';

/** The versions of the data that a cached response was built from. If one of them changes, the response is stale. */
interface Basis {
  /** The blocking-query key of the response's data, such as `health/web`. */
  readonly key: string;
  readonly index: number;
  /** A counter for the local changes that gossip does not carry, such as new check outputs. */
  readonly revision: number;
  /** Whether the coordinates by which the response is sorted are still the current ones. */
  readonly isInOrder: () => boolean;
}

interface Cached extends Basis {
  readonly answer: RouteResponse;
  readonly body: ReadyBody;
  readonly headers: string[];
}

interface Asked {
  /** The URL, as returned by {@link sharedUrl}. */
  readonly url: string;
  readonly key: string;
  /** Returns the current coordinates, for a response that is sorted by distance. */
  readonly coordinates?: (() => unknown) | undefined;
}

/** Maximum number of cached responses, and their maximum total size. The oldest response is dropped first. */
const answersMax = 256;
const bytesMax = 32 * 1024 * 1024;

/** Matches the keys whose responses are safe to cache, because their index rises with every change of the data. */
const lastingKeys = /^(?:nodes|services?|checks|health|offers)(?:\/|$)/;

export class ResponseCache {
  readonly #indexes: Indexes;
  readonly #own: OutputCache;
  readonly #byUrl = new Map<string, Cached>();
  /** The responses that are being built. One change may wake thousands of requests, which then share one response. */
  readonly #making = new Map<string, Basis & { readonly answer: Promise<RouteResponse> }>();
  /** Builds the responses one at a time, and yields to the event loop so that other clients are served too. */
  readonly #queue = new SlicedQueue();
  /** Resolves when the latest response is built, or has to wait for a later turn of the event loop. */
  #latestTurn: Promise<void> = Promise.resolve();
  #queued = 0;
  #bytes = 0;
  /** The number of times that clients have changed a local service. */
  #changes = 0;

  constructor(indexes: Indexes, own: OutputCache) {
    this.#indexes = indexes;
    this.#own = own;
  }

  /** Sends a cached response, and returns its body. Returns `undefined` if the cache has no fresh response. */
  serve(request: IncomingMessage, response: ServerResponse): ReadyBody | undefined {
    const cached = request.method === 'GET' ? this.#byUrl.get(request.url ?? '') : undefined;
    if (cached === undefined || (showsOutputs(cached.key) && !this.#own.isCurrent()))
      return undefined;
    if (!this.#isFresh(cached)) return undefined;
    send(cached.answer, request, response, cached.headers);
    return cached.body;
  }

  /** Returns the response to a request. Reuses a cached or pending response if possible, and otherwise calls `make`. */
  async get(asked: Asked, make: (index: number) => Promise<RouteResponse>): Promise<RouteResponse> {
    const { url, key, coordinates } = asked;
    const known = [this.#byUrl.get(url), this.#making.get(url)].find(
      (one) => one !== undefined && this.#isFresh(one),
    );
    if (known !== undefined) return known.answer;
    const sortedBy = coordinates?.();
    const isInOrder = (): boolean => coordinates?.() === sortedBy;
    // Read the index and revision before `make` runs, so that a change during `make` marks the response as stale.
    const basis = { key, index: this.#indexes.of(key), revision: this.#revision, isInOrder };
    const making = { ...basis, answer: this.#inTurn(() => make(basis.index)) };
    this.#making.set(url, making);
    try {
      const answer = await making.answer;
      if (lastingKeys.test(key)) this.#store(url, basis, answer);
      return answer;
    } finally {
      if (this.#making.get(url) === making) this.#making.delete(url);
    }
  }

  /** Clears the cache. Call this method whenever a client has changed a local service. */
  clear(): void {
    this.#changes += 1;
    this.#byUrl.clear();
    this.#bytes = 0;
  }

  /** Calls `make` after the responses that were asked for earlier have had their turns. */
  async #inTurn(make: () => Promise<RouteResponse>): Promise<RouteResponse> {
    const { waitersMax } = consulHttpLimits;
    if (this.#queued >= waitersMax) {
      throw new ConsulError(429, `More than ${waitersMax} requests wait already`);
    }
    this.#queued += 1;
    const previousTurn = this.#latestTurn;
    const ownTurn = new Deferred();
    this.#latestTurn = ownTurn.promise;
    try {
      // `make` does most of its work after an `await`. The queue sees that time only if the next job comes afterwards.
      await previousTurn;
      await this.#queue.resultOf(waitIfSliceIsOver());
      // If `make` has to wait, as for another node, the next response need not wait with it.
      inNextTurn(() => ownTurn.resolve());
      return await make();
    } finally {
      ownTurn.resolve();
      this.#queued -= 1;
    }
  }

  #store(url: string, basis: Basis, answer: RouteResponse): void {
    const { body } = answer;
    if (!(body instanceof ReadyBody)) return;
    this.#drop(url);
    this.#byUrl.set(url, { ...basis, answer, body, headers: headersOf(answer) });
    this.#bytes += body.bytes.length;
    for (const oldest of this.#byUrl.keys()) {
      if (this.#byUrl.size <= answersMax && this.#bytes <= bytesMax) break;
      this.#drop(oldest);
    }
  }

  /** A number that increases when a check has a new output, or when a client changes a local service. */
  get #revision(): number {
    return this.#own.revision + this.#changes;
  }

  #isFresh({ key, index, revision, isInOrder }: Basis): boolean {
    return this.#indexes.of(key) === index && this.#revision === revision && isInOrder();
  }

  #drop(url: string): void {
    this.#bytes -= this.#byUrl.get(url)?.body.bytes.length ?? 0;
    this.#byUrl.delete(url);
  }
}

/** A job without work. At its `yield`, the queue checks the time, and lets the event loop run if the slice is over. */
function* waitIfSliceIsOver(): SlicedJob {
  yield;
}

/** Removes `index`, `wait` and `token` from a URL, to get a cache key. These parameters do not affect the body. */
export function sharedUrl(url: string): string {
  const start = url.indexOf('?');
  if (start === -1) return url;
  const parameters = url
    .slice(start + 1)
    .split('&')
    .filter((parameter) => {
      // Decode the parameter's name, because it might be percent-encoded.
      const [name = ''] = new URLSearchParams(parameter).keys();
      return !['index', 'wait', 'token'].includes(name);
    });
  return url.slice(0, start) + (parameters.length === 0 ? '' : `?${parameters.join('&')}`);
}
