/** Sends JSON to another server. `fetch` would take several times the CPU time for each request. */

import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';

/** Fails if the other server sends nothing for `timeoutMs`. */
export function post(
  url: string,
  body: string,
  { signal, timeoutMs }: { readonly signal?: AbortSignal; readonly timeoutMs: number },
): Promise<IncomingMessage> {
  const headers = { 'content-type': 'application/json' };
  return new Promise((resolve, reject) => {
    const sent = request(url, { method: 'POST', headers, signal, timeout: timeoutMs }, resolve);
    sent.on('timeout', () => sent.destroy(new Error(`${url} is silent for ${timeoutMs} ms`)));
    sent.on('error', reject).end(body);
  });
}
