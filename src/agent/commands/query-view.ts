/** Shows the answers to a query: as text when they arrive, or as JSON at the end. */

import type { RpcAnswer } from '../../ports/rpc/client/rpc-client.ts';
import type { CommandContext } from './command-context.ts';
import type { GoJson } from './go-json.ts';
import { byBytes, goJson, sorted } from './go-json.ts';
import { printable, printableOn } from './printable.ts';
import { showProgress } from './progress.ts';
import type { Progress } from './progress.ts';

export interface QueryView extends Disposable {
  /** Called when the agent has accepted the query. */
  dispatched(): void;
  show(answer: RpcAnswer): void;
  end(): void;
}

export interface QueryShown {
  readonly name: string;
  /** Whether members were asked to acknowledge the query. */
  readonly hasAcks: boolean;
}

/** Prints each answer as it arrives, in Serf's text format. */
export class QueryText implements QueryView {
  readonly #context: CommandContext;
  readonly #query: QueryShown;
  readonly #progress: Progress;
  #isDispatched = false;
  #acks = 0;
  #responses = 0;

  constructor(context: CommandContext, query: QueryShown) {
    this.#context = context;
    this.#query = query;
    this.#progress = showProgress(context, 'asking');
  }

  dispatched(): void {
    if (this.#isDispatched) return;
    this.#isDispatched = true;
    this.#progress.print(`Query '${this.#query.name}' dispatched\n`);
    this.#progress.say('waiting for answers');
  }

  show(answer: RpcAnswer): void {
    this.dispatched();
    const from = printableOn(this.#context.terminal, answer.from);
    if (answer.kind === 'ack') {
      this.#acks += 1;
      this.#progress.print(`Ack from '${from}'\n`);
    } else {
      this.#responses += 1;
      const payload = this.#payload(answer.payload);
      this.#progress.print(Buffer.concat([Buffer.from(`Response from '${from}': `), payload]));
    }
  }

  end(): void {
    this.dispatched();
    if (this.#query.hasAcks) this.#progress.print(`Total Acks: ${this.#acks}\n`);
    this.#progress.print(`Total Responses: ${this.#responses}\n`);
  }

  [Symbol.dispose](): void {
    this.#progress[Symbol.dispose]();
  }

  /** Adds a final newline to the payload if it has none. On a terminal, also removes control characters. */
  #payload(payload: Uint8Array): Uint8Array {
    const bytes = Buffer.from(payload);
    const body = bytes.at(-1) === newline ? bytes.subarray(0, -1) : bytes;
    if (this.#context.terminal === undefined) return Buffer.concat([body, Buffer.of(newline)]);
    const lines = body.toString().split('\n').map(printable);
    return Buffer.from(`${lines.join('\n')}\n`);
  }
}

const newline = 0x0a;

/** Prints all answers at the end, in Serf's JSON format. Sorts the answers by member name. */
export class QueryJson implements QueryView {
  readonly #context: CommandContext;
  readonly #progress: Progress;
  readonly #acks: string[] = [];
  readonly #responses = new Map<string, Uint8Array>();

  constructor(context: CommandContext, _query: QueryShown) {
    this.#context = context;
    this.#progress = showProgress(context, 'waiting for answers');
  }

  dispatched(): void {
    // The JSON is printed only at the end.
  }

  show(answer: RpcAnswer): void {
    if (answer.kind === 'ack') this.#acks.push(answer.from);
    else this.#responses.set(answer.from, answer.payload);
    this.#progress.say(`${this.#acks.length} acks, ${this.#responses.size} responses`);
  }

  end(): void {
    this.#progress[Symbol.dispose]();
    const acks = this.#acks.toSorted(byBytes);
    const report = new Map<string, GoJson>([
      ['Acks', acks.length === 0 ? null : acks],
      ['Responses', sorted(this.#responses)],
    ]);
    this.#context.out(`${goJson(report)}\n`);
  }

  [Symbol.dispose](): void {
    this.#progress[Symbol.dispose]();
  }
}
