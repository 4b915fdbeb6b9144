/** `folkmoot top`: the cluster at a glance, drawn again after each change. */

import { Option } from 'commander';
import { EMPTY, filter, firstValueFrom, fromEvent, merge, of, takeUntil, tap } from 'rxjs';
import type { Observable } from 'rxjs';

import type { TopRecord } from '../../ports/rpc/extensions/top-command.ts';
import type { CommandContext, Terminal } from './command-context.ts';
import { ownFailure } from './own.ts';
import { enterScreen, leaveScreen, screen } from './screen.ts';
import { fail } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { topText } from './top-view.ts';
import { withAgent } from './with-agent.ts';

export const topSubcommand: SubcommandSpec<{ readonly once: boolean }> = {
  name: 'top',
  summary: 'Show the cluster at a glance: services, the worst first, and what happened last.',
  usage: '[flags]',
  failure: 'the agent ends',
  details:
    'Follows the cluster until q or Ctrl-C. Written to a file or a pipe, it shows the cluster once.',
  examples: [
    ['folkmoot top', 'what is wrong now'],
    ['folkmoot top | mail -s cluster ops', 'the same as a report'],
  ],
  options: [new Option('--once', 'show it once, and end').default(false)],
  isRemote: true,
  run: (context, { flags }) =>
    withAgent(
      context,
      async (client) => {
        // Agents of this package send this type.
        const record$ = client.follow('folkmoot-top', null) as Observable<TopRecord>;
        const { terminal, out } = context;
        try {
          if (terminal !== undefined && !flags.once) {
            const isStopped = await follow(context, terminal, record$);
            return isStopped ? 0 : fail(context, 'The agent has left or ended.');
          }
          const colour = terminal?.colour === true;
          out(`${topText(await firstValueFrom(record$), { colour })}\n`);
          return 0;
        } catch (error) {
          return ownFailure(context, error);
        }
      },
      { handlesInterrupt: true },
    ),
};

/** Ctrl-C comes as a key when the terminal gives each key. */
const ends: ReadonlySet<string> = new Set(['q', '\u0003']);

/** Draws on the whole screen. @returns whether the user stopped it; else the agent did */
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
