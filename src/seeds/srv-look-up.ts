/**
 * Looks up an SRV name, for which the system's resolver is no fallback. Node.js stops at the first DNS server that
 * answers with an error, whereas glibc asks the spare ones. So this file does that.
 */

import type { SrvRecord } from 'node:dns';
import type { Resolver } from 'node:dns/promises';
import { setTimeout as pause } from 'node:timers/promises';

import { errorCode } from '../utils/error-message.ts';
import type { DnsServers } from './dns-servers.ts';

/** The pause before a server that has answered with an error is asked again. */
const askAgainMs = 1_000;

type Search = Promise<readonly SrvRecord[]>;

/** Returns `[]` if the name does not exist. */
export async function lookUpSrv(name: string, dns: DnsServers): Search {
  // After SERVFAIL, glibc goes on with the next search domain.
  const searchAt = (server: Resolver): Search =>
    dns.search(name, (fullName) => server.resolveSrv(fullName), ['ESERVFAIL']);
  try {
    return await searchAt(dns.all);
  } catch (error) {
    if (!['ESERVFAIL', 'EREFUSED'].includes(errorCode(error) ?? '')) throw error;
    const atSpares = earliestAnswer(dns.spares.map(searchAt)).then((found) => {
      // A public server does not know an internal name. That must not hide the failure of the server that does.
      if (found.length === 0) throw error;
      return found;
    });
    return await unlessRecovered(atSpares, () => searchAt(dns.all));
  }
}

/** The answer of the earliest search in the list that does not fail, or `[]`. Servers may disagree, so order counts. */
async function earliestAnswer(searches: readonly Search[]): Search {
  for (const answer of searches.map(unlessFailed)) {
    const found = await answer;
    if (found !== undefined) return found;
  }
  return [];
}

/**
 * Waits for the spares, and meanwhile repeats the search that has failed. A slow spare cannot be told from a dead one,
 * so no timeout suits both: a node would become ready alone, although some server knows its seeds.
 */
async function unlessRecovered(atSpares: Search, again: () => Search): Search {
  for (;;) {
    const found =
      (await Promise.race([atSpares, pause(askAgainMs, undefined, { ref: false })])) ??
      (await Promise.race([atSpares, unlessFailed(again())]));
    if (found !== undefined) return found;
  }
}

function unlessFailed(search: Search): Promise<Awaited<Search> | undefined> {
  return search.catch(() => undefined);
}
