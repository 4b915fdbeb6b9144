/** Warns about a gossip port that other machines can use without a key. */

import { formatAddress, isLoopback } from '../model/address.ts';
import type { Address } from '../model/address.ts';
import { optionName } from '../model/option-name.ts';
import type { ResolvedOptions } from './options/options.ts';

export function isReachable(bound: Address): boolean {
  return !isLoopback(bound.ip);
}

export function openPortText(bound: Address): string {
  return `gossip on ${formatAddress(bound)} has no key, so any machine that reaches this port can join, register services and send events`;
}

export function warnOfOpenPort({ runtime, logger }: ResolvedOptions, bound: Address): void {
  if (runtime.keys.length > 0 || !isReachable(bound)) return;
  const key = optionName('encryptKey', runtime.engine);
  logger.warn({}, `${openPortText(bound)}: set ${key} on all members, or bind to 127.0.0.1`);
}
