/** Resolves the options of a simulated node, and refuses options that cannot be simulated. */

import type { NodeLogger } from '../../node/logger.ts';
import { optionError } from '../../node/options/option-values.ts';
import { resolveOptions } from '../../node/options/options.ts';
import type { NodeOptions, ResolvedOptions } from '../../node/options/options.ts';
import { systemResolver } from '../../seeds/name-resolver.ts';
import type { Address } from '../../model/addresses/address.ts';
import { formatAddress } from '../../model/addresses/address.ts';

/** Options of `createNode` that a simulated node refuses, with the reasons. */
const refusals = {
  name: 'Set the names of the servers with the option nodes.',
  bind: 'Each simulated machine has an address of its own.',
  advertise: 'Each simulated machine has an address of its own.',
  runtime: 'A simulated node runs in virtual time, without a thread.',
  transport: 'A simulated node sends over the simulated network.',
  receiveBufferBytes: 'All simulated machines have the same buffer.',
  keyringFile: 'A simulated node has no keyring file: give keys.',
  recorder: 'A run is repeated by its seed, not by a recording.',
  consul: 'There is no Consul among simulated machines.',
  sharedSocket: 'A simulated machine has one process.',
  labelVerify: 'The label of a simulated cluster cannot be turned on in stages.',
  compression: 'Simulated packets are not compressed.',
} as const;

/** The options of `createNode`, without those that the simulator sets itself or does not support. */
export type ServerNodeOptions = Omit<NodeOptions, keyof typeof refusals>;

interface ServerDefaults {
  readonly name: string;
  readonly address: Address;
  /** Stands in for the default logger, whose warnings would fill the terminal in a test of many runs. */
  readonly logger: NodeLogger | false;
}

/**
 * Validates the options of a node on a simulated machine, and fills in the defaults.
 *
 * @throws FolkmootError `ERR_OPTION` if an option is invalid, or works only on a real node.
 */
export function resolveServerOptions(
  options: ServerNodeOptions,
  { name, address, logger }: ServerDefaults,
): ResolvedOptions {
  for (const [option, remedy] of Object.entries(refusals)) {
    const value: unknown = Reflect.get(options, option);
    if (value !== undefined) throw optionError(option, value, remedy);
  }
  const resolved = resolveOptions({
    ...options,
    logger: options.logger ?? logger,
    name,
    bind: formatAddress(address),
    runtime: 'inline',
    compression: false,
  });
  // The usual resolver would read the real machine's `/etc/hosts` and search domains.
  return { ...resolved, host: { openResolver: () => systemResolver, interfaces: () => ({}) } };
}
