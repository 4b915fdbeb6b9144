/**
 * Resolves host names and SRV names with abortable look-ups. The system's `getaddrinfo` cannot be aborted.
 * If a DNS server hangs, one stuck `getaddrinfo` call keeps the process alive. Two stuck calls block all look-ups.
 */

import type { SrvRecord } from 'node:dns';
import { lookup, Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';

import { parseIp } from '../model/address.ts';
import { errorCode } from '../model/error-message.ts';
import { hostsEntries, searchNames } from './resolver-files.ts';

export interface NameResolver {
  /** All IP addresses of a host. */
  ips(this: void, host: string): Promise<readonly string[]>;
  /** The records of an SRV name. Empty if the name does not exist. */
  srv(this: void, name: string): Promise<readonly Pick<SrvRecord, 'name' | 'port'>[]>;
}

/** Makes a resolver whose look-ups end when `signal` is aborted. */
export type OpenResolver = (signal: AbortSignal | undefined) => NameResolver;

const queries = { timeout: 2_000, tries: 2 };

/** Time to wait for the AAAA answer after the A answer, or vice versa. Some DNS servers ignore AAAA queries. */
const otherFamilyMs = 100;

/** A `NameResolver` that calls the operating system's resolver. It cannot look up SRV records. */
export const systemResolver: NameResolver = {
  ips: async (host) => {
    const found = await lookup(host, { all: true });
    return found.map(({ address }) => parseIp(address)).filter((ip) => ip !== undefined);
  },
  srv: () => Promise.resolve([]),
};

/** Whether a look-up failed because the name or record does not exist. */
export function isAbsence(error: unknown): boolean {
  return ['ENOTFOUND', 'ENODATA'].includes(errorCode(error) ?? '');
}

/**
 * Creates a resolver. On Linux, it tries three sources in order: `/etc/hosts`, DNS with the search domains from
 * `/etc/resolv.conf`, and the system's resolver. On other platforms, host names go straight to the system's resolver,
 * because `/etc/resolv.conf` may not list the DNS servers there.
 */
export const openResolver: OpenResolver = (signal) => {
  let dns: Resolver | undefined;
  let hosts: Promise<string> | undefined;
  let conf: Promise<string> | undefined;

  /** Looks up `name`, using the search domains. Returns `[]` if the name does not exist. Throws on other errors. */
  const search = async <T>(
    name: string,
    query: (resolver: Resolver, fullName: string) => Promise<readonly T[]>,
  ): Promise<readonly T[]> => {
    let failure: Error | undefined;
    for (const fullName of searchNames(name, await (conf ??= textOf('/etc/resolv.conf')))) {
      signal?.throwIfAborted();
      try {
        return await query((dns ??= cancelledBy(signal)), fullName);
      } catch (cause) {
        if (errorCode(cause) === 'ETIMEOUT')
          failure = new Error('no DNS server answers', { cause });
        else if (!isAbsence(cause)) failure ??= cause as Error;
      }
    }
    signal?.throwIfAborted();
    if (failure !== undefined) throw failure;
    return [];
  };

  return {
    ips: async (host) => {
      if (process.platform !== 'linux' || /^(?:localhost|[\d.]+)$/i.test(host)) {
        return systemResolver.ips(host);
      }
      const listed = hostsEntries(host, await (hosts ??= textOf('/etc/hosts')));
      if (listed.length > 0) return listed;
      const found = await search(host, bothFamilies).catch((error: unknown) => {
        // Fall back to the system's resolver, except after an abort or a timeout. After a timeout, the system's
        // resolver would hang on the same DNS server. `search` reports a timeout as an error without a code.
        if (errorCode(error) === undefined || signal?.aborted === true) throw error;
        return [];
      });
      return found.length > 0 ? found : systemResolver.ips(host);
    },
    srv: (name) => search(name, (resolver, fullName) => resolver.resolveSrv(fullName)),
  };
};

function cancelledBy(signal: AbortSignal | undefined): Resolver {
  const resolver = new Resolver(queries);
  signal?.addEventListener('abort', () => resolver.cancel(), { once: true });
  return resolver;
}

async function bothFamilies(resolver: Resolver, name: string): Promise<readonly string[]> {
  const ips: string[] = [];
  const asked = [resolver.resolve4(name), resolver.resolve6(name)].map(async (answer) => {
    ips.push(...(await answer).map((ip) => parseIp(ip)).filter((ip) => ip !== undefined));
  });
  try {
    await Promise.any(asked);
  } catch (error) {
    const { errors } = error as AggregateError;
    throw errors.find((one) => !isAbsence(one)) ?? errors[0];
  }
  await Promise.race([Promise.allSettled(asked), pause(otherFamilyMs, undefined, { ref: false })]);
  return ips;
}

/** Reads a file, or returns `''` if the file is unreadable. The system's resolver also ignores such a file. */
function textOf(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '');
}
