/** Reads the `Accept-Encoding` header of a request. */

import type { IncomingMessage } from 'node:http';

/** Whether the client accepts gzip. `gzip;q=0` means that it does not. */
export function acceptsGzip({ headers }: IncomingMessage): boolean {
  const accepted = headers['accept-encoding'] ?? '';
  return /(?:^|,)\s*gzip\s*(?:$|,|;(?!\s*q=0(?:\.0*)?\s*(?:$|,)))/i.test(accepted);
}
