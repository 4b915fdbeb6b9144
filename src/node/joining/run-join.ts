/** Implements `node.join`. The node dials each address as soon as the DNS look-up for that address is done. */

import type { Address } from '../../model/addresses/address.ts';
import { abortable } from '../abort.ts';
import { checkAddresses, hostAddressesMax, resolveInBatches } from './address-resolver.ts';
import type { Resolution } from './address-resolver.ts';
import type { FailedAddress, JoinOptions, JoinResult } from '../api.ts';
import { describeFailure, failedAddress, joinError, portToJoin, unknownAddress } from './join.ts';
import type { NodeParts } from '../node-parts.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import { parseBoolean } from '../../options/parse-option.ts';
import { ownAddresses } from './own-addresses.ts';

export async function runJoin(
  { options, runtime, commands }: NodeParts,
  addresses: readonly string[],
  given: JoinOptions,
): Promise<JoinResult> {
  refuseUnknown('join', given, ['ignoreOld', 'signal']);
  const { signal } = given;
  const ignoreOld = parseBoolean('ignoreOld', given.ignoreOld ?? false);
  await commands.admit('join', signal);
  checkAddresses(addresses);
  const isOwn = ownAddresses(runtime, options.host.interfaces);
  const joined: Address[] = [];
  const failures: FailedAddress[] = [];
  let isListed = false;
  let skipped = 0;

  const joinAll = async ({ targets, unknown }: Resolution): Promise<void> => {
    failures.push(...unknown.map(unknownAddress));
    const others = targets.filter(({ target }) => !isOwn(target));
    isListed ||= others.length < targets.length;
    if (others.length === 0) return;
    // `admit` throws if the node was shut down during the DNS look-up.
    await commands.admit('join', signal);
    const command = {
      kind: 'join',
      targets: others.map(({ target }) => target),
      ignoreOld,
    } as const;
    const value = await commands.run(command);
    isListed ||= value.failures.some(({ reason }) => reason === 'itself');
    joined.push(...value.joined.map(({ ip, port }) => ({ ip, port })));
    failures.push(...value.failures.flatMap((failure) => failedAddress(failure, others) ?? []));
  };

  const lookUps = new AbortController();
  const resolveAndJoin = async (): Promise<void> => {
    const portDefault = portToJoin(options, runtime.bound);
    const resolver = options.host.openResolver(lookUps.signal);
    const joins: Promise<void>[] = [];
    const onSkipped = (count: number): void => void (skipped += count);
    for await (const batch of resolveInBatches(addresses, { portDefault, resolver, onSkipped })) {
      const join = joinAll(batch);
      join.catch(() => undefined); // Errors are handled by `Promise.all` below.
      joins.push(join);
    }
    await Promise.all(joins);
  };
  try {
    await commands.during(() => abortable(resolveAndJoin(), signal));
  } finally {
    lookUps.abort();
  }

  // Unknown names come first, so that the order does not depend on how long their look-ups took.
  failures.sort((a, b) => Number(a.dialled !== undefined) - Number(b.dialled !== undefined));
  if (joined.length > 0) return { joined, failures };
  const limit = `join tries ${hostAddressesMax} addresses of a host name, and skipped ${skipped} more. Seeds have no such limit.`;
  const notes = skipped > 0 ? [limit] : [];
  if (!isListed) throw joinError(failures, notes);
  options.logger[failures.length > 0 ? 'warn' : 'info'](
    { failures: [...failures.map(describeFailure), ...notes] },
    'a join reached nobody but this node itself',
  );
  return { joined, failures };
}
