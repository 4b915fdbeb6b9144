/** `folkmoot top`: shows an overview of the cluster, and redraws it after each change. */

import { EMPTY, filter, firstValueFrom, fromEvent, merge, of, takeUntil, tap } from 'rxjs';
import type { Observable } from 'rxjs';

import type { TopRecord } from '../../ports/rpc/extensions/top-command.ts';
import type { CommandContext, Terminal } from './command-context.ts';
import { booleanOption } from './flags.ts';
import { ownFailure } from './own.ts';
import { enterScreen, leaveScreen, screen } from './screen.ts';
import { fail } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { topText } from './top-view.ts';
import { withAgent } from './with-agent.ts';

export const topSubcommand: SubcommandSpec<{ readonly once: boolean }> = {
  name: 'top',
  summary: 'Show a live overview of members, services and recent changes.',
  usage: '[flags]',
  failure: 'the agent stops',
  details:
    'Runs until you press q or Ctrl-C. If the output is a file or a pipe, the overview is printed once.',
  examples: [
    ['folkmoot top', 'what is wrong now'],
    ['folkmoot top | mail -s cluster ops', 'the same as a report'],
  ],
  options: [booleanOption('--once', 'print the overview once, and exit')],
  isRemote: true,
  run: (context, { flags }) =>
    withAgent(context, { handlesInterrupt: true, isOwn: true }, async (client) => {
      // The cast is safe, because a Folkmoot agent always sends records of this type.
      const record$ = client.follow('folkmoot-top', null) as Observable<TopRecord>;
      const { terminal, out } = context;
      try {
        if (terminal !== undefined && !flags.once) {
          const isStopped = await follow(context, terminal, record$);
          return isStopped ? 0 : fail(context, 'The agent has left or ended.');
        }
        const colour = terminal?.colour === true;
        const record = await firstValueFrom(record$.pipe(filter(({ isAsking }) => !isAsking)));
        out(`${topText(record, { colour, wrapAt: terminal?.columns() })}\n`);
        return 0;
      } catch (error) {
        return ownFailure(context, error);
      }
    }),
};

/** The keyboard keys that quit `folkmoot top`. In raw mode, Ctrl-C arrives as a key instead of a signal. */
const ends: ReadonlySet<string> = new Set(['q', '\u0003']);

/** Shows the live overview in full screen. Resolves to `true` if the user quit, or `false` if the agent stopped. */
async function follow(
  { signal, out }: CommandContext,
  terminal: Terminal,
  all$: Observable<TopRecord>,
): Promise<boolean> {
  const { colour, key$ = EMPTY, resized$ = EMPTY } = terminal;
  let isStopped = false;
  let latest: TopRecord | undefined;
  const draw = (): void => {
    if (latest === undefined) return;
    const window = { rows: terminal.rows(), columns: terminal.columns() };
    out(screen(topText(latest, { colour, window }), terminal));
  };
  const aborted$ = signal.aborted ? of(undefined) : fromEvent(signal, 'abort');
  const stop$ = merge(aborted$, key$.pipe(filter((key) => ends.has(key))));
  const record$ = all$.pipe(takeUntil(stop$.pipe(tap(() => (isStopped = true)))));
  out(enterScreen);
  const resizing = resized$.subscribe(draw);
  try {
    await record$.forEach((record) => {
      latest = record;
      draw();
    });
  } finally {
    resizing.unsubscribe();
    out(leaveScreen);
  }
  return isStopped;
}
