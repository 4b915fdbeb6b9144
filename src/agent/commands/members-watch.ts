/** Prints the member list again after each change. On a terminal, the list is redrawn in place. */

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
import { untilOver } from './with-agent.ts';

export interface MembersShown {
  readonly ask: () => Promise<readonly AgentMember[]>;
  readonly show: (members: readonly AgentMember[]) => string;
}

const memberEvents = 'member-join,member-leave,member-failed,member-update,member-reap';
/** How often the member list is polled. Polling is needed because the change to `leaving` causes no event. */
const pollMs = 2_000;
/** Minimum time between two requests for the member list. This delay limits the load in a large, busy cluster. */
const askEveryMs = 200;

/** Prints the member list after each change. Resolves to exit code 0 on Ctrl-C. Rejects if the agent disconnects. */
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
    await untilOver(text$, signal, (text) => {
      out(terminal === undefined ? `${text}\n` : screen(text, terminal));
    });
    return 0;
  } finally {
    if (terminal !== undefined) out(leaveScreen);
  }
}
