/**
 * Finds the blocking queries to wake when a service instance changes. As in Consul, queries on `catalog/…` do not wake
 * if only the instance's health has changed.
 */

import { isDeepStrictEqual } from 'node:util';

import type { ServiceInstance } from '../../registry/api.ts';
import type { InstanceChange } from '../../registry/view/service-index.ts';

/** Returns the blocking-query keys that are affected by a change of a service instance. */
export function keysOfChange({ before, now }: InstanceChange): readonly string[] {
  if (before === undefined || now === undefined) {
    const instance = before ?? now;
    return instance === undefined ? [] : keysOfOffer(instance);
  }
  if (!isDeepStrictEqual(offerOf(before), offerOf(now))) return keysOfOffer(now);
  return isDeepStrictEqual(healthOf(before), healthOf(now)) ? [] : keysOfHealth(now);
}

type ServiceOfNode = Pick<ServiceInstance, 'service' | 'node'>;

/** The keys of the blocking queries whose responses show an instance's health. */
export function keysOfHealth({ service, node }: ServiceOfNode): readonly string[] {
  return ['all', 'checks', `checks/${node}`, `health/${service}`];
}

/**
 * The keys of all blocking queries whose responses contain this instance. As in Consul, the list of services wakes too,
 * even if it stays the same: clients that cannot watch each service take that as the signal to read them again.
 */
export function keysOfOffer(offer: ServiceOfNode): readonly string[] {
  return [...keysOfHealth(offer), 'services', `service/${offer.service}`, `offers/${offer.node}`];
}

/** The fields that no response shows, that never change, or whose changes wake the queries through the node's record. */
type NotShown =
  | 'node'
  | 'id'
  | 'zone'
  | 'restartGraceMs'
  | 'status'
  | 'isLongGone'
  | 'isTimedOut'
  | 'epoch'
  | 'version'
  | 'time'
  | 'nodeHealth'
  | 'nodeMaintenanceReason';

type HealthField = 'mode' | 'maintenanceReason' | 'checks' | 'nodeStatus' | 'isStale';

function offerOf(
  instance: ServiceInstance,
): Record<Exclude<keyof ServiceInstance, HealthField | NotShown>, unknown> {
  const { service, address, givenAddress, port, taggedAddresses, tags, meta } = instance;
  const { weight, warningWeight, enableTagOverride } = instance;
  const place = { address, givenAddress, port, taggedAddresses };
  return { service, ...place, tags, meta, weight, warningWeight, enableTagOverride };
}

function healthOf(instance: Pick<ServiceInstance, HealthField>): readonly unknown[] {
  const { mode, maintenanceReason, checks, nodeStatus, isStale } = instance;
  return [mode, maintenanceReason, checks, nodeStatus === 'failed' && isStale];
}
