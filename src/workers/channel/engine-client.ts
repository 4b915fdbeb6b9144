/**
 * Represents one main thread inside the engine's thread. An `EngineClient` handles that main thread's requests, and
 * queues the engine's outputs for delivery. It also runs the health checks of that main thread's services.
 */

import { inNextTurn } from '../../system/tasks/next-turn.ts';
import type { Command } from '../../core/input.ts';
import type { CommandResult, Note } from '../../core/output.ts';
import type { OwnerDelta } from '../../model/messages/catalogue-message.ts';
import type { Fact } from '../../model/members/fact.ts';
import { processNow } from '../../system/time/process-now.ts';
import type { DriverListener, SessionDriver } from '../driver.ts';
import { Outbox } from './outbox.ts';
import type { Batch, EngineMessage, ToEngine, ToHost } from './port-protocol.ts';
import type { Receipts } from './receipts.ts';
import { RegistrarHost } from '../registrar-host.ts';
import type { CreateRegistrar } from '../registrar-host.ts';

/** Any message from a main thread, except `port-free` and `close`. */
export type ClientRequest = Exclude<ToEngine, { readonly kind: 'port-free' | 'close' }>;

/**
 * The receivers of an engine's outputs: the main thread of this process, or the main threads of all processes that
 * share the node.
 */
export interface EngineConsumer extends Omit<DriverListener, 'crashed'> {
  /** The queue of engine outputs for the main thread of this process. */
  readonly outbox: Outbox;
  /** Called once the engine has started. The promise rejects with a `FolkmootError` on failure. */
  started(message: Extract<ToHost, { readonly kind: 'started' }>): Promise<void>;
  keysChanged(keys: readonly Uint8Array[]): void;
  /** Handles a request from the main thread of this process. */
  receive(request: ClientRequest): void;
  /** Releases all resources. Never rejects. */
  close(): Promise<void>;
}

export interface EngineClientOptions {
  readonly driver: Pick<
    SessionDriver,
    'verdict' | 'checkpoint' | 'memberCount' | 'catalogue' | 'clocks' | 'coordinates' | 'stats'
  >;
  /** Passes a command to the engine. The result is later passed to {@link EngineClient.answered}. */
  readonly command: (id: number, command: Command) => void;
  readonly recording: () => Uint8Array | undefined;
  readonly post: (message: ToHost) => void;
  readonly receipts: Receipts;
  /** The service catalogue that the main thread already received before the engine restarted. */
  readonly catalogueSent: readonly OwnerDelta[] | undefined;
  readonly createRegistrar: CreateRegistrar | undefined;
  /** Whether the receiving process might take over the engine of a shared node. */
  readonly isSuccessor?: boolean;
}

export class EngineClient implements EngineConsumer {
  readonly outbox: Outbox;
  readonly #options: EngineClientOptions;
  readonly #registrar: RegistrarHost;
  #isClosed = false;

  constructor(options: EngineClientOptions) {
    const { driver, command, post, receipts, catalogueSent, createRegistrar } = options;
    this.#options = options;
    this.outbox = new Outbox({
      post,
      receipts,
      checkpoint: () => driver.checkpoint(),
      memberCount: () => driver.memberCount,
      clocks: () => driver.clocks(),
      catalogue: () => driver.catalogue,
      catalogueSent,
      isSuccessor: options.isSuccessor,
      schedule: (flush) => inNextTurn(() => this.#isClosed || flush()),
    });
    this.#registrar = new RegistrarHost({
      command,
      outbox: this.outbox.registry,
      note: (note) => this.outbox.note(note),
      now: processNow,
      create: createRegistrar,
    });
  }

  async started(message: Extract<ToHost, { readonly kind: 'started' }>): Promise<void> {
    this.#options.post(message);
  }

  keysChanged(keys: readonly Uint8Array[]): void {
    this.#options.post({ kind: 'keys', keys });
  }

  receive(request: ClientRequest): void {
    const { driver, command, post, recording } = this.#options;
    switch (request.kind) {
      case 'command':
        return command(request.id, request.command);
      case 'verdict':
        return driver.verdict(request.consult, request.verdict);
      case 'stats':
        return post({ kind: 'stats', id: request.id, stats: driver.stats() });
      case 'coordinates': {
        const { id, names } = request;
        return post({ kind: 'coordinates', id, coordinates: driver.coordinates(names) });
      }
      case 'recording':
        return post({ kind: 'recording', id: request.id, bytes: recording() });
      case 'registrar':
        return this.#registrar.request(request.id, request.request);
      case 'check-ran':
        return this.#registrar.ran(request.result);
      case 'taken':
        return this.outbox.flush();
      default:
        return request satisfies never;
    }
  }

  fact(fact: Fact): void {
    this.outbox.fact(fact);
  }

  message(message: EngineMessage): void {
    this.outbox.message(message);
  }

  answered(id: number, result: CommandResult): void {
    if (!this.#registrar.answered(id, result)) this.outbox.answered(id, result);
  }

  note(note: Note): void {
    this.outbox.note(note);
  }

  nameLost(vote: NonNullable<Batch['nameLost']>): void {
    this.outbox.nameLost(vote);
  }

  catalogueChanged(owner: string): void {
    this.outbox.registry.catalogueChanged(owner);
  }

  outputsOf(id: string): Uint8Array | null {
    return this.#registrar.outputs(id);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#registrar.close();
  }
}
