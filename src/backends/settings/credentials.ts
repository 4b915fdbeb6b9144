/** The certificates, the token and the login of a registry, which can change while it runs. */

import { isDeepStrictEqual } from 'node:util';

import type { CheckTls } from '../../checks/check-spec.ts';
import { reasonOf } from '../../model/checks/check-result.ts';
import { Deferred } from '../../utils/deferred.ts';
import { FailureTexts } from '../../utils/failure-texts.ts';
import { optionError } from '../../options/option-error.ts';
import { parseTls } from '../../registry/options/tls-input.ts';
import { answerTimeout } from '../../system/time/answer-timeout.ts';
import { within } from '../../system/time/within.ts';
import { parseLogin, parseToken } from './access-options.ts';
import type { Login } from './access-options.ts';
import type { ResolvedServerOptions } from './server-options.ts';

/**
 * The options of a `connect` function, in which `tls`, `token`, `user` and `password` can also be functions. Folkmoot
 * calls them again and again, and so uses renewed credentials without a restart.
 *
 * @example
 * ```ts
 * import { readFile } from 'node:fs/promises';
 *
 * const registry = await connectConsul({ token: () => readFile('/run/secrets/token', 'utf8') });
 * ```
 */
export type Renewable<Options> = {
  readonly [Name in keyof Options]: Name extends 'tls' | 'token' | 'user' | 'password'
    ? Options[Name] | (() => NonNullable<Options[Name]> | Promise<NonNullable<Options[Name]>>)
    : Options[Name];
};

export interface Credentials {
  readonly tls: CheckTls | undefined;
  readonly token: string | undefined;
  readonly login: Login | undefined;
}

const names = ['tls', 'token', 'user', 'password'] as const;

type Sources = Partial<Readonly<Record<(typeof names)[number], unknown>>>;
type Settings = Pick<ResolvedServerOptions, 'log' | 'connectTimeoutMs'>;

/** How long requests use the credentials without asking for them again. */
const freshMs = 1_000;

/** How long a request waits for new credentials. A slow source of secrets must not let a lease expire. */
const waitMsMax = 250;

export class CredentialSource {
  readonly #sources: Sources;
  readonly #settings: Settings;
  #latest: Credentials;
  #readAt = performance.now();
  #reading: Promise<void> | undefined;
  readonly #failures = new FailureTexts();

  private constructor(sources: Sources, settings: Settings, first: Credentials) {
    this.#sources = sources;
    this.#settings = settings;
    this.#latest = first;
  }

  /** @throws FolkmootError `ERR_OPTION`. */
  static async open(
    { tls, token, user, password }: Sources,
    settings: Settings,
  ): Promise<CredentialSource> {
    const sources = { tls, token, user, password };
    return new CredentialSource(sources, settings, await read(sources, settings.connectTimeoutMs));
  }

  /** The last valid credentials. The object stays the same until one of them changes. */
  get latest(): Credentials {
    return this.#latest;
  }

  /** Returns the credentials for a request. Never rejects. */
  async current(): Promise<Credentials> {
    if (performance.now() - this.#readAt >= freshMs) await this.#refresh();
    return this.#latest;
  }

  /** Whether there are newer credentials than those that a server has just refused. Never rejects. */
  async hasReplaced(refused: Credentials): Promise<boolean> {
    if (this.#latest === refused) await this.#refresh();
    return this.#latest !== refused;
  }

  async #refresh(): Promise<void> {
    if (!names.some((name) => typeof this.#sources[name] === 'function')) return;
    await (this.#reading ??= within(waitMsMax, this.#read()));
  }

  /** Keeps the last credentials after a failure. For example, a certificate may be on disk a moment before its key. */
  async #read(): Promise<void> {
    const { log, connectTimeoutMs } = this.#settings;
    try {
      const next = await read(this.#sources, connectTimeoutMs);
      if (!isDeepStrictEqual(next, this.#latest)) this.#latest = next;
      this.#failures.reset();
    } catch (error) {
      const reason = reasonOf(error);
      if (this.#failures.shouldLog(reason))
        log.warn({ reason }, 'the credentials cannot be renewed, so the last ones stay in use');
    }
    this.#readAt = performance.now();
    this.#reading = undefined;
  }
}

async function read(sources: Sources, timeoutMs: number): Promise<Credentials> {
  const values = names.map((name) => valueOf(name, sources[name], timeoutMs));
  const [tls, token, user, password] = await Promise.all(values);
  return {
    tls: tls === undefined ? undefined : parseTls('tls', tls),
    token: parseToken(token),
    login: parseLogin(user, password),
  };
}

async function valueOf(option: string, source: unknown, timeoutMs: number): Promise<unknown> {
  if (typeof source !== 'function') return source;
  const late = new Deferred();
  const cancelTimeout = answerTimeout(timeoutMs, late.resolve);
  let value: unknown;
  try {
    value = await Promise.race([(source as () => unknown)(), late.promise]);
  } catch (error) {
    throw optionError(option, source, `It has failed: ${reasonOf(error)}`);
  } finally {
    cancelTimeout();
  }
  // A missing result must not turn TLS or the login off.
  if (value === undefined)
    throw optionError(option, source, `It has returned no value within ${timeoutMs} ms.`);
  if (value instanceof Uint8Array && option !== 'tls')
    throw optionError(option, source, "It has returned bytes. Read a file with 'utf8'.");
  // The text usually comes from a file, to which an editor adds a line break or a byte-order mark.
  return typeof value === 'string' ? value.replaceAll(/^\uFEFF|[\r\n]+$/g, '') : value;
}
