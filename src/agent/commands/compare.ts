/** `folkmoot compare`: shows the differences between two registries. */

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
import { withoutLogin } from '../../system/secrets/secrets.ts';
import type { CommandContext } from './command-context.ts';
import { compareText } from './compare-view.ts';
import {
  booleanOption,
  requireFormat,
  durationMs,
  formatOption,
  optionWithDefault,
} from './flags.ts';
import { json, ownFailure } from './own.ts';
import { printable } from './printable.ts';
import { enterScreen, leaveScreen, screen } from './screen.ts';
import { requireRegistryPair, openRegistryPair, registryPairOptions } from './registry-pair.ts';
import type { RegistryPairFlags } from './registry-pair.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { interrupted } from './with-agent.ts';

interface CompareFlags extends RegistryPairFlags {
  readonly watch: boolean;
  readonly settle: string;
  readonly format: string;
}

export const compareSubcommand: SubcommandSpec<CompareFlags> = {
  name: 'compare',
  summary: 'Compare the services of two registries, such as the cluster and Consul.',
  usage: '[flags]',
  failure: 'the registries differ (without -watch)',
  details:
    'Instances are matched by address and port. Each line shows an instance that only one registry has, or whose ' +
    'health, mode, tags, metadata, weight or zone differ. Secrets are read from the usual environment variables ' +
    'of each server, such as $CONSUL_HTTP_TOKEN.',
  examples: [
    ['folkmoot compare -from=gossip -to=consul://127.0.0.1:8500', 'compare all services once'],
    [
      'folkmoot compare -from=gossip -to=consul:// -service=api -watch -format=json',
      'follow one service, with a line of JSON for each change',
    ],
  ],
  options: [
    ...registryPairOptions(),
    booleanOption('--watch', 'keep running, and show each change'),
    optionWithDefault('--settle <duration>', 'ignore differences that last less than this', '2s'),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const isJson = requireFormat(flags.format) === 'json';
    const settleMs = durationMs('settle', flags.settle);
    const urls = requireRegistryPair(flags);
    const names = { from: withoutLogin(urls.from), to: withoutLogin(urls.to) };
    try {
      await using registries = await openRegistryPair(context, urls, flags.service);
      const { followDifferences } = await import('../../backends/mirror/follow-differences.ts');
      const report$ = followDifferences(registries, settleMs, Date.now).pipe(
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

/** Maximum time to wait for the registries to stop changing, as a multiple of the `-settle` duration. */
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

/** Shows the differences after each change, until Ctrl-C. On a terminal, they are redrawn in place. */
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
