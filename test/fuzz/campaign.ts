/** Runs one target on many inputs: what reaches something new is kept and changed further. */

import { Coverage } from './coverage.ts';
import type { FuzzTarget } from './fuzz-target.ts';
import { HeapSlope } from './heap.ts';
import { drawOf, mutate } from './mutations.ts';
import type { Draw } from './mutations.ts';

/** An input that takes longer, six times in a row, is a finding. */
export const inputMsMax = 50;

/** Inputs that are kept; there are rarely half as many. */
const capacity = 20_000;

/** Findings after which a campaign ends. */
const findingsMax = 20;

const heapSamples = 24;

export interface Finding {
  readonly input: Uint8Array;
  readonly what: string;
}

export interface CampaignOptions {
  readonly target: FuzzTarget;
  readonly corpus: readonly Uint8Array[];
  readonly runs: number;
  readonly seed: number;
  /** Called before each input. */
  begin(this: void, input: Uint8Array): void;
}

export interface CampaignReport {
  readonly runs: number;
  readonly seconds: number;
  /** Of processor time, which other programs do not change. */
  readonly cpuSeconds: number;
  /** Places in the code that the first inputs reached, and all together. */
  readonly placesBefore: number;
  readonly places: number;
  readonly kept: readonly Uint8Array[];
  readonly slowestMs: number;
  readonly slowestBytes: number;
  readonly heapBytes: number;
  readonly heapBytesPerMillionInputs: number;
  readonly findings: readonly Finding[];
}

export class Campaign {
  readonly #options: CampaignOptions;
  readonly #coverage = new Coverage();
  readonly #heap = new HeapSlope();
  readonly #draw: Draw;
  readonly #kept: Uint8Array[] = [];
  readonly #findings = new Map<string, Finding>();
  #slowestMs = 0;
  #slowestBytes = 0;

  constructor(options: CampaignOptions) {
    this.#options = options;
    this.#draw = drawOf(options.seed);
  }

  async run(): Promise<CampaignReport> {
    const { corpus, target, runs } = this.#options;
    for (const input of [...corpus, ...target.seeds()]) {
      if (input.length > 0) await this.#take(input.subarray(0, target.bytesMax));
    }
    if (this.#kept.length === 0) this.#kept.push(Uint8Array.of(0));
    const placesBefore = this.#coverage.places;
    const sampleEvery = Math.max(1, Math.floor(runs / heapSamples));
    const startedAt = performance.now();
    const cpuBefore = process.cpuUsage();
    let done = 0;
    while (done < runs && this.#findings.size < findingsMax) {
      if (done % sampleEvery === 0) this.#heap.sample(done);
      await this.#take(this.#next());
      done += 1;
    }
    this.#heap.sample(done);
    const { user, system } = process.cpuUsage(cpuBefore);
    return {
      runs: done,
      cpuSeconds: (user + system) / 1e6,
      seconds: (performance.now() - startedAt) / 1000,
      placesBefore,
      places: this.#coverage.places,
      kept: this.#kept,
      slowestMs: this.#slowestMs,
      slowestBytes: this.#slowestBytes,
      heapBytes: this.#heap.lastBytes,
      heapBytesPerMillionInputs: this.#heap.bytesPerMillionInputs,
      findings: [...this.#findings.values()],
    };
  }

  #next(): Uint8Array {
    const { dictionary, bytesMax } = this.#options.target;
    const draw = this.#draw;
    const any = (): Uint8Array => this.#kept[draw(this.#kept.length)] as Uint8Array;
    // What was found last is tried more often: it is the edge of what is known.
    const late = this.#kept.length - 1 - draw(Math.min(this.#kept.length, 64));
    const one = draw(3) === 0 ? (this.#kept[late] as Uint8Array) : any();
    const two = any();
    // Short ones are read sooner, and a change in them means more.
    const parent = two.length < one.length && draw(4) > 0 ? two : one;
    return mutate(parent, { draw, dictionary, bytesMax, other: any });
  }

  async #take(input: Uint8Array): Promise<void> {
    this.#coverage.begin();
    const tookMs = await this.#timed(input);
    if (this.#coverage.take() > 0 && this.#kept.length < capacity) this.#kept.push(input.slice());
    if (tookMs > this.#slowestMs) await this.#judgeSlow(input, tookMs);
  }

  async #timed(input: Uint8Array): Promise<number> {
    this.#options.begin(input);
    const startedAt = performance.now();
    try {
      const pending = this.#options.target.run(input);
      if (pending !== undefined) await pending;
    } catch (error) {
      this.#found(input, error instanceof Error ? (error.stack ?? error.message) : String(error));
    }
    return performance.now() - startedAt;
  }

  /** Whether it was the input, and not a collection of garbage or another process. */
  async #judgeSlow(input: Uint8Array, firstMs: number): Promise<void> {
    let leastMs = firstMs;
    for (let tries = 0; tries < 5; tries += 1) {
      const before = process.cpuUsage();
      await this.#timed(input);
      const { user, system } = process.cpuUsage(before);
      leastMs = Math.min(leastMs, (user + system) / 1000);
    }
    if (leastMs > this.#slowestMs) {
      this.#slowestMs = leastMs;
      this.#slowestBytes = input.length;
    }
    if (leastMs > inputMsMax) this.#found(input, `took ${Math.round(leastMs)} ms\n    at slow`);
  }

  /** Findings of the same message at the same place are one; the shortest input stands for it. */
  #found(input: Uint8Array, what: string): void {
    const lines = what.split('\n');
    const at = lines.find((line) => line.startsWith('    at ')) ?? '';
    const key = at.includes('at slow') ? 'slow' : `${lines[0]?.replaceAll(/\d+/g, '0')}${at}`;
    const known = this.#findings.get(key);
    if (known !== undefined && known.input.length <= input.length) return;
    this.#findings.set(key, { input: input.slice(), what });
  }
}

/** As few of the inputs as reach all that they reach together: the shortest first. */
export async function minimised(
  target: FuzzTarget,
  inputs: readonly Uint8Array[],
): Promise<Uint8Array[]> {
  const coverage = new Coverage();
  const needed: Uint8Array[] = [];
  for (const input of [...inputs].sort((a, b) => a.length - b.length)) {
    coverage.begin();
    try {
      const pending = target.run(input);
      if (pending !== undefined) await pending;
    } catch {
      // A finding, which is told elsewhere.
    }
    if (coverage.take() > 0) needed.push(input);
  }
  return needed;
}
