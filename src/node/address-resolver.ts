/** Resolves the addresses that users pass to `join` into IP addresses to dial. */

import type { JoinTarget } from '../core/input.ts';
import { parseIp } from '../model/address.ts';
import { errorMessage } from '../model/error-message.ts';
import { isAbsence } from '../seeds/name-resolver.ts';
import type { NameResolver } from '../seeds/name-resolver.ts';
import { within } from '../system/within.ts';
import { abortable } from './abort.ts';
import { parseHostPort } from '../model/host-port.ts';
import { optionError } from './option-values.ts';

/** An address to join, and the text that it came from. */
export interface ResolvedTarget {
  readonly address: string;
  readonly target: JoinTarget;
}

/** An address whose host name could not be resolved; `text` says why. */
export interface UnresolvedAddress {
  readonly address: string;
  readonly text: string;
  /** Set if the look-up itself has failed, so that the name may well exist. */
  readonly isInDoubt?: true;
}

/** The result of resolving a list of addresses. */
export interface Resolution {
  readonly targets: readonly ResolvedTarget[];
  readonly unknown: readonly UnresolvedAddress[];
}

export interface AddressOptions {
  /** The port for addresses without one: this node's own bound port, as in memberlist. */
  readonly portDefault: number;
  readonly signal?: AbortSignal | undefined;
  readonly resolver: NameResolver;
  /** Looks up the target of an SRV record. Default: as any host. */
  readonly lookUpTarget?: (host: string, port: number) => Promise<readonly string[]>;
  /** The most addresses that one name may give. Default {@link hostAddressesMax}. */
  readonly ipsMax?: number;
}

/** Maximum number of addresses in one call of `join`. */
const joinAddressesMax = 1_024;

/**
 * Maximum number of IP addresses tried for one host name: a name that lists a whole fleet must not make a
 * join endless.
 */
export const hostAddressesMax = 64;

/** How long the addresses that are known wait for the names that are still being looked up. */
const batchMs = 100;

/** `_service._tcp.domain`. A host name has no underscores in these places. */
const srvName = /^_[^.]+\._(?:tcp|udp)(?:\.|$)/i;

/**
 * Resolves `host`, `host:port`, `[v6]:port`, a bare IPv6 address or an SRV name, each optionally after
 * `nodename/`. Names are looked up all at once, and each of their addresses becomes a target. Usually there is one
 * batch, in the order given; a look-up that is slow comes in a later one.
 *
 * @throws FolkmootError `ERR_OPTION` for a text that is not an address; the signal's reason when aborted.
 */
export async function* resolveInBatches(
  addresses: readonly string[],
  options: AddressOptions,
): AsyncGenerator<Resolution> {
  let pending = addresses.map(parseAddress).map((wanted) => {
    const entry: { found?: Resolution; done: Promise<unknown> } = {
      done: resolveOne(wanted, options).then((found) => (entry.found = found)),
    };
    return entry;
  });
  while (pending.length > 0) {
    const waits = pending.map(({ done }) => done);
    await abortable(Promise.race(waits), options.signal);
    await abortable(within(batchMs, Promise.all(waits)), options.signal);
    const batch = pending.flatMap(({ found }) => found ?? []);
    pending = pending.filter(({ found }) => found === undefined);
    yield merged(batch);
  }
}

function merged(parts: readonly Resolution[]): Resolution {
  return {
    targets: parts.flatMap(({ targets }) => targets),
    unknown: parts.flatMap(({ unknown }) => unknown),
  };
}

/** Never rejects. */
async function resolveOne(wanted: WantedAddress, options: AddressOptions): Promise<Resolution> {
  const { resolver, portDefault, lookUpTarget = resolver.ips, ipsMax = hostAddressesMax } = options;
  const { host, port = portDefault } = wanted;
  const literal = parseIp(host);
  const own = (): Promise<readonly string[]> =>
    literal === undefined ? resolver.ips(host) : Promise.resolve([literal]);
  let records: Awaited<ReturnType<NameResolver['srv']>>;
  try {
    records = srvName.test(host) ? await resolver.srv(host) : [];
  } catch (error) {
    return unresolved(wanted, error);
  }
  const parts =
    records.length === 0
      ? [targetsOf({ ...wanted, port }, own)]
      : records.map((record) =>
          // The final dot keeps the search domains away from a name that is complete.
          targetsOf({ ...wanted, host: record.name, port: record.port }, () =>
            lookUpTarget(`${record.name}.`, record.port),
          ),
        );
  const { targets, unknown } = merged(await Promise.all(parts));
  return { targets: targets.slice(0, ipsMax), unknown };
}

async function targetsOf(
  wanted: WantedAddress & { readonly port: number },
  lookUp: () => Promise<readonly string[]>,
): Promise<Resolution> {
  const { address, host, port, name } = wanted;
  try {
    const ips = [...new Set(await lookUp())];
    if (ips.length === 0)
      return { targets: [], unknown: [{ address, text: `host ${host}: no address` }] };
    const named = name === undefined ? {} : { name };
    return { targets: ips.map((ip) => ({ address, target: { ip, port, ...named } })), unknown: [] };
  } catch (error) {
    return unresolved(wanted, error);
  }
}

function unresolved({ address, host }: WantedAddress, error: unknown): Resolution {
  const text = `host ${host}: ${errorMessage(error)}`;
  return {
    targets: [],
    unknown: [{ address, text, ...(!isAbsence(error) && { isInDoubt: true }) }],
  };
}

interface WantedAddress {
  readonly address: string;
  readonly host: string;
  readonly port: number | undefined;
  readonly name: string | undefined;
}

/** @throws FolkmootError `ERR_OPTION` unless `join` takes this list. */
export function checkAddresses(addresses: readonly string[]): void {
  if (!Array.isArray(addresses) || addresses.length === 0 || addresses.length > joinAddressesMax) {
    const remedy = `Give a list of 1 to ${joinAddressesMax} addresses, such as ['127.0.0.1:7946'].`;
    throw optionError('addresses', addresses, remedy);
  }
  for (const address of addresses) parseAddress(address);
}

function parseAddress(address: unknown): WantedAddress {
  const wanted = typeof address === 'string' ? readAddress(address) : undefined;
  if (wanted !== undefined) return wanted;
  const remedy =
    "Give 'host', 'host:port', '[v6]:port' or an IPv6 address, if wanted after 'name/'.";
  throw optionError('addresses', address, remedy);
}

function readAddress(address: string): WantedAddress | undefined {
  const slash = address.indexOf('/');
  const name = slash === -1 ? undefined : address.slice(0, slash);
  const { host = '', port } = parseHostPort(address.slice(slash + 1)) ?? {};
  return host === '' || name === '' ? undefined : { address, host, port, name };
}

/** The host of an address to join; `undefined` if the text is none. */
export function hostOf(text: string): string | undefined {
  return readAddress(text)?.host;
}

/** Whether a text has the form of an address to join. */
export function isJoinable(text: string): boolean {
  return readAddress(text) !== undefined;
}

/**
 * Keeps the texts that are valid addresses, for callers that join a list written by others: as in Serf's
 * agent, an invalid entry does not keep the others from being joined. If no entry is valid, returns all of
 * them, so that `join` reports the error.
 */
export function joinable(texts: readonly string[]): readonly string[] {
  const addresses = texts.filter(isJoinable);
  return addresses.length === 0 ? texts : addresses;
}
