/** One write or read: asks the holders of a partition until their receipts make a quorum. */

import { randomUUID } from 'node:crypto';

import { FolkmootError } from '../../../model/error.ts';
import { abortable } from '../../../node/abort.ts';
import { backOffMs } from '../../../utils/back-off.ts';
import { errorMessage } from '../../../utils/error-message.ts';
import type { ServiceInstance } from '../../api.ts';
import type { Clock } from '../../clock.ts';
import { askWith } from './answers.ts';
import type { Receipt, Ticket } from './answers.ts';
import type { AskHolder, QuorumOptions } from '../api.ts';

interface Request<T> extends Pick<Ticket, 'kind' | 'service' | 'partition'>, QuorumOptions {
  /** What all requests of a service share: the open requests by process, and the catch-ups that have yet to begin. */
  readonly shared: { readonly open: Map<string, number>; readonly due: Set<string> };
  readonly clock: Clock;
  readonly ask: AskHolder<T>;
  /** So many holders must answer, even if their receipts demand fewer. */
  readonly min: number;
  holders(this: void): readonly ServiceInstance[];
}

type Reply<T = unknown> = Receipt & Pick<Ticket, 'to' | 'asked'> & { readonly value: T };

const retries = { firstMs: 100, maxMs: 500 };
/** How long the holders that were not needed may still take. An abort would cost a sound one its connection. */
const lateMs = 5_000;
/** A holder with so many open requests is asked only if the others are no quorum. */
const openMax = 1_000;
const catchUpMs = 100;

/** A copy can be lost and made anew between two epochs. So its answer from before does not count for the later group. */
const isOlder = (a: Reply, b: Reply): boolean => a.cluster === b.cluster && a.epoch < b.epoch;

/** The replies that meet each other's demands. To leave one out is as safe as if the network had lost it. */
function quorumAmong<T>(replies: readonly Reply<T>[]): readonly Reply<T>[] {
  const countFor = (one: Reply): number =>
    replies.filter((other) => one.asked.includes(other.to) && !isOlder(other, one)).length;
  const met = replies.filter((one) => countFor(one) >= one.quorum);
  return met.length === replies.length ? met : quorumAmong(met);
}

export async function request<T>(options: Request<T>): Promise<T[]> {
  const { kind, partition, clock, ask, min, holders, timeoutMs = 30_000, signal } = options;
  const [{ service, shared }, id] = [options, randomUUID()];
  const [controller, deadline] = [new AbortController(), clock.now() + timeoutMs];
  const [addressed, running] = [new Set<string>(), new Set<string>()];
  let replies: readonly Reply<T>[] = [];
  let [cause, onChange]: [unknown?, (() => unknown)?] = [];
  const current = () => replies.filter((one) => !replies.some((other) => isOlder(one, other)));
  const until = (condition: () => boolean, ms: number): Promise<void> =>
    new Promise((resolve) => {
      if (condition()) return resolve();
      const cancel = clock.after(ms, resolve);
      onChange = () => condition() && resolve(cancel());
    });
  const askOne = async (holder: ServiceInstance, asked: readonly string[], isFirst: boolean) => {
    const [to, process] = [holder.node, `${holder.node}@${holder.epoch}`];
    // Only a move repeats what has succeeded, or the retries for one full disk would fill the others.
    const isFinal = (one: Reply): boolean =>
      one.to === to && one.quorum <= asked.length / 2 + 1 && one.asked.join() === asked.join();
    if (running.has(process) || current().some(isFinal)) return;
    addressed.add(to);
    const open = (): number => shared.open.get(process) ?? 0;
    if (isFirst && open() >= openMax) return;
    running.add(process);
    shared.open.set(process, open() + 1);
    const ticket = { kind, id, service, partition, to, asked };
    await askWith(ask, holder, ticket, controller.signal).then(
      (reply) => (replies = [...replies.filter((one) => one.to !== to), { ...reply, to, asked }]),
      (error: unknown) => (cause = error),
    );
    running.delete(process);
    if (shared.open.set(process, open() - 1).get(process) === 0) shared.open.delete(process);
    onChange?.();
  };
  // If a holder has missed a write, even one that has failed, a holder that has it must sync.
  const finish = async (): Promise<unknown> => {
    await until(() => running.size === 0, lateMs);
    if (running.size > 0) controller.abort();
    const nodes = current().map(({ to }) => to);
    if (kind !== 'write' || nodes.length === 0 || nodes.length === addressed.size) return;
    const having = () => holders().filter(({ node }) => nodes.includes(node));
    const key = [partition, ...nodes.sort()].join();
    if (shared.due.has(key)) return;
    shared.due.add(key);
    await until(() => false, catchUpMs);
    shared.due.delete(key);
    const same = { service, shared, partition, clock, ask };
    return request({ ...same, kind: 'catch-up', min: 1, holders: having });
  };
  try {
    for (let attempts = 1; clock.now() < deadline; attempts += 1) {
      const asked = holders().map(({ node }) => node);
      if (asked.length >= min) for (const one of holders()) void askOne(one, asked, attempts === 1); // Never rejects.
      const isEnough = (): boolean => quorumAmong(replies).length >= min;
      const waitMs = Math.min(backOffMs(attempts, retries), deadline - clock.now());
      await abortable(until(isEnough, waitMs), signal);
      if (isEnough()) return quorumAmong(replies).map(({ value }) => value);
    }
    const reason = errorMessage(cause ?? `it has ${holders().length} holders`);
    const message = `The ${kind} of partition ${partition} has found no quorum: ${reason}`;
    throw new FolkmootError('ERR_TIMEOUT', message, { timeoutMs }, { cause });
  } finally {
    finish().catch(() => undefined); // When silent holders are unlisted, or return, all others sync.
  }
}
