/** Fetches the output of failing checks, and the age of each problem. Gossip carries neither, so the agent asks each owner. */

import { errorCode } from '../../utils/error-message.ts';
import { instanceStatusOf } from '../../model/services/service-summary.ts';
import type { CheckOutput, CheckStatus } from '../../model/services/service.ts';
import { problemAgeMs } from '../../model/services/status-history.ts';
import type { OutputsResponse } from '../../model/services/status-history.ts';
import { abortable } from '../../node/abort.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { CommandContext } from './command-context.ts';
import { reasonOf } from './with-agent.ts';

interface CheckResult extends CheckOutput {
  /** The latest changes of its status, the newest first, and then the status before them. Absent if they are unknown. */
  readonly changes: readonly { readonly status: CheckStatus; readonly at: number }[] | undefined;
}

/** A check's latest result, or only its gossiped status with the reason why the result is missing. */
export type FailingCheck =
  CheckResult | (Pick<CheckOutput, 'name' | 'status'> & { readonly error: string });

export interface Problem {
  readonly checks: readonly FailingCheck[];
  /** When the instance got its status, in Unix milliseconds on this machine's clock. */
  readonly since?: number;
}

const ownersAtOnce = 8;
const answerTimeoutMs = 2_000;
/** Without this limit, an agent that is cut off from a thousand owners would keep the operator waiting for minutes. */
const silentOwnersMax = 32;
/** Maximum time for all requests that fetch only an age. A node in maintenance is often switched off. */
const agesTimeoutMs = 1_000;

/** Returns the problem of each record that has one. A failed member runs no checks, and is not asked. */
export async function fetchProblems(
  context: CommandContext,
  records: readonly ServiceInstance[],
): Promise<ReadonlyMap<ServiceInstance, Problem>> {
  const unhealthy = records.filter((one) => !['failed', 'passing'].includes(instanceStatusOf(one)));
  const failing = unhealthy.filter(({ checks }) => checks.some(isFailing));
  const others = unhealthy.filter(({ checks }) => !checks.some(isFailing));
  const [outputs, ages] = await Promise.all([
    askOwners(context, failing),
    askOwners(context, others, AbortSignal.timeout(agesTimeoutMs)),
  ]);
  return new Map([...outputs, ...ages]);
}

async function askOwners(
  context: CommandContext,
  records: readonly ServiceInstance[],
  deadline?: AbortSignal,
): Promise<ReadonlyMap<ServiceInstance, Problem>> {
  const found = new Map<ServiceInstance, Problem>();
  let silentOwners = 0;
  const isOver = (): boolean => context.signal.aborted || deadline?.aborted === true;

  const giveUp = (owned: readonly ServiceInstance[], error: string): void => {
    for (const record of owned.filter((one) => !found.has(one))) {
      const checks = record.checks.filter(isFailing);
      found.set(record, { checks: checks.map(({ name, status }) => ({ name, status, error })) });
    }
  };
  const ask = async (node: string, owned: readonly ServiceInstance[]): Promise<void> => {
    try {
      // The agent answers the requests of a connection in order, so a silent owner would hold up the next one.
      await using client = await context.connect({ responseTimeoutMs: answerTimeoutMs });
      for (const record of owned) {
        const asked = client.ask('folkmoot-outputs', { node, id: record.id, history: true });
        const answer = await abortable(asked, deadline);
        found.set(record, problemIn(answer as OutputsResponse, record, Date.now()));
      }
    } catch (error) {
      if (isOver()) return;
      silentOwners += 1;
      const late = `${node} did not answer within ${answerTimeoutMs / 1_000} s`;
      giveUp(owned, errorCode(error) === 'ERR_TIMEOUT' ? late : reasonOf(error));
    }
  };

  // The loops share one iterator, so each owner is asked once.
  const queue = byOwner(records).entries();
  const work = async (): Promise<void> => {
    for (const [node, owned] of queue) {
      if (isOver()) return;
      if (silentOwners < silentOwnersMax) await ask(node, owned);
      else giveUp(owned, `${node} was not asked, because ${silentOwnersMax} others did not answer`);
    }
  };
  await Promise.all(Array.from({ length: ownersAtOnce }, work));
  return found;
}

function problemIn(
  { outputs, history }: OutputsResponse,
  record: ServiceInstance,
  now: number,
): Problem {
  const checks = outputs.map((output, index) => ({
    ...output,
    changes: history?.changes[index]?.map(({ status, ageMs }) => ({ status, at: now - ageMs })),
  }));
  const ageMs = problemAgeMs(instanceStatusOf(record), history);
  return { checks: checks.filter(isFailing), ...(ageMs !== undefined && { since: now - ageMs }) };
}

function byOwner(records: readonly ServiceInstance[]): Map<string, ServiceInstance[]> {
  const owners = new Map<string, ServiceInstance[]>();
  for (const record of records) {
    owners.getOrInsert(record.node, []).push(record);
  }
  return owners;
}

function isFailing({ status }: Pick<CheckOutput, 'status'>): boolean {
  return status !== 'passing';
}
