/** The list of members, printed again after each change: in place on a terminal, appended elsewhere. */

import {
  asyncScheduler,
  concatMap,
  distinctUntilChanged,
  interval,
  merge,
  startWith,
  throttleTime,
} from 'rxjs';

import type { AgentMember } from '../../ports/rpc/client/agent-member.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { CommandContext } from './command-context.ts';
import { enterScreen, leaveScreen, screen } from './screen.ts';

export interface MembersShown {
  readonly ask: () => Promise<readonly AgentMember[]>;
  readonly show: (members: readonly AgentMember[]) => string;
}

/** The events that change the list. */
const memberEvents = 'member-join,member-leave,member-failed,member-update,member-reap';
/** Interval between two requests for the list, because there is no event when a member begins to leave. */
const pollMs = 2_000;
/** Minimum time between two requests, for a large cluster with many changes. */
const askEveryMs = 200;

/** Follows the list until Ctrl-C, then resolves to exit code 0. Rejects when the agent disconnects. */
export async function followMembers(
  context: CommandContext,
  client: RpcClient,
  { ask, show }: MembersShown,
): Promise<number> {
  const { terminal, signal, out } = context;
  const text$ = merge(client.stream(memberEvents), interval(pollMs)).pipe(
    startWith(undefined),
    throttleTime(askEveryMs, asyncScheduler, { leading: true, trailing: true }),
    concatMap(async () => show(await ask())),
    distinctUntilChanged(),
  );
  if (terminal !== undefined) out(enterScreen);
  try {
    return await new Promise<number>((resolve, reject) => {
      const shown = text$.subscribe({
        next: (text) => out(terminal === undefined ? `${text}\n` : screen(text, terminal)),
        error: reject,
      });
      const stop = (): void => {
        shown.unsubscribe();
        resolve(0);
      };
      if (signal.aborted) stop();
      signal.addEventListener('abort', stop, { once: true });
    });
  } finally {
    if (terminal !== undefined) out(leaveScreen);
  }
}
