/** Fetches the output of failing checks. Gossip carries only their status, so the agent must ask each owner. */

import { errorCode } from '../../model/error-message.ts';
import type { CheckOutput } from '../../model/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { CommandContext } from './command-context.ts';
import { reasonOf } from './with-agent.ts';

/** A check's latest result, or only its gossiped status with the reason why the result is missing. */
export type FailingCheck =
  CheckOutput | (Pick<CheckOutput, 'name' | 'status'> & { readonly error: string });

const ownersAtOnce = 8;
const answerTimeoutMs = 2_000;
/** Without this limit, an agent that is cut off from a thousand owners would keep the operator waiting for minutes. */
const silentOwnersMax = 32;

/** Returns the failing checks of each record that has any. A failed member runs no checks, and is not asked. */
export async function fetchFailingChecks(
  context: CommandContext,
  records: readonly ServiceInstance[],
): Promise<ReadonlyMap<ServiceInstance, readonly FailingCheck[]>> {
  const found = new Map<ServiceInstance, readonly FailingCheck[]>();
  const owners = byOwner(
    records.filter(({ nodeStatus, checks }) => nodeStatus !== 'failed' && checks.some(isFailing)),
  );
  let silentOwners = 0;

  const giveUp = (owned: readonly ServiceInstance[], error: string): void => {
    for (const record of owned.filter((one) => !found.has(one))) {
      const checks = record.checks.filter(isFailing);
      found.set(
        record,
        checks.map(({ name, status }) => ({ name, status, error })),
      );
    }
  };
  const ask = async (node: string, owned: readonly ServiceInstance[]): Promise<void> => {
    try {
      // The agent answers the requests of a connection in order, so a silent owner would hold up the next one.
      await using client = await context.connect({ responseTimeoutMs: answerTimeoutMs });
      for (const record of owned) {
        const answer = await client.ask('folkmoot-outputs', { node, id: record.id });
        found.set(record, (answer as readonly CheckOutput[]).filter(isFailing)); // The agent sends this type.
      }
    } catch (error) {
      if (context.signal.aborted) return;
      silentOwners += 1;
      const late = `${node} did not answer within ${answerTimeoutMs / 1_000} s`;
      giveUp(owned, errorCode(error) === 'ERR_TIMEOUT' ? late : reasonOf(error));
    }
  };

  // The loops share one iterator, so each owner is asked once.
  const queue = owners.entries();
  const work = async (): Promise<void> => {
    for (const [node, owned] of queue) {
      if (context.signal.aborted) return;
      if (silentOwners < silentOwnersMax) await ask(node, owned);
      else giveUp(owned, `${node} was not asked, because ${silentOwnersMax} others did not answer`);
    }
  };
  await Promise.all(Array.from({ length: ownersAtOnce }, work));
  return found;
}

function byOwner(records: readonly ServiceInstance[]): Map<string, ServiceInstance[]> {
  const owners = new Map<string, ServiceInstance[]>();
  for (const record of records) {
    const owned = owners.get(record.node) ?? [];
    owned.push(record);
    owners.set(record.node, owned);
  }
  return owners;
}

function isFailing({ status }: Pick<CheckOutput, 'status'>): boolean {
  return status !== 'passing';
}
