/** The options `seeds`, `seedIntervalMs`, `minMembers` and `ignoreOld`. */

import { isLoopback, parseIp } from '../../model/addresses/address.ts';
import { optionError } from '../../options/option-error.ts';
import { boolean, duration, integer, readOptions } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { isProviderSeed, providerSource } from '../../seeds/providers.ts';
import type { SeedSource } from '../../seeds/source.ts';
import { redactAddress, redactValue } from '../../system/secrets/secrets.ts';
import {
  hasUsableHost,
  hostOf,
  redactSeed,
  urlRemedy,
  withRemedy,
} from '../joining/address-resolver.ts';

/**
 * A function that returns seed addresses, in the forms that `join` accepts. `signal` is aborted after 30 s, or earlier
 * if the node stops.
 */
export type SeedFunction = (signal: AbortSignal) => readonly string[] | Promise<readonly string[]>;

/** An address, a host name, an SRV name, `provider=…`, `exec=…`, or a function that returns addresses. */
export type Seed = string | SeedFunction;

export interface SeedOptions {
  readonly seeds?: readonly Seed[] | undefined;
  readonly seedIntervalMs?: number | undefined;
  readonly minMembers?: number | undefined;
  readonly ignoreOld?: boolean | undefined;
}

export interface SeedPlan {
  readonly sources: readonly SeedSource[];
  /** The time between two seed look-ups in a stable cluster. With 0, look-ups happen only while the node is alone. */
  readonly intervalMs: number;
  readonly minMembers: number;
  /** Whether the node skips the user events that were sent before it joined its cluster. */
  readonly ignoreOld: boolean;
  /** If `true`, the search for seeds begins only when `NodeSeeder.start` is called. The agent always uses `true`. */
  readonly isDeferred: boolean;
}

/** Maximum number of entries in the option `seeds`. */
const seedsMax = 1_024;

export const seedOptions = {
  seeds: { parse: parseSources },
  seedIntervalMs: {
    ...duration(60_000, { min: 0, max: 2 ** 30 }),
    agent: {
      key: 'seed_interval',
      flag: 'seed-interval',
      initial: 'twice retry_interval',
      help: 'time between seed look-ups in a stable cluster; 0: only while alone',
    },
  },
  minMembers: {
    ...integer(1, { min: 1, max: 100_000 }),
    agent: {
      key: 'min_members',
      flag: 'min-members',
      help: 'the agent is ready only when it knows this many live members, including itself',
    },
  },
  ignoreOld: boolean(false),
} as const satisfies OptionTable<SeedOptions>;

/** @throws FolkmootError `ERR_OPTION`. */
export function parseSeeds(options: SeedOptions): SeedPlan {
  const { seeds, seedIntervalMs, ...others } = readOptions(seedOptions, options);
  return { sources: seeds, intervalMs: seedIntervalMs, ...others, isDeferred: false };
}

function parseSources(option: string, seeds: unknown = []): readonly SeedSource[] {
  if (Array.isArray(seeds) && seeds.length <= seedsMax) return sourcesOf(seeds);
  const remedy = `Give a list of at most ${seedsMax} seeds, such as ['10.0.0.1', 'peers.example.com'].`;
  throw optionError(option, typeof seeds === 'string' ? '(a string)' : redactValue(seeds), remedy);
}

/**
 * Converts the option `seeds` to sources of addresses. All plain IP addresses form one source. Every other entry is a
 * separate source, so that a slow entry does not delay the other entries.
 */
function sourcesOf(seeds: readonly unknown[]): readonly SeedSource[] {
  const addresses: string[] = [];
  const sources: SeedSource[] = [];
  for (const seed of new Set(seeds)) {
    const host = typeof seed === 'string' ? hostOf(seed.trim()) : undefined;
    if (typeof seed === 'function') sources.push(checked(functionSource(seed as SeedFunction)));
    else if (typeof seed === 'string' && isProviderSeed(seed))
      sources.push(checked(providerSource(seed)));
    else if (typeof seed !== 'string' || host === undefined) throw noSeed(seed);
    else if (parseIp(host) !== undefined) addresses.push(seed.trim());
    else sources.push(listSource(redactSeed(seed.trim()), [seed.trim()], !isLoopback(host)));
  }
  if (addresses.length > 0) sources.unshift(listSource('addresses', addresses, false));
  return withUniqueNames(sources);
}

function listSource(name: string, addresses: readonly string[], isDynamic: boolean): SeedSource {
  return { name, isDynamic, lookUp: () => Promise.resolve(addresses) };
}

function functionSource(find: SeedFunction): SeedSource {
  return {
    name: find.name === '' ? 'function' : `function ${find.name}`,
    isDynamic: true,
    lookUp: async (signal) => {
      const found: unknown = await find(signal);
      if (Array.isArray(found)) return found.map(String);
      throw new TypeError('it has to return a list of addresses');
    },
  };
}

/**
 * Fails a look-up whose answer has no address at all, for example because a command printed JSON. Such an answer does
 * not show that there is no cluster.
 */
function checked(source: SeedSource): SeedSource {
  const lookUp: SeedSource['lookUp'] = async (signal, seeker) => {
    const words = await source.lookUp(signal, seeker);
    if (words.length === 0 || words.some(hasUsableHost)) return words;
    const shown = words.slice(0, wordsShownMax).map(redactAddress).join(' ').slice(0, 80);
    const text = `its answer has no address, and begins with ${shown.replaceAll(/\p{Cc}/gu, ' ')}`;
    throw new Error(withRemedy(text, urlRemedy(words[0])));
  };
  return { ...source, lookUp };
}

/** Two words show the format. In JSON, a later word might be the value of a secret field. */
const wordsShownMax = 2;

/** Makes the names of seed sources unique by appending a number. The metrics use these names as labels. */
function withUniqueNames(sources: readonly SeedSource[]): readonly SeedSource[] {
  const counts = new Map<string, number>();
  return sources.map((source) => {
    const count = (counts.get(source.name) ?? 0) + 1;
    counts.set(source.name, count);
    return count === 1 ? source : { ...source, name: `${source.name} (${count})` };
  });
}

function noSeed(seed: unknown): Error {
  const remedy =
    "Give 'host', 'host:port', '[v6]:port', an SRV name, 'provider=…', 'exec=…' or a function.";
  return optionError('seeds', redactValue(seed), urlRemedy(seed) ?? remedy);
}
