/** Applies the deadline of `withDeadline` to a `node:http` request. */

import type { ClientRequest } from 'node:http';

import { currentDeadline, deadlineHeader } from '../../system/deadline.ts';

export function limitRequest(request: ClientRequest, host: string): void {
  const deadline = currentDeadline();
  if (deadline === undefined) return;
  const expire = (): void => void request.destroy(deadline.error(host));
  if (deadline.leftMs === 0) return expire();
  // It may be too late to set a header. Node serialises the headers early if they are an array or include `Expect`.
  if (!request.headersSent) request.setHeader(deadlineHeader, deadline.headerValue);
  const timer = setTimeout(expire, deadline.leftMs);
  request.once('close', () => clearTimeout(timer));
}
