/** The lives of members, as everything that is ever said about them, and how they end. */

import * as fc from 'fast-check';
import type { PacketMessage } from '../../../src/model/messages/message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { alive } from '../../support/engine/messages.ts';

/** What a member goes through. One that is gone comes back instead, unless it is declared left. */
const happenings = ['changes tags', 'is suspected', 'fails', 'is declared left', 'leaves'] as const;
type Happening = (typeof happenings)[number];

interface Said {
  readonly text: string;
  readonly message: PacketMessage;
}

/** What is true of a member in the end. */
export interface End {
  readonly status: 'alive' | 'left' | 'failed';
  readonly incarnation: number;
  readonly statusTime: number;
  /** `undefined` of who is gone: a death that overtakes a change of tags hides it. */
  readonly role: string | undefined;
}

export interface Lives {
  readonly said: readonly Said[];
  readonly ends: ReadonlyMap<string, End>;
}

const names = ['x', 'y'];

/** Lives in one cluster, so that each intent has a Lamport time of its own. */
export const lives: fc.Arbitrary<Lives> = fc
  .array(fc.tuple(fc.constantFrom(...names), fc.constantFrom(...happenings)), { maxLength: 12 })
  .map((steps) => {
    const cluster = new Cluster();
    for (const [name, happening] of steps) cluster.happen(name, happening);
    cluster.end();
    return cluster;
  });

class Cluster implements Lives {
  readonly said: Said[] = [];
  readonly ends = new Map<string, End>();
  readonly #livesOf = new Map<string, number>();
  /** Who was ever said to leave. */
  readonly #everLeft = new Set<string>();
  #time = 0;

  constructor() {
    for (const name of names) this.#comeUp(name);
  }

  happen(name: string, happening: Happening): void {
    const { status } = this.#now(name);
    if (happening === 'is declared left') return this.#declareLeft(name);
    if (status !== 'alive') return this.#comeUp(name);
    switch (happening) {
      case 'changes tags':
        return this.#claim(name);
      case 'is suspected':
        this.#accuse('suspect', name, 'w');
        return this.#claim(name);
      case 'fails':
        this.#accuse('suspect', name, 'w');
        this.#accuse('dead', name, 'w');
        return this.#become(name, { status: 'failed', role: undefined });
      case 'leaves':
        this.#intend('leave-intent', name);
        this.#accuse('dead', name, name);
        return this.#become(name, { status: 'left', role: undefined });
      default:
        return happening satisfies never;
    }
  }

  /**
   * In Serf it depends on the order whether a member counts as left or as failed, if an intent overtakes the
   * end of an earlier life, or an answer to one comes after a death. Such members come back once more.
   */
  end(): void {
    for (const name of names) {
      const { status } = this.#now(name);
      const isFirstLife = this.#livesOf.get(name) === 1;
      const isClear = isFirstLife && (status === 'left' || !this.#everLeft.has(name));
      if (status !== 'alive' && !isClear) this.#comeUp(name);
    }
  }

  #now(name: string): End {
    return (
      this.ends.get(name) ?? { status: 'failed', incarnation: 0, statusTime: 0, role: undefined }
    );
  }

  #become(name: string, change: Partial<End>): void {
    this.ends.set(name, { ...this.#now(name), ...change });
  }

  #comeUp(name: string): void {
    this.#livesOf.set(name, (this.#livesOf.get(name) ?? 0) + 1);
    this.#claim(name);
    this.#intend('join-intent', name);
    this.#become(name, { status: 'alive' });
  }

  #declareLeft(name: string): void {
    const { status } = this.#now(name);
    this.#intend('leave-intent', name);
    // Who is there says so.
    if (status === 'alive') this.#intend('join-intent', name);
    else this.#become(name, { status: 'left' });
  }

  #claim(name: string): void {
    const incarnation = this.#now(name).incarnation + 1;
    const role = `r${incarnation}`;
    this.#become(name, { incarnation, role });
    const meta = codec.encodeTags(new Map([['role', role]]));
    this.#say(`alive ${name} #${incarnation}`, alive(name, incarnation, { meta }));
  }

  #accuse(kind: 'suspect' | 'dead', node: string, from: string): void {
    const { incarnation } = this.#now(node);
    this.#say(`${kind} ${node} #${incarnation} by ${from}`, { kind, node, incarnation, from });
  }

  #intend(kind: 'join-intent' | 'leave-intent', node: string): void {
    this.#time += 1;
    const time = this.#time;
    if (kind === 'leave-intent') this.#everLeft.add(node);
    this.#become(node, { statusTime: time });
    const intent =
      kind === 'join-intent' ? { kind, node, time } : { kind, node, time, prune: false };
    this.#say(`${kind} ${node} @${time}`, { kind: 'user', payload: codec.encodeSerf(intent) });
  }

  #say(text: string, message: PacketMessage): void {
    this.said.push({ text, message });
  }
}
