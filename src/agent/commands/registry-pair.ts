/** Defines and opens the two registries that `compare` and `mirror` work on. */

import { Option } from 'commander';

import { FolkmootError } from '../../model/error.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { Both } from '../../backends/mirror/follow-differences.ts';
import type { RegistryAdapter } from '../../backends/mirror/registry-adapter.ts';
import { withoutLogin } from '../../system/secrets/secrets.ts';
import type { CommandContext } from './command-context.ts';
import { badFlag, repeated } from './flags.ts';
import { printable } from './printable.ts';

export interface RegistryPairFlags {
  readonly from?: string;
  readonly to?: string;
  readonly service?: readonly string[];
}

export function registryPairOptions(): Option[] {
  return [
    new Option(
      '--from <registry>',
      'first registry: gossip, or a URL such as consul://127.0.0.1:8500, etcd://…, zookeeper://…',
    ),
    new Option('--to <registry>', 'second registry, in the same format as -from'),
    repeated('--service <name>', 'only this service'),
  ];
}

/** @throws FolkmootError `ERR_OPTION` */
export function requireRegistryPair({ from, to }: RegistryPairFlags): Both<string> {
  if (from === undefined || to === undefined) {
    throw badFlag('Give both: -from=gossip -to=consul://127.0.0.1:8500', '');
  }
  const shown = withoutLogin(from);
  if (from === to) throw badFlag(`-from and -to are the same: ${shown}`, shown);
  return { from, to };
}

/** Opens both registries. If one fails to open, closes the other and rethrows the error. */
export async function openRegistryPair(
  context: CommandContext,
  names: Both<string>,
  services: readonly string[] | undefined,
): Promise<Both<RegistryAdapter> & AsyncDisposable> {
  const open = (name: string): Promise<RegistryAdapter> => openOneRegistry(context, name, services);
  const [from, to] = await Promise.allSettled([open(names.from), open(names.to)]);
  if (from.status === 'fulfilled' && to.status === 'fulfilled') {
    const registries = { from: from.value, to: to.value };
    return { ...registries, [Symbol.asyncDispose]: () => closeAll([from.value, to.value]) };
  }
  await closeAll([from, to].flatMap((one) => (one.status === 'fulfilled' ? one.value : [])));
  throw from.status === 'rejected' ? from.reason : (to as PromiseRejectedResult).reason;
}

export async function openOneRegistry(
  context: CommandContext,
  name: string,
  services: readonly string[] | undefined,
): Promise<RegistryAdapter> {
  // Import on demand, because few subcommands need the registry backends.
  const { openAdapter } = await import('../../backends/mirror/open-adapter.ts');
  return openAdapter(name, {
    environment: context.environment,
    services,
    connectAgent: () => context.connect({ reconnect: true }),
    logger: loggerOf(context, withoutLogin(name)),
  });
}

async function closeAll(registries: readonly RegistryAdapter[]): Promise<void> {
  await Promise.all(registries.map((one) => one[Symbol.asyncDispose]()));
}

function loggerOf({ err }: CommandContext, name: string): NodeLogger {
  const none = (): void => undefined;
  const say = (fields: object, text: string): void => {
    const { reason, err: error, id, key = id } = fields as Readonly<Record<string, unknown>>;
    const why = FolkmootError.is(error) ? error.message : reason;
    const parts = [name, text, key, why].filter((part) => typeof part === 'string');
    err(`${printable(parts.join(': '))}\n`);
  };
  return { debug: none, info: none, warn: say, error: say };
}
