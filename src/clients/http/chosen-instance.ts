/**
 * Stores the chosen service instance in a request's options, because Node's agents pass these options to all their
 * methods. The instance also becomes part of the agent's pool key, so a request reuses only connections to its
 * instance.
 */

import type { ClientRequestArgs } from 'node:http';

import { addressOf } from '../routing/address-of.ts';
import type { ServiceInstance } from '../../registry/api.ts';

export interface ChosenOptions extends ClientRequestArgs {
  folkmootInstance?: ServiceInstance | undefined;
}

/** Caches each instance's latest pool key. Node's agent looks up a reused string faster than a newly built string. */
const poolKeys = new WeakMap<ServiceInstance, { readonly nodeKey: string; readonly key: string }>();

/** Returns the pool key of a request: the key from Node's `getName`, plus the address of the chosen instance. */
export function poolKeyOf(nodeKey: string, options: ChosenOptions | undefined): string {
  const instance = options?.folkmootInstance;
  if (instance === undefined) return nodeKey;
  const known = poolKeys.get(instance);
  if (known?.nodeKey === nodeKey) return known.key;
  const key = `${nodeKey}:${addressOf(instance)}`;
  poolKeys.set(instance, { nodeKey, key });
  return key;
}
