/** The HTTP clients behind one interface, and the forms in which callers give them a body. */

import { Agent as HttpAgent, request as httpRequest } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { Agent, FormData } from 'undici';
import type { Dispatcher } from 'undici';

import { RegistryAgent, RegistryHttpsAgent } from '../../../src/clients/http/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import type { ClientOptions } from '../../../src/clients/undici/index.ts';
import type { FakeRegistry } from '../../support/fakes/fake-registry.ts';
import { testCertificate as ca } from '../../support/clients/certificate.ts';

export const host = 'log.service.folkmoot';

const bytesOf = (parts: readonly string[]): Buffer[] => parts.map((part) => Buffer.from(part));

/** Every form of body that undici documents. Each function makes a body of the given parts. */
export const bodyForms = {
  none: () => null,
  string: (parts) => parts.join(''),
  buffer: (parts) => Buffer.concat(bytesOf(parts)),
  view: (parts) => new TextEncoder().encode(`--${parts.join('')}`).subarray(2),
  blob: (parts) => new Blob([...parts], { type: 'text/plain' }),
  array: bytesOf,
  iterator: (parts) => bytesOf(parts).values(),
  stream: (parts) => Readable.from(bytesOf(parts), { objectMode: false }),
  webStream: (parts) => Readable.toWeb(Readable.from(bytesOf(parts))),
  /** A stream of readable-stream 3, which does not tell whether it was read. */
  oldStream(parts) {
    const hidden = { value: undefined };
    const stream = Readable.from(bytesOf(parts), { objectMode: false });
    return Object.defineProperties(stream, { readableDidRead: hidden, readableAborted: hidden });
  },
  async *generator(parts) {
    yield* bytesOf(parts);
  },
  form(parts) {
    const form = new FormData();
    form.set('field', parts.join(''));
    return form;
  },
} satisfies Record<string, (parts: readonly string[]) => unknown>;

export type BodyForm = keyof typeof bodyForms;
export const bodyFormNames = Object.keys(bodyForms) as BodyForm[];

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly form: BodyForm;
  readonly parts: readonly string[];
  readonly signal?: AbortSignal;
  /** Only for `node:http`: the request's option `timeout`. */
  readonly timeoutMs?: number;
}

export interface Caller extends Disposable {
  /** Resolves with the body of the response, or with the code of the error. */
  send(call: Call): Promise<string>;
}

export const libraries = ['undici', 'node:http'] as const;

export interface Setting {
  readonly library: (typeof libraries)[number];
  readonly isTls: boolean;
}

type Options = ClientOptions & { readonly retryNonIdempotent?: boolean };

export function byName(setting: Setting, from: FakeRegistry, options: Options = {}): Caller {
  const registry = from.asRegistry();
  const origin = `${setting.isTls ? 'https' : 'http'}://${host}`;
  if (setting.library === 'undici') {
    const pool = { connect: { ca } };
    return undiciCaller(registryDispatcher(registry, { ...options, pool }), origin);
  }
  const Kind = setting.isTls ? RegistryHttpsAgent : RegistryAgent;
  return httpCaller(new Kind(registry, { ...options, ca }), origin);
}

export function byAddress({ library, isTls }: Setting, port: number): Caller {
  const origin = `${isTls ? 'https' : 'http'}://127.0.0.1:${port}`;
  const tls = { ca, servername: host };
  if (library === 'undici') return undiciCaller(new Agent({ connect: tls }), origin);
  return httpCaller(new (isTls ? HttpsAgent : HttpAgent)({ keepAlive: true, ...tls }), origin);
}

function undiciCaller(dispatcher: Dispatcher, origin: string): Caller {
  return {
    send({ method, path, form, parts, signal }) {
      const body = bodyForms[form](parts) as Buffer;
      const headers = { 'x-path': path };
      const sent = dispatcher.request({
        origin,
        method,
        path,
        body,
        headers,
        signal: signal ?? null,
      });
      // A caller may use its objects again, as soon as it has made the request.
      headers['x-path'] = 'changed';
      return sent.then((response) => response.body.text()).catch(codeOf);
    },
    [Symbol.dispose]: () => void dispatcher.destroy(),
  };
}

function httpCaller(agent: HttpAgent, origin: string): Caller {
  const request = origin.startsWith('https') ? httpsRequest : httpRequest;
  return {
    send: ({ method, path, form, parts, signal, timeoutMs: timeout }) =>
      new Promise<string>((resolve, reject) => {
        const framing = form === 'none' ? {} : { 'transfer-encoding': 'chunked' };
        const headers = { 'x-path': path, ...framing };
        const sent = request(origin + path, { agent, method, headers, signal, timeout });
        sent.on('response', (response) => resolve(text(response))).on('error', reject);
        if (timeout !== undefined) sent.on('timeout', () => sent.destroy(new Error('too late')));
        for (const part of form === 'none' ? [] : parts) sent.write(part);
        sent.end();
      }).catch(codeOf),
    [Symbol.dispose]: () => agent.destroy(),
  };
}

export function codeOf(error: unknown): string {
  const { code, name, message } = error as NodeJS.ErrnoException;
  return typeof code === 'string' ? code : `${name}: ${message}`;
}
