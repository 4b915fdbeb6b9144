/**
 * Dials seeds, a few at a time. While none answers, their number grows, so that a live seed is soon reached among
 * silent ones. After an answer it pauses, because most of the other seeds have just become members.
 */

import { joinConcurrencyMax } from '../../core/join-pace.ts';
import { formatAddress } from '../../model/address.ts';
import type { ResolvedTarget } from '../address-resolver.ts';

/** `joined`: a member has answered. `failed`: it has not, and the next seed may be tried at once. */
export type DialOutcome = 'joined' | 'failed';

export interface Candidate extends ResolvedTarget {
  /** Whether it was never dialled before. */
  readonly isNew: boolean;
  /** Called at its turn: whether it is still worth dialling. */
  isWanted(): boolean;
  /** Never rejects. */
  dial(): Promise<DialOutcome>;
}

export interface DiallerSetting {
  /** How long silent seeds are waited for before more are dialled. */
  readonly waveMs: number;
  /** Called when a dial has ended, or candidates were dropped. */
  readonly changed: () => void;
}

const firstWave = 2;

/** The waves are few and far apart, so that a seed that is only busy has time to answer. */
const growth = 4;

export class SeedDialler {
  readonly #setting: DiallerSetting;
  readonly #waiting = new Map<string, Candidate>();
  readonly #running = new Map<string, Candidate>();
  #wave = firstWave;
  #timer: NodeJS.Timeout | undefined;

  constructor(setting: DiallerSetting) {
    this.#setting = setting;
  }

  /** Whether a seed waits for its first dial. */
  get hasNewWaiting(): boolean {
    return hasNew(this.#waiting);
  }

  /** Whether the first dial of a seed is under way. */
  get hasNewRunning(): boolean {
    return hasNew(this.#running);
  }

  offer(candidates: readonly Candidate[]): void {
    for (const candidate of candidates) {
      const address = formatAddress(candidate.target);
      if (this.#running.has(address) || this.#waiting.has(address)) continue;
      this.#waiting.set(address, candidate);
    }
    if (this.#timer === undefined) this.#nextWave();
  }

  close(): void {
    this.#waiting.clear();
    clearTimeout(this.#timer);
  }

  #nextWave(): void {
    this.#timer = undefined;
    this.#dial(this.#wave);
    if (this.#waiting.size === 0) this.#wave = firstWave;
    else this.#pause(Math.min(growth * this.#wave, joinConcurrencyMax));
  }

  #pause(wave: number): void {
    this.#wave = wave;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#nextWave();
      this.#setting.changed();
    }, this.#setting.waveMs).unref();
  }

  /** Dials up to `count` of the waiting candidates, and drops those before them that are no longer wanted. */
  #dial(count: number): void {
    const end = Math.min(this.#running.size + count, joinConcurrencyMax);
    for (const [address, candidate] of this.#waiting) {
      if (this.#running.size >= end) return;
      this.#waiting.delete(address);
      if (!candidate.isWanted()) continue;
      this.#running.set(address, candidate);
      void candidate.dial().then((outcome) => this.#ended(address, outcome));
    }
  }

  #ended(address: string, outcome: DialOutcome): void {
    this.#running.delete(address);
    if (outcome === 'failed') this.#dial(1);
    else {
      for (const [other, candidate] of this.#waiting) {
        if (!candidate.isWanted()) this.#waiting.delete(other);
      }
      if (this.#waiting.size > 0) this.#pause(firstWave);
    }
    this.#setting.changed();
  }
}

function hasNew(candidates: ReadonlyMap<string, Candidate>): boolean {
  for (const { isNew } of candidates.values()) if (isNew) return true;
  return false;
}
