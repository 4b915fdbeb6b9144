/** `folkmoot mirror`: keeps the services of one registry in another. */

import { randomBytes } from 'node:crypto';

import { Option } from 'commander';
import { fromEvent, of } from 'rxjs';

import type { MirrorState } from '../../backends/mirror/run-mirror.ts';
import { badFlag } from './flags.ts';
import { durationMs, ownFailure } from './own.ts';
import { printable } from './printable.ts';
import { demandSides, openSides, sideOptions } from './sides.ts';
import type { SideFlags } from './sides.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { interrupted } from './with-agent.ts';

/** Other mirrors need a third of the TTL to notice that one has died, and registries take a second at least. */
const ttlMsMin = 3_000;

interface MirrorFlags extends SideFlags {
  readonly ttl: string;
  readonly group?: string;
}

export const mirrorSubcommand: SubcommandSpec<MirrorFlags> = {
  name: 'mirror',
  summary: 'Keep the services of one registry in another, health included, until Ctrl-C.',
  usage: '[flags]',
  failure: 'a registry cannot be reached at first; Ctrl-C gives 0',
  details:
    'Copies carry the mark mirrored-from in their metadata and are never copied again, so two mirrors can run in ' +
    'opposite directions. If several mirrors do the same, one works and the others stand by.',
  examples: [
    [
      'folkmoot mirror -from=gossip -to=consul://127.0.0.1:8500',
      'the cluster’s services in Consul',
    ],
    ['folkmoot mirror -from=consul:// -to=gossip -service=api', 'one service, the other way round'],
  ],
  options: [
    ...sideOptions(),
    new Option('--ttl <duration>', 'how long the copies stay if the mirror is killed').default(
      '15s',
      '15s',
    ),
    new Option(
      '--group <name>',
      'mirrors of one group take turns; default: those from the same kind of registry with the same -service',
    ),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const { signal, out, err } = context;
    const ttlMs = durationMs('ttl', flags.ttl);
    if (ttlMs < ttlMsMin) throw badFlag('-ttl is too short: give 3s or more', flags.ttl);
    const names = demandSides(flags);
    const { service: services } = flags;
    const { group = groupOf(names.from, services) } = flags;
    let shown = '';
    const show = (state: MirrorState): void => {
      const text = stateText(state, name);
      if (text !== shown) out(`${text}\n`);
      shown = text;
    };
    const name = randomBytes(3).toString('hex');
    try {
      await using sides = await openSides(context, names, services);
      const { runMirror } = await import('../../backends/mirror/run-mirror.ts');
      await runMirror({
        sides,
        name,
        group,
        since: Date.now(),
        ttlMs,
        stop$: signal.aborted ? of(undefined) : fromEvent(signal, 'abort'),
        copied: show,
        warn: (text) => err(`${printable(text)}\n`),
      });
      return 0;
    } catch (error) {
      if (signal.aborted) return interrupted;
      return ownFailure(context, error);
    }
  },
};

function groupOf(from: string, services: readonly string[] = []): string {
  return [from.replace(/:.*/s, ''), ...services.toSorted()].join(' ');
}

function stateText({ working, copies }: MirrorState, name: string): string {
  if (working === name) return `Mirror ${name} works. Copies: ${copies}`;
  return working === undefined
    ? `Mirror ${name} is starting.`
    : `Mirror ${name} stands by: ${printable(working)} works.`;
}
