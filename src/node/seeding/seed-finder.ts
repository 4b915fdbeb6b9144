/** Finds the IP addresses to dial. The addresses come from a seed source or from the snapshot. */

import { setImmediate as nextTurn } from 'node:timers/promises';

import type { JoinTarget } from '../../core/input.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import { shuffle } from '../../utils/random.ts';
import { processNow } from '../../system/time/process-now.ts';
import { redactAddress } from '../../system/secrets/secrets.ts';
import type { OpenResolver } from '../../seeds/name-resolver.ts';
import type { Seeker, SeedSource } from '../../seeds/source.ts';
import { abortable } from '../abort.ts';
import { isJoinable, resolveInBatches, urlRemedy } from '../joining/address-resolver.ts';
import type { Resolution, UnresolvedAddress } from '../joining/address-resolver.ts';

export interface SeedFinder {
  readonly name: string;
  /** Whether a join must first verify that the member at the address has the expected name. */
  readonly isByName: boolean;
  /** Looks up the seed addresses once, and yields them in batches. The caller should dial them in this order. */
  find(signal: AbortSignal): AsyncIterable<Resolution> | Iterable<Resolution>;
  close(): void;
}

export interface FinderSetting {
  readonly seeker: Seeker;
  readonly portDefault: number;
  readonly openResolver: OpenResolver;
  /** The addresses of the live members, in the form of `formatAddress`. */
  readonly liveAddresses: () => ReadonlySet<string>;
}

export function sourceFinder(source: SeedSource, setting: FinderSetting): SeedFinder {
  const { seeker, portDefault, openResolver } = setting;
  /** The IP addresses of each SRV target in the last DNS answer. */
  let known = new Map<string, readonly string[]>();
  return {
    name: source.name,
    isByName: false,
    async *find(signal) {
      const answer = await abortable(source.lookUp(signal, seeker), signal);
      const resolver = openResolver(signal);
      const [before, live] = [known, setting.liveAddresses()];
      known = new Map();
      // If the SRV target is already a live member, reuse its IPs from the last look-up. This saves a DNS query.
      const lookUpTarget = async (host: string, port: number): Promise<readonly string[]> => {
        const cached = before.get(host) ?? [];
        const isMember = cached.some((ip) => live.has(formatAddress({ ip, port })));
        const ips = isMember ? cached : await resolver.ips(host);
        known.set(host, ips);
        return ips;
      };
      const options = { portDefault, signal, resolver, lookUpTarget, ipsMax: Infinity };
      for await (const slice of slicesOf(answer, signal)) {
        const unknown = slice.filter((address) => !isJoinable(address)).map(noAddress);
        if (unknown.length > 0) yield { targets: [], unknown };
        for await (const batch of resolveInBatches(slice.filter(isJoinable), options)) {
          // Shuffle, so that nodes that start together do not all dial the same member.
          yield { ...batch, targets: shuffle([...batch.targets], Math.random) };
        }
      }
    },
    close: () => source.close?.(),
  };
}

/** Maximum number of seed addresses that are parsed in one turn of the event loop. */
export const addressesPerSliceMax = 512;

/** Splits a long answer into random slices, and lets the event loop run between them. */
async function* slicesOf(
  addresses: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<readonly string[]> {
  const isLong = addresses.length > addressesPerSliceMax;
  const all = isLong ? shuffle([...addresses], Math.random) : addresses;
  for (let at = 0; at < all.length; at += addressesPerSliceMax) {
    if (at > 0) await nextTurn(undefined, { signal });
    yield all.slice(at, at + addressesPerSliceMax);
  }
}

/** The name of the seed source whose addresses come from the snapshot file. */
export const snapshotSource = 'snapshot';

/**
 * Creates a seed source from the members in the snapshot. The source returns the members that this node does not know
 * yet. Once `forMs` has passed, the source returns no members.
 */
export function snapshotFinder(
  remembered: readonly JoinTarget[],
  { isKnown, forMs }: { readonly isKnown: (name: string) => boolean; readonly forMs: number },
): SeedFinder {
  const endsAt = processNow() + forMs;
  let missing = remembered;
  let isFirst = true;
  return {
    name: snapshotSource,
    isByName: true,
    *find() {
      const isOver = !isFirst && processNow() > endsAt;
      isFirst = false;
      missing = isOver ? [] : missing.filter(({ name = '' }) => !isKnown(name));
      const targets = missing.map((target) => ({
        target,
        address: `${target.name}/${formatAddress(target)}`,
      }));
      yield { targets, unknown: [] };
    },
    close: () => undefined,
  };
}

/** Shortens and escapes an invalid seed for the log. The seed might be long or contain control characters. */
function noAddress(seed: string): UnresolvedAddress {
  const remedy = urlRemedy(seed);
  // A URL can contain a password.
  const shown = remedy === undefined ? seed : redactAddress(seed);
  return { address: JSON.stringify(shown.slice(0, 80)), text: 'it is no address', remedy };
}
