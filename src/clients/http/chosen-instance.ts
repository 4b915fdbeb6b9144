/**
 * Stores the chosen service instance in a request's options, because Node's agents pass these options to all their
 * methods. The instance also becomes part of the agent's pool key, so a request reuses only connections to its
 * instance.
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
