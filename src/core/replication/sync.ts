/**
 * Connects the catalogue to the engine. Catalogue messages are dropped as `unknown-type` until the catalogue is open.
 * See docs/internals/REGISTRY-PROTOCOL.md for the protocol, and adr/0008 for the reasons.
 */

import type { CatalogueStart } from '../../catalogue/settings.ts';
import type { CatalogueStats, CatalogueView } from '../../catalogue/view.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { CatalogueMessage } from '../../model/messages/catalogue-message.ts';
import type { ErrorRecord } from '../../model/error.ts';
import type { StreamMessage } from '../../model/messages/message.ts';
import { CatalogueOutputs } from './outputs.ts';
import type { CatalogueScope } from '../scopes.ts';
import type { ExchangePurpose } from '../joining/exchanges.ts';
import type { Command, ExchangeFailure } from '../input.ts';
import { OpenCatalogue } from './open.ts';
import type { Timer } from '../timer.ts';

/** The engine commands that the service catalogue handles. */
export type CatalogueCommand = Extract<
  Command,
  { kind: 'open-catalogue' | 'put-services' | 'fetch-outputs' | 'sync-catalogue' }
>;

/** The catalogue requests that arrive over TCP. */
export type CatalogueRequest = Extract<
  CatalogueMessage,
  { kind: 'catalogue-pull' | 'check-outputs-request' }
>;

/** The TCP requests that the catalogue sends. */
export type CatalogueExchange = Extract<
  ExchangePurpose,
  { kind: 'catalogue-pull' | 'fetch-outputs' }
>;

export class CatalogueSync {
  readonly #ctx: CatalogueScope;
  readonly #outputs: CatalogueOutputs;
  #open: OpenCatalogue | undefined;

  constructor(ctx: CatalogueScope) {
    this.#ctx = ctx;
    this.#outputs = new CatalogueOutputs(ctx);
  }

  /** A read-only view of the service catalogue. `undefined` until the catalogue is open. */
  get view(): CatalogueView | undefined {
    return this.#open;
  }

  stats(): { readonly catalogue?: CatalogueStats } {
    return this.#open === undefined ? {} : { catalogue: this.#open.stats() };
  }

  /** Opens the catalogue when the engine starts, if the option `catalogue` is set. */
  start(): void {
    const { catalogue } = this.#ctx.options;
    const error = catalogue === undefined ? undefined : this.#begin(catalogue);
    if (error !== undefined) this.#ctx.note('error', error.message, { ...error.details });
  }

  run(command: number, request: CatalogueCommand): void {
    if (request.kind === 'open-catalogue') return this.#run(command, request.start);
    if (this.#open === undefined) return this.#refuse(command, notOpen(request.kind));
    if (request.kind === 'fetch-outputs') return this.#outputs.fetch(command, request);
    if (request.kind === 'sync-catalogue') return this.#open.catchUp.wait(command);
    return this.#open.owner.put(command, request);
  }

  /** Handles a catalogue message, except for requests that need a reply over TCP. */
  receive(message: CatalogueMessage, from: Address): void {
    if (this.#open === undefined) this.#ctx.drop('unknown-type');
    else this.#open.receive(message, from);
  }

  /** Handles a request that arrived over TCP. The reply might be sent in a later engine step. */
  request(stream: number, message: CatalogueRequest): void {
    if (this.#open === undefined) {
      this.#ctx.drop('unknown-type');
      this.#ctx.outputs.push({ kind: 'stream-reply', stream, message: null });
    } else if (message.kind === 'catalogue-pull') this.#open.answer(stream, message);
    else this.#outputs.asked(stream, message.id);
  }

  /** Answers another node's request for the health check outputs of a local service. `body` contains the outputs. */
  checkOutputs(stream: number, body: Uint8Array | null): void {
    this.#outputs.answered(stream, body);
  }

  replied(exchange: CatalogueExchange, message: StreamMessage): void {
    if (exchange.kind === 'catalogue-pull') this.#open?.pulled(exchange.name, message);
    else this.#outputs.replied(exchange.command, exchange.owner, message);
  }

  failed(exchange: CatalogueExchange, failure: ExchangeFailure): void {
    if (exchange.kind === 'catalogue-pull') this.#open?.notPulled(exchange.name);
    else this.#outputs.failed(exchange.command, exchange.owner, failure);
  }

  fire(timer: Extract<Timer, { kind: 'catalogue' }>): void {
    this.#open?.fire(timer);
  }

  /** Called after each engine step. */
  consider(): void {
    this.#open?.owner.consider();
  }

  #run(command: number, start: CatalogueStart): void {
    const error = this.#open === undefined ? this.#begin(start) : openAlready();
    const open = this.#open;
    if (error !== undefined || open === undefined) {
      return this.#refuse(command, error ?? notOpen('open-catalogue'));
    }
    const value = { kind: 'open-catalogue', epoch: open.self.epoch } as const;
    this.#ctx.outputs.push({ kind: 'answered', id: command, result: { ok: true, value } });
    return undefined;
  }

  #begin(start: CatalogueStart): ErrorRecord | undefined {
    const open = new OpenCatalogue(this.#ctx, start);
    const error = open.begin(start.resume);
    if (error === undefined) this.#open = open;
    return error;
  }

  #refuse(id: number, error: ErrorRecord): void {
    this.#ctx.outputs.push({ kind: 'answered', id, result: { ok: false, error } });
  }
}

function notOpen(command: string): ErrorRecord {
  return {
    code: 'ERR_STATE',
    message: `cannot ${command}: the catalogue of services is not open; open it first`,
    details: { state: 'closed' },
  };
}

function openAlready(): ErrorRecord {
  return {
    code: 'ERR_STATE',
    message: 'cannot open-catalogue: it is open already, and opened once a node',
    details: { state: 'open' },
  };
}
