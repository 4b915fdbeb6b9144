/**
 * Gives new ids to the commands of processes that share an engine. The original ids can collide, because each process
 * numbers its commands from 1.
 */

import type { Command } from '../../core/input.ts';
import type { CommandResult } from '../../core/output.ts';
import type { EngineClient } from '../channel/engine-client.ts';
import type { EngineMessage } from '../channel/port-protocol.ts';

/** The process that sent a command, and that process's own id for the command. */
export interface CommandRoute {
  readonly client: EngineClient;
  readonly id: number;
}

export class CommandRoutes {
  readonly #send: (id: number, command: Command) => void;
  /** The sender of each pending command, keyed by the command id that the engine sees. */
  readonly #routes = new Map<number, CommandRoute>();
  #lastId = 0;

  constructor(send: (id: number, command: Command) => void) {
    this.#send = send;
  }

  /** Sends a command to the engine. The result goes to the process in `route`, or is discarded if there is no route. */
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
    // The query has already ended. Send the unused id 0, so that the engine does not end another query by mistake.
    return { ...command, command: 0 };
  }
}
