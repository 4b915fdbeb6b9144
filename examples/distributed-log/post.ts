/** Sends JSON to another server. `fetch` would take several times the CPU time for each request. */

import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';

export function post(url: string, body: string, signal: AbortSignal): Promise<IncomingMessage> {
  const headers = { 'content-type': 'application/json' };
  return new Promise((resolve, reject) => {
    request(url, { method: 'POST', headers, signal }, resolve).on('error', reject).end(body);
  });
}
