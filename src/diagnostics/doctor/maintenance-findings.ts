/** Reports on an operator's routine work: upgrades, reloads and the renewal of certificates. */

import { release } from '../../model/release.ts';
import type { LastReload } from '../../node/internals.ts';
import { expiryTexts } from '../../system/network/certificate-expiry.ts';
import type { ServedCertificates } from '../../system/network/certificate-expiry.ts';
import type { Finding } from './examination.ts';

export const releaseFinding: Finding = {
  check: 'release',
  verdict: 'ok',
  text: `this node runs Folkmoot ${release}`,
};

/** Returns no finding before the first reload. */
export function reloadFindings(last: LastReload | undefined, now: number): readonly Finding[] {
  if (last === undefined) return [];
  const check = 'reload';
  const which = `the last reload, ${Math.round((now - last.at) / 1_000)} s ago,`;
  if (last.fault === undefined) return [{ check, verdict: 'ok', text: `${which} succeeded` }];
  const remedy = 'correct the configuration, check it with folkmoot validate, and reload again';
  return [{ check, verdict: 'warn', text: `${which} failed: ${last.fault}`, remedy }];
}

export function certificateFindings(
  served: Iterable<ServedCertificates>,
  now: number,
): readonly Finding[] {
  return [...served]
    .flatMap((certificates) => expiryTexts(certificates, now))
    .map((text) => ({
      check: 'certificate',
      verdict: 'warn',
      text: `on the HTTP port, ${text}`,
      remedy: "renew it, and reload the agent; in a program, call the server's setTls",
    }));
}
