/**
 * Stores the service instance that was chosen for a request in the request's options, because Node's agents pass these
 * options to all their methods. The instance is also part of the key under which an agent pools idle connections. A
 * request therefore reuses only connections to its chosen instance.
 */

import type { ClientRequestArgs } from 'node:http';

import { addressOf } from '../address-of.ts';
import type { ServiceInstance } from '../../registry/api.ts';

export interface ChosenOptions extends ClientRequestArgs {
  folkmootInstance?: ServiceInstance | undefined;
}

/** The suffix that the chosen instance adds to the agent's pool key (`getName`). */
export function nameOfChosen(options: ChosenOptions | undefined): string {
  const instance = options?.folkmootInstance;
  return instance === undefined ? '' : `:${addressOf(instance)}`;
}
