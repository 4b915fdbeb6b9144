/** Gives RPC clients access to the agent's node. Logs their requests with the same messages as Serf. */

import { errorMessage } from '../../utils/error-message.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { BackendAnswer, BackendQuery } from '../../ports/rpc/backend.ts';
import { NodeBackend } from '../../ports/rpc/node-backend.ts';
import type { NodeBackendOptions } from '../../ports/rpc/node-backend.ts';
import type { Observable } from 'rxjs';
import { joinOnce } from './joining.ts';

export interface AgentBackendOptions extends NodeBackendOptions {
  readonly log: NodeLogger;
  /** Aborts the joins that are in progress. */
  readonly signal: AbortSignal;
}

export class AgentBackend extends NodeBackend {
  readonly #node: FolkmootNode;
  readonly #log: NodeLogger;
  readonly #signal: AbortSignal;

  constructor(node: FolkmootNode, { log, signal, ...options }: AgentBackendOptions) {
    super(node, options);
    this.#node = node;
    this.#log = log;
    this.#signal = signal;
  }

  override join(addresses: readonly string[], replay: boolean): Promise<number> {
    const setting = { node: this.#node, log: this.#log, replay, signal: this.#signal };
    return this.#unlessRefused('error joining', joinOnce(addresses, setting));
  }

  override leave(): Promise<void> {
    this.#log.info({ component: 'agent.ipc' }, 'Graceful leave triggered');
    return super.leave();
  }

  override forceLeave(name: string, prune: boolean): Promise<void> {
    this.#log.info({}, `Force leaving node${prune ? ' (prune)' : ''}: ${name}`);
    return this.#unlessRefused('failed to remove node', super.forceLeave(name, prune));
  }

  override emit(name: string, payload: Uint8Array, coalesce: boolean): Promise<void> {
    this.#log.debug({}, `Requesting user event send: ${name}. Coalesced: ${coalesce}`);
    return this.#unlessRefused('failed to send user event', super.emit(name, payload, coalesce));
  }

  override query(query: BackendQuery): Promise<Observable<BackendAnswer>> {
    this.#log.debug({}, `Requesting query send: ${query.name}`);
    return this.#unlessRefused('failed to start user query', super.query(query));
  }

  async #unlessRefused<T>(what: string, asked: Promise<T>): Promise<T> {
    try {
      return await asked;
    } catch (error) {
      this.#log.warn({}, `${what}: ${errorMessage(error)}`);
      throw error;
    }
  }
}
