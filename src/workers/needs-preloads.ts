/**
 * Decides whether the engine's thread needs the host's preloads. The thread makes TLS connections and looks up names,
 * so it needs a preload that installs certificates or a resolver. Such a preload has changed the host's TLS or DNS.
 * In doubt, the preloads run, as they do in any other thread.
 *
 * `checks/check-host.ts` covers a change that comes later, or cannot be seen here: it repeats a failed check on the
 * main thread. That alone would miss a preload that makes a check stricter, or sends it to another address.
 */

import { constants } from 'node:crypto';
import dns from 'node:dns/promises';
import tls from 'node:tls';

import { booleanOf } from '../options/boolean-text.ts';
import { optionError } from '../options/option-error.ts';

const variable = 'PRELOADS_IN_FOLKMOOT_THREAD';

/**
 * `flags` are those of the process. They reach the thread anyway.
 *
 * @throws FolkmootError `ERR_OPTION` if the variable that overrides the decision is no boolean.
 */
export function needsPreloads(flags: readonly string[]): boolean {
  const text = process.env[variable] ?? '';
  const chosen = booleanOf(text);
  if (chosen !== undefined) return chosen;
  if (text !== '') throw optionError(variable, text, 'Give true or false.');
  try {
    return !(hasOwnFunctions() && hasOwnDefaults(flags) && hasOwnCertificates());
  } catch {
    return true;
  }
}

/**
 * Whether these functions are still those of Node.js. The source of each mentions an internal name, which a replacement
 * cannot use. OpenTelemetry's wrappers only observe, so the function that they keep as `__original` counts.
 */
function hasOwnFunctions(): boolean {
  return Object.entries<object>({
    normalizeConnectArgs: tls.connect,
    configSecureContext: tls.createSecureContext,
    splitEscapedAltNames: tls.checkServerIdentity,
    createLookupPromise: dns.lookup,
    ResolverBase: dns.Resolver,
    createResolverPromise: Reflect.get(dns.Resolver.prototype, 'resolve4'),
  }).every(([name, code]) => String(Reflect.get(code, '__original') ?? code).includes(name));
}

function hasOwnDefaults(flags: readonly string[]): boolean {
  const isByFlag = (end: string, version: string): boolean =>
    flags.includes(`--tls-${end}-v${version === 'TLSv1' ? '1.0' : version.slice('TLSv'.length)}`);
  return (
    (tls.DEFAULT_MIN_VERSION === 'TLSv1.2' || isByFlag('min', tls.DEFAULT_MIN_VERSION)) &&
    (tls.DEFAULT_MAX_VERSION === 'TLSv1.3' || isByFlag('max', tls.DEFAULT_MAX_VERSION)) &&
    tls.DEFAULT_ECDH_CURVE === 'auto' &&
    tls.DEFAULT_CIPHERS === constants.defaultCipherList
  );
}

function hasOwnCertificates(): boolean {
  const { getCACertificates: list } = tls;
  const own = new Set([...list('bundled'), ...list('extra')]);
  return list('default').every((certificate) => own.has(certificate));
}
