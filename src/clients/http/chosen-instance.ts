/**
 * Stores the instance that was chosen for a request in the options of the request, which Node's agents pass
 * to all of their methods. The instance is also part of the name under which an agent keeps idle connections,
 * so that a request only reuses a connection to its own instance.
 */

import { Agent } from 'node:http';
import type { ClientRequest, ClientRequestArgs } from 'node:http';

import { addressOf } from '../ejections.ts';
import type { ServiceInstance } from '../../registry/api.ts';

const chosen = Symbol('instance');

interface Chosen {
  readonly [chosen]?: ServiceInstance | undefined;
}

/** A method that Node calls for each request, but that its types do not declare. */
interface Requested {
  addRequest(request: ClientRequest, options: ClientRequestArgs): void;
}

/** Passes a request on to an agent, together with the instance that was chosen for it, if any. */
export function addRequestTo(
  agent: Agent,
  request: ClientRequest,
  options: ClientRequestArgs,
  instance: ServiceInstance | undefined,
): void {
  const meant = withChosen(options, instance);
  (Agent.prototype as Agent & Requested).addRequest.call(agent, request, meant);
}

export function withChosen<T extends ClientRequestArgs>(
  options: T,
  instance: ServiceInstance | undefined,
): T {
  return { ...options, [chosen]: instance };
}

export function chosenFor(options: ClientRequestArgs & Chosen): ServiceInstance | undefined {
  return options[chosen];
}

/** The addition to the name under which an agent keeps connections. */
export function nameOfChosen(options: (ClientRequestArgs & Chosen) | undefined): string {
  const instance = options?.[chosen];
  return instance === undefined ? '' : `:${addressOf(instance)}`;
}
