/** Tracks the requests that were sent to the engine and have not been answered yet. */

import type { RegistrarReply } from '../../checks/registrar-protocol.ts';
import type { CoordinateView } from '../../coordinates/proximity.ts';
import type { CommandValue } from '../../core/output.ts';
import { FolkmootError } from '../../model/error.ts';
import { requestsPendingMax } from '../channel/port-protocol.ts';
import type { DriverStats, QueryProgress } from '../runtime.ts';

/** The answer to each kind of request. */
export interface Answers {
  readonly command: CommandValue;
  readonly stats: DriverStats;
  readonly coordinates: CoordinateView;
  readonly recording: Uint8Array | undefined;
  readonly registrar: RegistrarReply;
  /** An agent always has one of these pending, so they must not count as requests of its services. */
  readonly 'check-results': RegistrarReply;
}

export type Progress = QueryProgress | 'accepted';

interface PendingRequest {
  readonly kind: keyof Answers;
  resolve(value: unknown): void;
  reject(error: FolkmootError): void;
  readonly progress: ((progress: Progress) => void) | undefined;
}

export class PendingRequests {
  readonly #waiting = new Map<number, PendingRequest>();
  /** Each kind has a limit of its own, so that a flood of commands does not stop the metrics or the registry. */
  readonly #counts = new Map<keyof Answers, number>();
  #lastId = 0;

  /** Sends a request under a new id. Rejects with `ERR_OVERLOAD` if too many requests of its kind are pending. */
  ask<Kind extends keyof Answers>(
    kind: Kind,
    send: (id: number) => void,
    progress?: (progress: Progress) => void,
  ): Promise<Answers[Kind]> {
    const count = this.#counts.get(kind) ?? 0;
    if (count >= requestsPendingMax) {
      const text = `${requestsPendingMax} commands wait for their answer already: await some of them first.`;
      return Promise.reject(new FolkmootError('ERR_OVERLOAD', text, { requestsPendingMax }));
    }
    return new Promise((resolve, reject) => {
      this.#lastId += 1;
      this.#counts.set(kind, count + 1);
      this.#waiting.set(this.#lastId, { kind, resolve, reject, progress });
      send(this.#lastId);
    });
  }

  progress(id: number, progress: Progress): void {
    this.#waiting.get(id)?.progress?.(progress);
  }

  answer(id: number, value: Answers[keyof Answers]): void {
    this.#take(id)?.resolve(value);
  }

  refuse(id: number, error: FolkmootError): void {
    this.#take(id)?.reject(error);
  }

  refuseAll(error: () => FolkmootError): void {
    for (const id of this.#waiting.keys()) this.refuse(id, error());
  }

  #take(id: number): PendingRequest | undefined {
    const request = this.#waiting.get(id);
    if (request === undefined) return undefined;
    this.#waiting.delete(id);
    this.#counts.set(request.kind, (this.#counts.get(request.kind) ?? 0) - 1);
    return request;
  }
}
