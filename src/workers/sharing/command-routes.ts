/** Renumbers the commands of all processes for the engine, because each process numbers its own commands from 1. */

import type { Command } from '../../core/input.ts';
import type { CommandResult } from '../../core/output.ts';
import type { EngineClient } from '../engine-client.ts';
import type { EngineMessage } from '../port-protocol.ts';

/** The process that sent a command, and the id that this process gave it. */
export interface CommandRoute {
  readonly client: EngineClient;
  readonly id: number;
}

export class CommandRoutes {
  readonly #send: (id: number, command: Command) => void;
  /** One entry for each pending command, by the engine's id. */
  readonly #routes = new Map<number, CommandRoute>();
  #lastId = 0;

  constructor(send: (id: number, command: Command) => void) {
    this.#send = send;
  }

  /** Sends a command to the engine. `route` says who gets the result. Without it, the result is discarded. */
  send(command: Command, route?: CommandRoute): void {
    this.#lastId += 1;
    if (route !== undefined) this.#routes.set(this.#lastId, route);
    this.#send(this.#lastId, this.#renumbered(command, route?.client));
  }

  progress(
    message: Extract<EngineMessage, { readonly kind: 'query-asked' | 'query-progress' }>,
  ): void {
    const route = this.#routes.get(message.id);
    route?.client.message({ ...message, id: route.id });
  }

  answered(id: number, result: CommandResult): void {
    const route = this.#routes.get(id);
    this.#routes.delete(id);
    route?.client.answered(route.id, result);
  }

  #renumbered(command: Command, client: EngineClient | undefined): Command {
    if (command.kind !== 'end-query') return command;
    for (const [id, route] of this.#routes) {
      if (route.client === client && route.id === command.command)
        return { ...command, command: id };
    }
    // The query has already ended. No command has the id 0, so the engine finds nothing.
    return { ...command, command: 0 };
  }
}
