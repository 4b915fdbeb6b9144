/** Plays programs on one build, in a thread of its own. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { Piscina } from 'piscina';

import type { Player } from './compare.ts';
import { measuresOf } from './measures.ts';
import type { Measure, Outcome } from './measures.ts';
import type { Program } from './programs.ts';

/** A simulated cluster with open HTTP connections stays in memory until its thread ends. */
const playsPerThread = 100;

export class Build implements Player {
  readonly version: string;
  readonly #root: string;
  readonly #played = new Map<string, Promise<Measure[]>>();
  #thread: Piscina<Program, Outcome> | undefined;

  constructor(root: string) {
    this.version = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version;
    this.#root = root;
  }

  get plays(): number {
    return this.#played.size;
  }

  /** Wait for the result before you play another program. */
  play(program: Program): Promise<Measure[]> {
    const key = JSON.stringify(program);
    const measures = this.#played.get(key) ?? this.#run(program);
    this.#played.set(key, measures);
    return measures;
  }

  async close(): Promise<void> {
    await this.#thread?.destroy();
    this.#thread = undefined;
  }

  async #run(program: Program): Promise<Measure[]> {
    if (this.plays % playsPerThread === 0) await this.close();
    this.#thread ??= new Piscina({
      filename: new URL('play.mjs', import.meta.url).href,
      workerData: this.#root,
      minThreads: 1,
      maxThreads: 1,
      resourceLimits: { maxYoungGenerationSizeMb: 192 },
    });
    return measuresOf(program, await this.#thread.run(program));
  }
}
