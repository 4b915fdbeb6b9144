/** Turns the failures of a join into reports for users, each with a remedy. */

import type { JoinTarget } from '../../core/input.ts';
import type { JoinFailure } from '../../core/output.ts';
import { formatAddress, sameAddress } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import { consulGossipPort } from '../../model/addresses/default-ports.ts';
import { FolkmootError } from '../../model/error.ts';
import { wireErrors } from '../../wire/wire-error.ts';
import type { ResolvedTarget, UnresolvedAddress } from './address-resolver.ts';
import type { FailedAddress } from '../api.ts';
import type { ResolvedOptions } from '../options/options.ts';

/** Creates the report for an address whose host name could not be resolved. */
export function unknownAddress({ address, text, remedy }: UnresolvedAddress): FailedAddress {
  const reason = 'address-unknown';
  return { address, dialled: undefined, reason, text, remedy: remedy ?? remedies[reason] };
}

/**
 * The default port for addresses to join. Normally it is this node's own port. In a Consul cluster it is always 8301,
 * because this node might listen on another port to avoid a clash with a local Consul agent.
 */
export function portToJoin({ consul }: Pick<ResolvedOptions, 'consul'>, bound: Address): number {
  return consul === undefined ? bound.port : consulGossipPort;
}

/** Creates an `ERR_JOIN` whose message has one line for each address, and then the `notes`. */
export function joinError(
  failures: readonly FailedAddress[],
  notes: readonly string[] = [],
): FolkmootError {
  const lines = failures.map((failure) => `  ${describeFailure(failure)}`);
  const message = `None of the addresses could be joined:\n${[...lines, ...notes].join('\n')}`;
  return new FolkmootError('ERR_JOIN', message, { failures });
}

export function describeFailure({ address, dialled, text, remedy }: FailedAddress): string {
  const at = dialled === undefined ? '' : formatAddress(dialled);
  const where = at === '' || at === address ? address : `${address} (${at})`;
  return `${where}: ${text}. ${remedy}`;
}

/** Converts a join failure from the engine into a report for users. Returns `undefined` if the node dialled itself. */
export function failedAddress(
  { target, reason, text }: JoinFailure,
  targets: readonly ResolvedTarget[],
): FailedAddress | undefined {
  if (reason === 'itself') return undefined;
  const asked = targets.find((candidate) => isSame(candidate.target, target));
  const dialled = { ip: target.ip, port: target.port };
  const address = asked?.address ?? formatAddress(target);
  // The engine's text for `closed` is too technical for users, so use a simpler text.
  const description = reason === 'closed' ? 'it closed the connection instead of answering' : text;
  const isOtherLabel = reason === 'remote-error' && text.includes(wireErrors.label.message);
  return {
    address,
    dialled,
    reason,
    text: description,
    remedy: isOtherLabel ? keyOrLabel : remedies[reason],
  };
}

function isSame(a: JoinTarget, b: JoinTarget): boolean {
  return sameAddress(a, b) && a.name === b.name;
}

const keyOrLabel = 'Most often the two nodes have different keys or labels.';

const remedies: Readonly<Record<FailedAddress['reason'], string>> = {
  'address-unknown': 'Check the spelling, and whether this machine can resolve the name.',
  refused:
    'Check that the node runs, and that this is its gossip port (7946 by default, 8301 for Consul), not the RPC port.',
  unreachable: 'The host is unreachable: check the address, the route and the firewall.',
  timeout: 'Check the address, and whether a firewall drops TCP to this port.',
  closed: `${keyOrLabel} It may also be the RPC port, or another service.`,
  undecryptable: keyOrLabel,
  unreadable: `${keyOrLabel} It may also be another service.`,
  'remote-error': 'The other node refused; its log says more.',
  'name-taken':
    'Give this node another name. If the name belongs to an earlier process of this node, try again after the other members have detected its failure.',
  incompatible: 'The two nodes have no protocol version in common: update the older node.',
  left: 'Join another member, or try again when it is back.',
  'foreign-pool':
    'Give this node the datacenter and segment of that pool (the option consul), or join the LAN port of another agent (8301 by default).',
  vetoed: 'A merge delegate refused, or did not answer within delegates.timeoutMs.',
  overload: 'The node is overloaded: try again.',
};
