/** The access rules of a handler, whose tokens an agent replaces at a reload. */

import type { ServerResponse } from 'node:http';

import { refusalOf } from './access.ts';
import type { Access } from './access.ts';
import type { Tokens } from './agent-actions.ts';

export class CurrentAccess {
  #rules: Access;
  readonly #admitted = new Set<ServerResponse>();

  constructor(rules: Access) {
    this.#rules = rules;
  }

  get rules(): Access {
    return this.#rules;
  }

  /** Remembers an admitted request until its response has ended. */
  follow(response: ServerResponse): void {
    this.#admitted.add(response);
    response.once('close', () => this.#admitted.delete(response));
  }

  /** Also ends the streams and blocking queries of a revoked token, which would otherwise read on. */
  setTokens({ readToken, writeToken }: Tokens): void {
    this.#rules = { ...this.#rules, readToken, writeToken };
    for (const { req } of this.#admitted) {
      // A command that is already running gets its answer. It may be this very reload.
      const isRunning = req.method === 'PUT' && req.complete;
      if (!isRunning && refusalOf(req, this.#rules) !== undefined) req.socket.destroy();
    }
  }
}
