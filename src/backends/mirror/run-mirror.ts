/** Keeps the services of one side in the other, unless another mirror of the same group already does. */

import {
  combineLatest,
  filter,
  firstValueFrom,
  interval,
  startWith,
  takeUntil,
  tap,
  timer,
} from 'rxjs';
import type { Observable } from 'rxjs';

import { candidateInput, chosenMirror } from './candidates.ts';
import type { MirrorCandidate } from './candidates.ts';
import { Copier } from './copier.ts';
import { orphanedCopies, replacedCopies, wantedCopies } from './copies.ts';
import type { Both } from './follow-differences.ts';
import type { Side } from './side.ts';

export interface MirrorState {
  /** The mirror that works; `undefined`: none is chosen yet. */
  readonly working: string | undefined;
  /** How many copies this one keeps. */
  readonly copies: number;
}

export interface MirrorOptions extends MirrorCandidate {
  readonly sides: Both<Side>;
  /** How long copies stay when their mirror dies. */
  readonly ttlMs: number;
  readonly stop$: Observable<unknown>;
  /** Called when all that is known has been copied. */
  copied(this: void, state: MirrorState): void;
  warn(this: void, text: string): void;
}

/**
 * A dead mirror has to be noticed before its copies vanish, so that the next one can replace them in time: it is a
 * candidate for this part of their TTL.
 */
const candidateShare = 1 / 3;
/** How often in a TTL what failed is tried again. */
const triesPerTtl = 3;

/** Runs until `stop$` emits; then the copies are removed, or left to the next mirror. */
export async function runMirror(options: MirrorOptions): Promise<void> {
  const { sides, ttlMs, name, group, stop$, copied, warn } = options;
  const { from, to } = sides;
  const candidateTtlMs = Math.round(ttlMs * candidateShare);
  await using offers = await to.offers(name, ttlMs);
  const copier = new Copier({ offers, warn, now: Date.now });
  {
    await using candidates = await to.offers(`${name}-candidate`, candidateTtlMs);
    await candidates.register(candidateInput(options));
    const again$ = interval(ttlMs / triesPerTtl).pipe(startWith(0));
    const state$ = combineLatest([from.snapshot$, to.snapshot$, again$]);
    await state$.pipe(takeUntil(stop$)).forEach(([source, target]) => {
      const working = chosenMirror(target.instances, group);
      const kept =
        working === name
          ? copier.keep(
              wantedCopies(source.instances, target.instances, name),
              orphanedCopies(target.instances),
            )
          : copier.drop(replacedCopies(target.instances, name));
      void kept.then(() => copied({ working, copies: copier.size })); // Never rejects.
    });
  }
  await handOver(to, copier, options);
}

/** If there is another mirror, waits until it has copied everything too, so that no service is missing meanwhile. */
async function handOver(to: Side, copier: Copier, { name, group, ttlMs }: MirrorOptions) {
  const left$ = to.snapshot$.pipe(
    filter(({ instances }) => chosenMirror(instances, group) !== name),
    tap(({ instances }) => void copier.drop(replacedCopies(instances, name))), // Never rejects.
    filter(({ instances }) => {
      const next = chosenMirror(instances, group);
      return next === undefined || copier.size === 0;
    }),
    takeUntil(timer(ttlMs)),
  );
  await firstValueFrom(left$, { defaultValue: undefined });
}
