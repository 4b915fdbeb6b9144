/** Holds a request of Node's HTTP client to the deadline of the work that makes it. */

import type { ClientRequest } from 'node:http';

import { currentDeadline, deadlineHeader } from '../deadline.ts';

export function limitRequest(request: ClientRequest, host: string): void {
  const deadline = currentDeadline();
  if (deadline === undefined) return;
  const expire = (): void => void request.destroy(deadline.error(host));
  if (deadline.leftMs === 0) return expire();
  // Node has already fixed headers that were given as a list, or that contain `Expect`.
  if (!request.headersSent) request.setHeader(deadlineHeader, deadline.headerValue);
  const timer = setTimeout(expire, deadline.leftMs);
  request.once('close', () => clearTimeout(timer));
}
