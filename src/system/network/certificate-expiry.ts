/** Finds out whether the certificates of a TLS server have expired, or soon will. */

import { X509Certificate } from 'node:crypto';

/** Valid certificates in PEM. */
export interface ServedCertificates {
  /** The server's certificate, followed by any intermediate ones. */
  readonly cert: string;
  /** The authorities that sign the clients' certificates. */
  readonly ca?: string | undefined;
}

/** Maximum time before its end at which a certificate gets a warning. */
const noticeMsMax = 14 * 24 * 3_600_000;

interface Certificate {
  readonly subject: string;
  readonly isRoot: boolean;
  readonly endsAt: number;
  readonly isDue: boolean;
}

/** One clause for each problem. `now` is in milliseconds since the Unix epoch. */
export function expiryTexts({ cert, ca = '' }: ServedCertificates, now: number): readonly string[] {
  const chain = certificatesIn(cert, now);
  const authorities = certificatesIn(ca, now);
  const roots = authorities.filter(({ isRoot }) => isRoot);
  const renewed = new Set(authorities.filter(({ isDue }) => !isDue).map(({ subject }) => subject));
  const groups = {
    'the certificate': chain.slice(0, 1),
    'an intermediate certificate': chain.slice(1),
    // A bundle often keeps a retired root beside its successor, so the newest one counts.
    "the certificate of the clients' authority": roots.every(({ isDue }) => isDue)
      ? roots.toSorted((a, b) => b.endsAt - a.endsAt).slice(0, 1)
      : [],
    "an intermediate certificate of the clients' authority": authorities.filter(
      ({ isRoot, subject }) => !isRoot && !renewed.has(subject),
    ),
  };
  return Object.entries(groups).flatMap(([what, certificates]) => {
    const ends = certificates.filter(({ isDue }) => isDue).map(({ endsAt }) => endsAt);
    if (ends.length === 0) return [];
    const end = Math.min(...ends);
    const time = new Date(end).toISOString().replace('.000', '');
    return [`${what} ${end < now ? 'expired' : 'expires'} at ${time}`];
  });
}

function certificatesIn(pem: string, now: number): readonly Certificate[] {
  const blocks = pem.match(/-----BEGIN [^-]*CERTIFICATE-----[^-]*-----END [^-]*-----/g) ?? [];
  return blocks.map((block) => {
    const { subject, issuer, validFrom, validTo } = new X509Certificate(block);
    const endsAt = Date.parse(validTo);
    // Tools renew a short-lived certificate when a third of its lifetime is left.
    const noticeMs = Math.min(noticeMsMax, (endsAt - Date.parse(validFrom)) / 3);
    return { subject, isRoot: subject === issuer, endsAt, isDue: endsAt - now <= noticeMs };
  });
}
