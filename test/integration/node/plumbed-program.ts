/** A process with a node in the catalogue, in the hands of a test. */

import { fileURLToPath } from 'node:url';

import type { NodeOptions } from 'folkmoot';

import type { CatalogueStart } from '../../../src/catalogue/settings.ts';
import type { RegistrarReply, RegistrarRequest } from '../../../src/checks/registrar-protocol.ts';
import { OrderedChild } from '../../support/processes/ordered-child.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { quick } from '../../support/nodes/embedded.ts';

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

const killer = fileURLToPath(new URL('../../support/faults/worker-killer.cjs', import.meta.url));
const program = fileURLToPath(new URL('registry-plumbing-program.mjs', import.meta.url));

export class PlumbedProgram extends OrderedChild {
  readonly events: ProgramEvent[] = [];

  constructor() {
    const args = ['--require', killer, program];
    super({ args });
    this.process.on('message', (message: ProgramEvent | { readonly id: number }) => {
      if ('event' in message) this.events.push(message);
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
    return this.order('start', { options, join, start });
  }

  put(
    services: readonly { readonly id: string; readonly body: Uint8Array | null }[],
  ): Promise<unknown> {
    return this.order('put', { services });
  }

  registrar(request: RegistrarRequest): Promise<RegistrarReply> {
    return this.order('registrar', { request });
  }

  deltas(): Promise<readonly ToldDelta[]> {
    return this.order('deltas');
  }

  /** Blocks the main thread of the program; resolves when it is blocked. */
  async block(ms: number): Promise<void> {
    void this.order('block', { ms });
    await this.event('blocking');
  }

  /** Ends the thread of the engine, and waits until there is another. */
  async killThread(how: 'exit' | 'throw'): Promise<void> {
    await this.order('kill', { how });
    await this.event('restored');
  }

  event(kind: ProgramEvent['event']): Promise<ProgramEvent> {
    return waitFor(() => this.events.find(({ event }) => event === kind), {
      describe: `the program says "${kind}", and not only:\n${this.text()}`,
      everyMs: 10,
    });
  }
}
