/**
 * The only undocumented part of Node's HTTP client that the agents use: `Agent#addRequest`, which Node calls for each
 * request. If Node stopped calling it, an agent would still connect to services, with one instance for each socket.
 */

import { Agent } from 'node:http';
import type { ClientRequest } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';

interface Internals {
  addRequest?(request: ClientRequest, ...where: unknown[]): void;
}

/** Lets Node's agent find or create a socket for the request. `where` is the options, or a host and a port. */
export function addToNodeAgent(agent: Agent, request: ClientRequest, ...where: unknown[]): void {
  // The method of `node:https` keeps a request with its own `checkServerIdentity` off the connections of others.
  const { prototype } = agent instanceof HttpsAgent ? HttpsAgent : Agent;
  (prototype as Internals).addRequest?.call(agent, request, ...where);
}
