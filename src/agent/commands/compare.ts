/** `folkmoot compare`: in what two registries differ. */

import { Option } from 'commander';
import {
  combineLatest,
  distinctUntilChanged,
  first,
  firstValueFrom,
  fromEvent,
  interval,
  of,
  startWith,
  takeUntil,
} from 'rxjs';
import type { Observable } from 'rxjs';

import type { Both, Report } from '../../backends/mirror/follow-differences.ts';
import type { CommandContext } from './command-context.ts';
import { compareText } from './compare-view.ts';
import { formatOption } from './flags.ts';
import { demandFormat, durationMs, json, ownFailure } from './own.ts';
import { printable } from './printable.ts';
import { enterScreen, leaveScreen, screen } from './screen.ts';
import { demandSides, openSides, sideOptions } from './sides.ts';
import type { SideFlags } from './sides.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { interrupted } from './with-agent.ts';

interface CompareFlags extends SideFlags {
  readonly watch: boolean;
  readonly settle: string;
  readonly format: string;
}

export const compareSubcommand: SubcommandSpec<CompareFlags> = {
  name: 'compare',
  summary: 'Compare the services of two registries, such as the cluster and Consul.',
  usage: '[flags]',
  failure: 'the registries differ; with -watch, Ctrl-C gives 0',
  details:
    'Instances correspond by address and port. A line for each that is in one registry only, or differs in ' +
    'health, mode, tags, metadata, weight or zone, with how long it has. Secrets are read from the variables of ' +
    'the server’s own command line, such as $CONSUL_HTTP_TOKEN.',
  examples: [
    ['folkmoot compare -from=gossip -to=consul://127.0.0.1:8500', 'all services, once'],
    [
      'folkmoot compare -from=gossip -to=consul:// -service=api -watch -format=json',
      'one of them, a line of JSON for each change',
    ],
  ],
  options: [
    ...sideOptions(),
    new Option('--watch', 'go on, and show each change').default(false),
    new Option('--settle <duration>', 'how long a difference has to last to count').default(
      '2s',
      '2s',
    ),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const isJson = demandFormat(flags.format) === 'json';
    const settleMs = durationMs('settle', flags.settle);
    const names = demandSides(flags);
    try {
      await using sides = await openSides(context, names, flags.service);
      const { followDifferences } = await import('../../backends/mirror/follow-differences.ts');
      const report$ = followDifferences(sides, settleMs, Date.now).pipe(
        takeUntil(aborted(context.signal)),
      );
      const shown = { names, isJson, settleMs };
      return await (flags.watch ? follow : once)(context, report$, shown);
    } catch (error) {
      if (context.signal.aborted) return interrupted;
      return ownFailure(context, error);
    }
  },
};

interface Shown {
  readonly names: Both<string>;
  readonly isJson: boolean;
  readonly settleMs: number;
}

/** Where changes never end, younger differences are waited for this many times `-settle`. */
const settleTimesMax = 10;

async function once(
  { out, err }: CommandContext,
  report$: Observable<Report>,
  { names, isJson, settleMs }: Shown,
): Promise<number> {
  const latest = Date.now() + settleTimesMax * settleMs;
  const report = await firstValueFrom(
    report$.pipe(first(({ isSettled }) => isSettled || Date.now() >= latest)),
  );
  for (const text of outdatedTexts(report, names)) err(`${text}\n`);
  out(isJson ? json(recordOf(report, names)) : `${compareText(report, names, Date.now())}\n`);
  return report.differences.length === 0 ? 0 : 1;
}

/** Runs until Ctrl-C: draws in place on a terminal, and writes again after each change elsewhere. */
async function follow(
  { terminal, out, err, signal }: CommandContext,
  report$: Observable<Report>,
  { names, isJson }: Shown,
): Promise<number> {
  if (terminal === undefined || isJson) {
    const line = (report: Report): string => JSON.stringify(recordOf(report, names));
    const changed$ = report$.pipe(distinctUntilChanged((a, b) => line(a) === line(b)));
    await changed$.forEach((report) => {
      for (const text of outdatedTexts(report, names)) err(`${text}\n`);
      out(isJson ? `${line(report)}\n` : `${compareText(report, names, Date.now())}\n`);
    });
    return 0;
  }
  out(enterScreen);
  try {
    const tick$ = interval(1_000).pipe(startWith(0), takeUntil(aborted(signal)));
    await combineLatest([report$, tick$]).forEach(([report]) => {
      const texts = [compareText(report, names, Date.now()), ...outdatedTexts(report, names)];
      out(screen(texts.join('\n'), terminal));
    });
  } finally {
    out(leaveScreen);
  }
  return 0;
}

function aborted(signal: AbortSignal): Observable<unknown> {
  return signal.aborted ? of(undefined) : fromEvent(signal, 'abort');
}

function recordOf({ instances, differences, outdated }: Report, names: Both<string>): object {
  return { ...names, instances, differences, outdated };
}

function outdatedTexts({ outdated }: Report, names: Both<string>): readonly string[] {
  return (['from', 'to'] as const)
    .filter((side) => outdated[side] !== '')
    .map((side) => `${names[side]} may be out of date: ${printable(outdated[side])}`);
}
