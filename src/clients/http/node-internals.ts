/**
 * The only undocumented part of Node's HTTP client that the agents use: `Agent#addRequest`, which Node calls for each
 * request. If Node stopped calling it, an agent would still connect to services, with one instance for each socket.
 */

import { Agent } from 'node:http';
import type { ClientRequest } from 'node:http';

const nodeAgent = Agent.prototype as Agent & {
  addRequest?(request: ClientRequest, ...where: unknown[]): void;
};

/** Lets Node's agent find or create a socket for the request. `where` is the options, or a host and a port. */
export function addToNodeAgent(agent: Agent, request: ClientRequest, ...where: unknown[]): void {
  nodeAgent.addRequest?.call(agent, request, ...where);
}
