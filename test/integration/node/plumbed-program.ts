/** A process with a node in the catalogue, in the hands of a test. */

import { fileURLToPath } from 'node:url';

import type { NodeOptions } from 'folkmoot';

import type { CatalogueStart } from '../../../src/catalogue/settings.ts';
import type { RegistrarReply, RegistrarRequest } from '../../../src/checks/registrar-protocol.ts';
import { Child } from '../../support/child.ts';
import { waitFor } from '../../support/wait-for.ts';
import { quick } from './embedded.ts';

/** What the program was told, as it wrote it down. */
export interface ToldDelta {
  readonly owner: string;
  readonly epoch: number;
  readonly from: number;
  readonly to: number;
  readonly ids: readonly string[];
  readonly deleted: readonly string[];
}

export interface ProgramEvent {
  readonly event: 'restored' | 'blocking' | 'unblocked';
  /** How many deltas it had been told when it was blocked. */
  readonly told?: number;
}

type Message =
  ProgramEvent | { readonly id: number; readonly value?: unknown; readonly error?: string };

const killer = fileURLToPath(new URL('../../support/worker-killer.cjs', import.meta.url));
const program = fileURLToPath(new URL('registry-plumbing-program.mjs', import.meta.url));

export class PlumbedProgram extends Child {
  readonly events: ProgramEvent[] = [];
  readonly #answers = new Map<number, Extract<Message, { readonly id: number }>>();
  #orders = 0;

  constructor() {
    const args = ['--require', killer, program];
    super({ command: process.execPath, args, ipc: true });
    this.process.on('message', (message) => {
      const told = message as Message; // Of the test's own program.
      if ('event' in told) this.events.push(told);
      else this.#answers.set(told.id, told);
    });
  }

  start(name: string, join: string, start: CatalogueStart): Promise<unknown> {
    const limits = { leavePropagateDelayMs: 300 };
    const options: NodeOptions = {
      name,
      bind: '127.0.0.1:0',
      profile: quick,
      runtime: 'worker',
      logger: false,
      limits,
    };
    return this.#order('start', { options, join, start });
  }

  put(
    services: readonly { readonly id: string; readonly body: Uint8Array | null }[],
  ): Promise<unknown> {
    return this.#order('put', { services });
  }

  async registrar(request: RegistrarRequest): Promise<RegistrarReply> {
    return (await this.#order('registrar', { request })) as RegistrarReply;
  }

  async deltas(): Promise<readonly ToldDelta[]> {
    return (await this.#order('deltas')) as readonly ToldDelta[];
  }

  /** Blocks the main thread of the program; resolves when it is blocked. */
  async block(ms: number): Promise<void> {
    this.process.send({ id: 0, order: 'block', ms });
    await this.event('blocking');
  }

  /** Ends the thread of the engine, and waits until there is another. */
  async killThread(how: 'exit' | 'throw'): Promise<void> {
    await this.#order('kill', { how });
    await this.event('restored');
  }

  event(kind: ProgramEvent['event']): Promise<ProgramEvent> {
    return waitFor(() => this.events.find(({ event }) => event === kind), {
      describe: `the program says "${kind}", and not only:\n${this.text()}`,
      everyMs: 10,
    });
  }

  async #order(order: string, rest: object = {}): Promise<unknown> {
    this.#orders += 1;
    const id = this.#orders;
    this.process.send({ id, order, ...rest });
    const answer = await waitFor(() => this.#answers.get(id), {
      describe: `the program answers "${order}"; it wrote:\n${this.text()}`,
      everyMs: 10,
    });
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer.value;
  }
}
