/**
 * Stores the instance that was chosen for a request in the request's options, which Node's agents pass to all
 * their methods. The instance is also part of the name under which an agent keeps idle connections, so a request
 * only reuses a connection to its own instance.
 */

import type { ClientRequestArgs } from 'node:http';

import { addressOf } from '../address-of.ts';
import type { ServiceInstance } from '../../registry/api.ts';

export interface ChosenOptions extends ClientRequestArgs {
  folkmootInstance?: ServiceInstance | undefined;
}

/** The suffix of the name under which an agent keeps connections. */
export function nameOfChosen(options: ChosenOptions | undefined): string {
  const instance = options?.folkmootInstance;
  return instance === undefined ? '' : `:${addressOf(instance)}`;
}
