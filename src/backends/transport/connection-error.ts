/** Tells the failures of a server apart, and gives advice that matches the cause. */

import { reasonOf } from '../../model/checks/check-result.ts';
import { FolkmootError } from '../../model/error.ts';

/** The server has no space for a write. It still deletes entries and renews leases. */
export class FullError extends Error {}

/** The server has answered 429: it works, but wants fewer requests. */
export class RateLimitError extends Error {}

const aboutCertificate = /certificate|handshake failure|unknown ca/;

/** Whether a server is there, but does not accept this registry, or is not accepted by it. */
export function isRefusal(error: unknown): boolean {
  return FolkmootError.is(error) || aboutCertificate.test(reasonOf(error));
}

const remedies: readonly (readonly [RegExp, string])[] = [
  [/wrong version number|packet length too long/, 'It does not speak TLS at this port.'],
  [aboutCertificate, 'Check the option tls, and the certificates that it names.'],
  [/ENOTFOUND|EAI_AGAIN/, 'Check its host name.'],
  [/ECONNREFUSED|UNREACH|ETIMEDOUT|not answer|no answer/, 'Check that it runs, and its address.'],
  [
    /ECONNRESET|hang up|closed the connection/,
    'Check whether it expects TLS, and whether this machine has reached its limit of connections.',
  ],
];

/**
 * Builds an `ERR_BACKEND_CONNECTION` error. `cause` is the error of the last connection attempt, or `undefined` if no
 * attempt has ended yet.
 */
export function connectionError(server: string, timeoutMs: number, cause: unknown): FolkmootError {
  const reason = reasonOf(cause ?? 'no answer');
  // If no pattern matches, `reason` is the server's own explanation, which needs no advice.
  const remedy = remedies.find(([pattern]) => pattern.test(reason))?.[1] ?? '';
  const message = `No connection to ${server} within ${timeoutMs} ms: ${reason}. ${remedy}`.trim();
  return new FolkmootError('ERR_BACKEND_CONNECTION', message, { server, reason }, { cause });
}
