/** Tracks the commands that a simulated node has received but not answered yet. */

import type { Command } from '../../core/input.ts';
import type { CommandResult } from '../../core/output.ts';

/** A command that a simulated node has received, with its result once it has one. */
export interface PendingCommand {
  /** The command's id. The engine uses it to refer to this command. */
  readonly id: number;
  readonly command: Command;
  /** The result; `undefined` until there is one. */
  readonly result: CommandResult | undefined;
}

interface OpenCommand {
  readonly id: number;
  readonly command: Command;
  result: CommandResult | undefined;
  readonly done: (() => void) | undefined;
}

export class CommandTable {
  readonly #open = new Map<number, OpenCommand>();
  #last = 0;

  /** Reserves all ids up to and including `first`. `add` generates only higher ids. */
  keepBelow(first: number): void {
    this.#last = Math.max(this.#last, first);
  }

  /** Registers a command. `id` defaults to a new id. `done` is called when the command is answered. */
  add(command: Command, done: (() => void) | undefined, id = ++this.#last): PendingCommand {
    const pending: OpenCommand = { id, command, result: undefined, done };
    this.#open.set(id, pending);
    return pending;
  }

  /** Sets the result of a command and returns the command. Returns `undefined` if no pending command has this id. */
  answer(id: number, result: CommandResult): OpenCommand | undefined {
    const pending = this.#open.get(id);
    this.#open.delete(id);
    if (pending !== undefined) pending.result = result;
    return pending;
  }

  /** Drops all commands, because the process that would answer them is gone. */
  clear(): void {
    this.#open.clear();
  }
}
