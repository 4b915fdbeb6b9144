/**
 * Keeps answers as the bytes that are sent, for requests that are made again and again and by many clients, until
 * something in them changes.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';

import { SlicedQueue } from '../../system/sliced-queue.ts';
import { Answer, ReadyBody } from './answer.ts';
import { consulHttpLimits } from './consul-http-limits.ts';
import { ConsulError } from './consul-request.ts';
import type { Indexes } from './indexes.ts';
import type { OwnServices } from './own-services.ts';
import { headersOf, sendReady } from './send.ts';

/** What an answer was made of: as long as this is the same, so is the answer. */
interface Basis {
  /** That of the index on which the answer depends. */
  readonly key: string;
  readonly index: number;
  /** Of what only this node knows of its services. */
  readonly revision: number;
}

interface Kept extends Basis {
  readonly answer: Answer;
  readonly body: ReadyBody;
  readonly headers: readonly string[];
}

interface Asked {
  /** As {@link sharedUrl} returns it. */
  readonly url: string;
  readonly key: string;
  readonly mayKeep: boolean;
}

/** The answers that are kept at most, and their size. The oldest are dropped first. */
const answersMax = 256;
const bytesMax = 32 * 1024 * 1024;

/** Lists of members, services and checks, which change with their index only, unlike distances and the like. */
const lastingKeys = /^(?:nodes|services?|checks|health|offers)(?:\/|$)/;

export class ReadyAnswers {
  readonly #indexes: Indexes;
  readonly #own: OwnServices;
  readonly #byUrl = new Map<string, Kept>();
  /** One change may wake thousands of requests, which share one answer. */
  readonly #making = new Map<string, Basis & { readonly answer: Promise<Answer> }>();
  /** Different answers are made one after another, so that other clients are served in between. */
  readonly #queue = new SlicedQueue();
  #queued = 0;
  #bytes = 0;
  /** How often a client has changed what this node knows of its services. */
  #changes = 0;

  constructor(indexes: Indexes, own: OwnServices) {
    this.#indexes = indexes;
    this.#own = own;
  }

  /** Answers a request at once if the answer to its URL is kept and still true. Returns the body that it sent. */
  serve(request: IncomingMessage, response: ServerResponse): ReadyBody | undefined {
    const kept = request.method === 'GET' ? this.#byUrl.get(request.url ?? '') : undefined;
    if (kept === undefined || !this.#own.isCurrent() || !this.#isTrue(kept)) return undefined;
    sendReady(kept.body, kept.headers, request, response);
    return kept.body;
  }

  /** Returns the answer to a request. `make` makes it, unless it is kept or being made for another request. */
  async get(asked: Asked, make: (index: number) => Promise<Answer>): Promise<Answer> {
    const { url, key } = asked;
    const known = [this.#byUrl.get(url), this.#making.get(url)].find(
      (one) => one !== undefined && this.#isTrue(one),
    );
    if (known !== undefined) return known.answer;
    // These are read before the answer, so that a change in between makes the next answer another one.
    const basis = { key, index: this.#indexes.of(key), revision: this.#revision };
    const making = { ...basis, answer: this.#inTurn(() => make(basis.index)) };
    this.#making.set(url, making);
    try {
      const answer = await making.answer;
      if (asked.mayKeep && lastingKeys.test(key)) this.#keep(url, basis, answer);
      return answer;
    } finally {
      if (this.#making.get(url) === making) this.#making.delete(url);
    }
  }

  /** Drops all answers, because a client has changed something of the services of this node. */
  clear(): void {
    this.#changes += 1;
    this.#byUrl.clear();
    this.#bytes = 0;
  }

  async #inTurn(make: () => Promise<Answer>): Promise<Answer> {
    const { waitersMax } = consulHttpLimits;
    if (this.#queued >= waitersMax) {
      throw new ConsulError(429, `More than ${waitersMax} requests wait already`);
    }
    this.#queued += 1;
    try {
      return withBytes(await this.#queue.resultOf(afterYield(make)));
    } finally {
      this.#queued -= 1;
    }
  }

  #keep(url: string, basis: Basis, answer: Answer): void {
    const { body } = answer;
    if (!(body instanceof ReadyBody)) return;
    this.#drop(url);
    const headers = headersOf(answer.headers).flat();
    this.#byUrl.set(url, { ...basis, answer, body, headers });
    this.#bytes += body.bytes.length;
    for (const oldest of this.#byUrl.keys()) {
      if (this.#byUrl.size <= answersMax && this.#bytes <= bytesMax) break;
      this.#drop(oldest);
    }
  }

  /** Both counters only increase, so that their sum is the same only if both are. */
  get #revision(): number {
    return this.#own.revision + this.#changes;
  }

  #isTrue({ key, index, revision }: Basis): boolean {
    return this.#indexes.of(key) === index && this.#revision === revision;
  }

  #drop(url: string): void {
    this.#bytes -= this.#byUrl.get(url)?.body.bytes.length ?? 0;
    this.#byUrl.delete(url);
  }
}

function* afterYield<T>(run: () => T): Generator<void, T, void> {
  yield;
  return run();
}

/** The answer with its body as bytes, which all responses send without a copy. */
function withBytes(answer: Answer): Answer {
  const { status, body, headers } = answer;
  if (typeof body !== 'string') return answer;
  return new Answer(status, new ReadyBody(Buffer.from(body)), headers);
}

/** The URL without the parameters that say who asks and how long to wait, so that all clients get the same answer. */
export function sharedUrl(url: string): string {
  const start = url.indexOf('?');
  if (start === -1) return url;
  const parameters = url
    .slice(start + 1)
    .split('&')
    .filter((parameter) => {
      // A name may be percent-encoded.
      const [name = ''] = new URLSearchParams(parameter).keys();
      return !['index', 'wait', 'token'].includes(name);
    });
  return url.slice(0, start) + (parameters.length === 0 ? '' : `?${parameters.join('&')}`);
}
