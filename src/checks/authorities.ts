/**
 * Keeps checks from trusting a certificate authority that their program has given up. Each thread has its own default
 * authorities, and the processes of a shared node have one thread for all checks, so that thread cannot just take them.
 */

import tls from 'node:tls';
import type { SecureContext } from 'node:tls';

import type { CheckProbe, CheckTls } from './check-spec.ts';
import type { FreeProbe } from './probe.ts';
import { trustOptions } from './tls-options.ts';
import type { ProbeTls } from './tls-options.ts';

type NetworkProbe = Exclude<FreeProbe, { kind: 'script' }>;

/** Whether a check may verify a certificate without having authorities of its own. */
export function usesDefaultAuthorities(probe: CheckProbe): boolean {
  if (probe.kind !== 'http' && probe.kind !== 'tcp' && probe.kind !== 'grpc') return false;
  if (probe.tls?.ca !== undefined || probe.tls?.skipVerify === true) return false;
  if (probe.kind !== 'http') return probe.tls !== undefined;
  return probe.redirects === true || new URL(probe.url).protocol === 'https:';
}

/**
 * Returns `undefined` if the program trusts all that this thread does. The thread's own authorities then stay in use,
 * because the list does not show those of `--use-openssl-ca`.
 */
export function restrictionTo(trusted: readonly string[]): Restriction | undefined {
  // `setDefaultCACertificates` breaks the lines of a certificate anew.
  const compact = (pem: string): string => pem.replaceAll(/\s/g, '');
  const known = new Set(trusted.map(compact));
  const hasAll = tls.getCACertificates().every((pem) => known.has(compact(pem)));
  return hasAll ? undefined : new Restriction(trusted);
}

/** Makes checks trust only the given authorities. Parsing them takes long, so runs and checks share the result. */
export class Restriction {
  readonly #trusted: readonly string[];
  readonly #probes = new WeakMap<NetworkProbe, NetworkProbe>();
  #withoutClientCertificate: SecureContext | undefined;

  constructor(trusted: readonly string[]) {
    this.#trusted = trusted;
  }

  applyTo(probe: NetworkProbe): NetworkProbe {
    return this.#probes.getOrInsertComputed(probe, () => {
      if (!usesDefaultAuthorities(probe)) return probe;
      const restricted: ProbeTls = { ...probe.tls, secureContext: this.#contextFor(probe.tls) };
      return { ...probe, tls: restricted };
    });
  }

  #contextFor(settings: CheckTls | undefined): SecureContext {
    const create = (): SecureContext =>
      tls.createSecureContext({ ...trustOptions(settings), ca: [...this.#trusted] });
    return settings?.cert === undefined ? (this.#withoutClientCertificate ??= create()) : create();
  }
}
