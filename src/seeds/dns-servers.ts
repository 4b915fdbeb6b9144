/** The DNS servers of resolv.conf, and the search through its domains. */

import { Resolver } from 'node:dns/promises';

import { errorCode } from '../utils/error-message.ts';
import { resolverOption, searchNames } from './resolver-files.ts';

/** The defaults for a query. The timeout doubles with each try, so a query waits about as long as the system's 10 s. */
const queries = { timeoutSeconds: 2, tries: 3 };

/** Whether a look-up failed because the name or record does not exist. */
export function isAbsence(error: unknown): boolean {
  return ['ENOTFOUND', 'ENODATA'].includes(errorCode(error) ?? '');
}

export class DnsServers {
  /** Asks the first server. It asks the next one after a timeout, but not after an answer such as SERVFAIL. */
  readonly all: Resolver;
  readonly #resolvConf: string;
  readonly #signal: AbortSignal | undefined;
  #spares: readonly Resolver[] | undefined;

  constructor(resolvConf: string, signal: AbortSignal | undefined) {
    this.#resolvConf = resolvConf;
    this.#signal = signal;
    this.all = this.#resolver(resolverOption('attempts', resolvConf) ?? queries.tries);
  }

  /** A resolver for each server after the first. Look-ups share them: Node.js warns of over ten listeners on a signal. */
  get spares(): readonly Resolver[] {
    this.#spares ??= this.all
      .getServers()
      .slice(1)
      .map((server) => {
        // One try is enough, because a dead spare holds back the answers of those after it.
        const spare = this.#resolver(1);
        spare.setServers([server]);
        return spare;
      });
    return this.#spares;
  }

  /**
   * Looks up `name`, using the search domains. Returns `[]` if the name does not exist. Throws on other errors.
   * `mayGoOn` says which errors lead to the next domain, besides a name that does not exist.
   */
  async search<T>(
    name: string,
    query: (fullName: string) => Promise<readonly T[]>,
    mayGoOn: readonly string[] = [],
  ): Promise<readonly T[]> {
    let failure: Error | undefined;
    let isSearchOver = false;
    for (const fullName of searchNames(name, this.#resolvConf)) {
      this.#signal?.throwIfAborted();
      if (isSearchOver && fullName !== name) continue;
      try {
        return await query(fullName);
      } catch (cause) {
        if (isAbsence(cause)) continue;
        const code = errorCode(cause) ?? '';
        if (code === 'ETIMEOUT') failure = new Error('no DNS server answers', { cause });
        else failure ??= cause as Error;
        // The name might exist in this domain, and mean another cluster in the next domain. So, as glibc does, skip the
        // remaining domains, and try only the name as it was given.
        isSearchOver ||= fullName !== name && !mayGoOn.includes(code);
      }
    }
    this.#signal?.throwIfAborted();
    if (failure !== undefined) throw failure;
    return [];
  }

  #resolver(tries: number): Resolver {
    const seconds = resolverOption('timeout', this.#resolvConf) ?? queries.timeoutSeconds;
    // The ranges are those of resolv.conf(5).
    const resolver = new Resolver({
      timeout: 1_000 * Math.min(Math.max(1, seconds), 30),
      tries: Math.min(Math.max(1, tries), 5),
    });
    this.#signal?.addEventListener('abort', () => resolver.cancel(), { once: true });
    return resolver;
  }
}
