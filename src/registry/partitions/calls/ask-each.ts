/** Gives `acquire` and `sync` their `askEach`, and fails them unless each holder has answered. */

import { randomUUID } from 'node:crypto';

import { FolkmootError } from '../../../model/error.ts';
import { Deferred } from '../../../utils/deferred.ts';
import type { ServiceInstance } from '../../api.ts';
import type { AskHolder, MoveContext } from '../api.ts';
import { identify, shortHashOf } from '../claims/peers.ts';
import type { OwnContext } from '../local/own-context.ts';
import { addresseeOf, askWith } from './tickets.ts';
import type { Ticket } from './tickets.ts';

interface Move {
  readonly call: 'acquire' | 'sync';
  readonly partition: number;
  readonly holders: readonly ServiceInstance[];
  readonly signal: AbortSignal;
}

export async function withAskEach(
  { service, noteFile }: Pick<OwnContext, 'service' | 'noteFile'>,
  { call, partition, holders, signal }: Move,
  run: (askEach: MoveContext['askEach']) => unknown,
): Promise<void> {
  const results: Promise<unknown>[] = [];
  const askEach = <T>(ask: AskHolder<T>): Promise<T[]> => {
    const result = new Deferred<T[]>();
    const askOne = async (holder: ServiceInstance): Promise<T> => {
      const { key, node } = identify(holder);
      const kind = call === 'acquire' ? 'read' : 'sync';
      const to = addresseeOf(service, key);
      const ticket: Ticket = { kind, partition, to, asked: [shortHashOf(node)], id: randomUUID() };
      const { value } = await askWith(ask, holder, ticket, { signal, abort: result.reject });
      // `acquire` stores the value next.
      await noteFile?.reserved;
      return value;
    };
    // In turn, so that `acquire` need not fetch from the second holder what it has got from the first.
    const values =
      call === 'acquire' ? Array.fromAsync(holders, askOne) : Promise.all(holders.map(askOne));
    values.then(result.resolve, result.reject);
    results.push(result.promise);
    return result.promise;
  };
  await run(askEach);
  // The program may have caught an error, or forgotten to wait.
  await Promise.all(results);
  // A program that keeps the note itself may also move its data without tickets.
  if (noteFile === undefined || holders.length === 0 || results.length > 0) return;
  const message = `${call} has ended without calling askEach. Call it even if there is nothing to copy.`;
  throw new FolkmootError('ERR_OPTION', message, { option: call });
}
