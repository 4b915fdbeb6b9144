/** Lets agents run before everything else of the machine, so that its other work is no part of an experiment. */

import { readdirSync } from 'node:fs';
import { setPriority } from 'node:os';
import type { Child } from '../../test/support/processes/child.ts';

/** The highest that there is. */
const firstOfAll = -20;

/** To be called when they have started: from then on they hardly use the processor. Only root may. */
export function runFirst(agents: readonly { readonly child: Child }[], nice = firstOfAll): void {
  for (const { child } of agents) {
    const { pid } = child.process;
    if (pid === undefined || process.getuid?.() !== 0) continue;
    // Linux has a priority for each thread; new ones inherit it.
    for (const thread of readdirSync(`/proc/${pid}/task`)) setPriority(Number(thread), nice);
  }
}
