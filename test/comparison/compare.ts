/** Plays one program on two builds, and finds where the later one is clearly worse. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { Piscina } from 'piscina';

import { measuresOf, tolerances } from './measures.ts';
import type { Measure, Outcome } from './measures.ts';
import type { Program } from './programs.ts';
import { trades } from './trades.ts';

/** Two builds draw different random numbers. So a difference counts only if it shows with this many seeds. */
const seeds = 3;

export interface Regression extends Measure {
  readonly earlier: number;
  /** The version of the earlier build. */
  readonly beside: string;
  readonly program: Program;
}

export class Build {
  readonly version: string;
  readonly #thread: Piscina<Program, Outcome>;
  readonly #played = new Map<string, Measure[]>();

  constructor(root: string) {
    this.version = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version;
    const filename = new URL('play.mjs', import.meta.url).href;
    this.#thread = new Piscina({
      filename,
      workerData: root,
      minThreads: 1,
      maxThreads: 1,
      resourceLimits: { maxYoungGenerationSizeMb: 192 },
    });
  }

  async play(program: Program): Promise<Measure[]> {
    const key = JSON.stringify(program);
    const measures = this.#played.get(key) ?? measuresOf(program, await this.#thread.run(program));
    this.#played.set(key, measures);
    return measures;
  }

  close(): Promise<void> {
    return this.#thread.destroy();
  }
}

export async function regressions(
  program: Program,
  earlier: Build,
  later: Build,
): Promise<Regression[]> {
  let found = await worseWith(program, earlier, later);
  for (let more = 1; more < seeds && found.length > 0; more++) {
    const again = await worseWith({ ...program, seed: program.seed + more }, earlier, later);
    found = found.filter((one) => again.some((other) => subjectOf(one) === subjectOf(other)));
  }
  return found;
}

/** Compares the builds with the program's own seed alone. */
export async function worseWith(
  program: Program,
  earlier: Build,
  later: Build,
): Promise<Regression[]> {
  const [before, after] = await Promise.all([earlier.play(program), later.play(program)]);
  return after
    .map((one, at) => ({
      ...one,
      earlier: before[at]?.value ?? 0,
      beside: earlier.version,
      program,
    }))
    .filter((one) => {
      const { times, plus } = tolerances[one.name];
      // Written so that a value that is no number counts as worse.
      const isAlike = one.value <= one.earlier * times + plus;
      return !isAlike && !trades.some(({ covers }) => covers(one));
    });
}

function subjectOf({ name, caller }: Measure): string {
  return caller === undefined ? name : `${name} (${Object.values(caller).join(', ')})`;
}

export function describeRegression(one: Regression): string {
  return `${subjectOf(one)}: ${Math.round(one.value)}, and ${Math.round(one.earlier)} in ${one.beside}`;
}
