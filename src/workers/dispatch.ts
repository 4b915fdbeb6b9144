/** Routes each output of an engine to its handler. The real driver and the simulator share this one dispatch. */

import type { Input } from '../core/input.ts';
import type { CommandResult, Note, Output } from '../core/output.ts';
import type { Fact } from '../model/members/fact.ts';
import type { EngineMessage } from './channel/port-protocol.ts';

/** The I/O of an engine, on real sockets or on a simulated network. */
export interface EngineIo {
  send(packet: Extract<Output, { kind: 'send' }>): void;
  dial(exchange: Extract<Output, { kind: 'exchange' }>): void;
  reply(reply: Extract<Output, { kind: 'stream-reply' }>): void;
  releaseTether(tether: number): void;
  /** Passes an input to the engine after the current step. */
  enqueue(input: Input): void;
}

/** Receives the outputs that are meant for the engine's host, in order. */
export interface OutputListener {
  fact(fact: Fact): void;
  message(message: EngineMessage): void;
  answered(id: number, result: CommandResult): void;
  note(note: Note): void;
  nameLost(vote: { readonly matching: number; readonly responses: number }): void;
  /** Called when the services of the member `owner` have changed in the engine's catalogue. */
  catalogueChanged(owner: string): void;
  /** Returns the encoded output of a local service's health checks, or `null` if there is no such service. */
  outputsOf(id: string): Uint8Array | null;
}

export function dispatch(output: Output, io: EngineIo, listener: OutputListener): void {
  switch (output.kind) {
    case 'send':
      return io.send(output);
    case 'exchange':
      return io.dial(output);
    case 'stream-reply':
      return io.reply(output);
    case 'release-tether':
      return io.releaseTether(output.tether);
    case 'fact':
      return listener.fact(output.fact);
    case 'answered':
      return listener.answered(output.id, output.result);
    case 'name-lost':
      return listener.nameLost({ matching: output.matching, responses: output.responses });
    case 'catalogue-changed':
      return listener.catalogueChanged(output.owner);
    case 'outputs-wanted': {
      const { stream, id } = output;
      return io.enqueue({ kind: 'check-outputs', stream, body: listener.outputsOf(id) });
    }
    case 'note':
      return listener.note(output.note);
    case 'user-event':
    case 'query':
    case 'query-asked':
    case 'query-progress':
    case 'consult':
    case 'events-missed':
    case 'paused':
      return listener.message(output);
    default:
      return output satisfies never;
  }
}
