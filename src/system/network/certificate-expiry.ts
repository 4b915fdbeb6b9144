/** Finds out whether the certificates of a TLS server have expired, or soon will. */

import { X509Certificate } from 'node:crypto';

/** Valid certificates in PEM. */
export interface ServedCertificates {
  /** The server's certificate, followed by any intermediate ones. */
  readonly cert: string;
  /** The authorities that sign the clients' certificates. */
  readonly ca?: string | undefined;
}

/** How long before its end a certificate gets a warning. */
const noticeMs = 14 * 24 * 3_600_000;

/** One clause for each problem. `now` is in milliseconds since the Unix epoch. */
export function expiryTexts({ cert, ca = '' }: ServedCertificates, now: number): readonly string[] {
  const [own, ...intermediate] = endsOf(cert);
  const authorities = endsOf(ca);
  const ends = {
    'the certificate': own ?? Infinity,
    'an intermediate certificate': Math.min(...intermediate),
    // A bundle often keeps a retired authority beside its successor.
    "the certificate of the clients' authority":
      authorities.length === 0 ? Infinity : Math.max(...authorities),
  };
  return Object.entries(ends)
    .filter(([, end]) => end - now <= noticeMs)
    .map(([what, end]) => {
      const time = new Date(end).toISOString().replace('.000', '');
      return `${what} ${end < now ? 'expired' : 'expires'} at ${time}`;
    });
}

function endsOf(pem: string): readonly number[] {
  const blocks = pem.match(/-----BEGIN [^-]*CERTIFICATE-----[^-]*-----END [^-]*-----/g) ?? [];
  return blocks.map((block) => Date.parse(new X509Certificate(block).validTo));
}
