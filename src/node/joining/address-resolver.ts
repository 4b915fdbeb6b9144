/** Resolves the addresses that users pass to `join` into IP addresses to dial. */

import type { JoinTarget } from '../../core/input.ts';
import { parseIp } from '../../model/addresses/address.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { isAbsence } from '../../seeds/dns-servers.ts';
import type { NameResolver } from '../../seeds/name-resolver.ts';
import { redactAddress, redactValue } from '../../system/secrets/secrets.ts';
import { within } from '../../system/time/within.ts';
import { abortable } from '../abort.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import { optionError } from '../options/option-values.ts';

/** An IP address to join, and the string that it was resolved from. */
export interface ResolvedTarget {
  readonly address: string;
  readonly target: JoinTarget;
}

/** An address whose host name could not be resolved; `text` says why. */
export interface UnresolvedAddress {
  readonly address: string;
  readonly text: string;
  /** Set if the cause is known, so that the general advice about host names would mislead. */
  readonly remedy?: string | undefined;
  /** Set if the DNS look-up itself failed, so it is unknown whether the host name exists. */
  readonly isInconclusive?: true;
}

/** The result of resolving a list of addresses. */
export interface Resolution {
  readonly targets: readonly ResolvedTarget[];
  readonly unknown: readonly UnresolvedAddress[];
}

export interface AddressOptions {
  /** The port for addresses that do not name a port. */
  readonly portDefault: number;
  readonly signal?: AbortSignal | undefined;
  readonly resolver: NameResolver;
  /** Resolves the target host of an SRV record to IP addresses. Default: the same look-up as for other host names. */
  readonly lookUpTarget?: (host: string, port: number) => Promise<readonly string[]>;
  /** Maximum number of IP addresses for one host name. Default {@link hostAddressesMax}. */
  readonly ipsMax?: number;
  /** Called with the number of a host name's IP addresses that exceed `ipsMax`. */
  readonly onSkipped?: (count: number) => void;
}

/** Maximum number of addresses in one call of `join`. */
const joinAddressesMax = 1_024;

/** Maximum number of IP addresses to try for one host name. DNS can return thousands of addresses for one name. */
export const hostAddressesMax = 64;

/** How long to wait for more DNS results after the first result. The wait collects the results into one batch. */
const batchMs = 100;

/** Matches the characters that a host name can have. */
const hostName = /^[\p{L}\p{M}\p{N}_.-]+$/u;

/** Matches `_service._tcp.domain`. Ordinary host names do not contain such underscores. */
const srvName = /^_[^.]+\._(?:tcp|udp)(?:\.|$)/i;

/**
 * Resolves `host`, `host:port`, `[v6]:port`, a bare IPv6 address or an SRV name, each with an optional prefix
 * `nodename/`. All names are looked up in parallel. Each IP address becomes one target to join. Usually one batch holds
 * all targets, in the order of `addresses`. The targets from slow look-ups come in later batches.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid address.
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

/** Resolves one address. Never rejects: a failed look-up is reported in the result's field `unknown`. */
async function resolveOne(wanted: WantedAddress, options: AddressOptions): Promise<Resolution> {
  const { resolver, portDefault, lookUpTarget = resolver.ips, ipsMax = hostAddressesMax } = options;
  const { host, port = portDefault } = wanted;
  const literal = parseIp(host);
  // Do not send such a text to a DNS server. It is often a URL or a setting, which might contain a secret.
  if (literal === undefined && !hostName.test(host)) {
    const address = redactAddress(wanted.address);
    const text = `${address} is no host name`;
    return { targets: [], unknown: [{ address, text, remedy: urlRemedy(wanted.address) }] };
  }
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
          // The final dot marks the name as complete, so that no search domain is appended.
          targetsOf({ ...wanted, host: record.name, port: record.port }, () =>
            lookUpTarget(`${record.name}.`, record.port),
          ),
        );
  const { targets, unknown } = merged(await Promise.all(parts));
  if (targets.length > ipsMax) options.onSkipped?.(targets.length - ipsMax);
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
    unknown: [{ address, text, ...(!isAbsence(error) && { isInconclusive: true }) }],
  };
}

interface WantedAddress {
  readonly address: string;
  readonly host: string;
  readonly port: number | undefined;
  readonly name: string | undefined;
}

/** Validates the array of addresses that was passed to `join`. Throws `ERR_OPTION` if it is invalid. */
export function checkAddresses(addresses: readonly string[]): void {
  if (!Array.isArray(addresses) || addresses.length === 0 || addresses.length > joinAddressesMax) {
    const remedy = `Give a list of 1 to ${joinAddressesMax} addresses, such as ['127.0.0.1:7946'].`;
    throw optionError('addresses', redactValue(addresses), remedy);
  }
  for (const address of addresses) parseAddress(address);
}

function parseAddress(address: unknown): WantedAddress {
  const wanted = typeof address === 'string' ? readAddress(address) : undefined;
  if (wanted !== undefined) return wanted;
  const remedy =
    "Give 'host', 'host:port', '[v6]:port' or an IPv6 address, if wanted after 'name/'.";
  throw optionError('addresses', redactValue(address), urlRemedy(address) ?? remedy);
}

/** Names the cause if an invalid address is a URL. Returns `undefined` for any other value. */
export function urlRemedy(address: unknown): string | undefined {
  if (typeof address !== 'string' || !/^\s*[a-z][\w+.-]*:\/\//i.test(address)) return undefined;
  return 'It is a URL: give only the host and its gossip port, such as 10.0.0.1:7946.';
}

/** Appends a remedy to the description of a failure, if there is one. */
export function withRemedy(text: string, remedy: string | undefined): string {
  return remedy === undefined ? text : `${text}. ${remedy}`;
}

function readAddress(address: string): WantedAddress | undefined {
  const slash = address.indexOf('/');
  const name = slash === -1 ? undefined : address.slice(0, slash);
  const { host = '', port } = parseHostPort(address.slice(slash + 1)) ?? {};
  return host === '' || name === '' ? undefined : { address, host, port, name };
}

/** The host of an address to join, or `undefined` if the address is invalid. */
export function hostOf(text: string): string | undefined {
  return readAddress(text)?.host;
}

/** Whether a string is an address whose host is an IP address, or could be a host name. */
export function hasUsableHost(text: string): boolean {
  const host = hostOf(text) ?? '';
  return parseIp(host) !== undefined || hostName.test(host);
}

/** Returns an address for the log or an error. Shortens any other text, because it might contain a secret. */
export function redactSeed(text: string): string {
  return hasUsableHost(text) && !/[=?]/.test(text) ? text : redactAddress(text);
}

/** Whether a string is a valid address for `join`. */
export function isJoinable(text: string): boolean {
  return readAddress(text) !== undefined;
}

/**
 * Removes invalid addresses, so that one bad entry cannot prevent a join. Serf's agent does the same. If all addresses
 * are invalid, the function returns the list unchanged, and `join` reports the error.
 */
export function joinable(texts: readonly string[]): readonly string[] {
  // Do not parse an oversized array, because that would block the process. `join` refuses the array anyway.
  if (texts.length > joinAddressesMax) return texts;
  const addresses = texts.filter(isJoinable);
  return addresses.length === 0 ? texts : addresses;
}
