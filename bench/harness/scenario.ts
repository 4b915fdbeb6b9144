/** What a benchmark is: something that is done to one kind of cluster, and the figures that come of it. */

import type { Peer } from '../../test/support/machine/peer-records.ts';
import type { Profile } from '../agents/agent.ts';
import type { Result } from './results.ts';

/**
 * What a run measures. Agents: Serf's (`go`), Folkmoot's (`folkmoot`), half of each (`mixed`), or programs that embed a
 * node. `released` is Folkmoot's last release. `bare` is a Node.js process without Folkmoot. `floor` is Folkmoot's agents, with only the work that the scenario
 * cannot do without.
 */
export type Kind = 'go' | 'released' | 'folkmoot' | 'mixed' | 'embedded' | 'floor' | 'bare';

export interface Figure {
  readonly unit: string;
  readonly better: 'lower' | 'higher';
  /** The largest value that is measured: a sample of this much means "at least". */
  readonly ceiling?: number;
}

/** What is varied within a scenario. */
export interface Case {
  /** As it stands in the table: `N = 30, lan`. */
  readonly label: string;
  readonly nodes: number;
  readonly profile: Profile;
  readonly perSecond?: number;
  readonly seconds?: number;
  /** Of the payload of a user event, or of the record of a service. */
  readonly bytes?: number;
  /** The number of services that change in turn, in the whole cluster. */
  readonly services?: number;
  /** The number of machines that fall silent. */
  readonly lost?: number;
  /** The share of the packets that the network drops. */
  readonly lossRate?: number;
}

/** What one run gave, by figure: one value, or one for each time that it was done. */
export type Samples = Readonly<Record<string, number | readonly number[]>>;

export interface RunContext {
  readonly peer: Peer;
  readonly kind: Kind;
  readonly case: Case;
  /** Small and short, to see that it works. */
  readonly isQuick: boolean;
}

/** The part of a scenario that BENCHMARKS.md shows. A filter that is left out selects everything. */
export interface Published {
  readonly cases?: RegExp;
  readonly kinds?: readonly Kind[];
  readonly figures?: RegExp;
  readonly repeats: number;
}

export interface Scenario {
  /** How it is called on the command line. */
  readonly name: string;
  readonly title: string;
  /** What is measured, and how. */
  readonly about: string;
  readonly published?: Published;
  readonly kinds: readonly Kind[];
  /** Whether the kinds run at the same time instead of in turn. Only for runs that leave the machine mostly idle. */
  readonly isConcurrent?: boolean;
  /** By name; those that no kind of one case has are left out. */
  readonly figures: Readonly<Record<string, Figure>>;
  readonly cases: readonly Case[];
  /** For `--quick`. */
  readonly quickCases: readonly Case[];
  /** Replaces the printed table that has a row for each case and figure. */
  readonly table?: (result: Result) => string;
  run(context: RunContext): Promise<Samples>;
}

/** A case that is a size and a profile. */
export function sized(nodes: number, profile: Profile): Case {
  return { label: `N = ${nodes}, ${profile}`, nodes, profile };
}
