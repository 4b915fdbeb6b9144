/** One attempt of a request: forwards undici's events, until the attempt is abandoned. */

import { Readable } from 'node:stream';

import type { Dispatcher } from 'undici';

import type { Trial } from '../outlier-detector.ts';
import type { UnderWay } from '../silence-watch.ts';
import type { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { ReplayableBody } from './replayable-body.ts';

type Controller = Dispatcher.DispatchController;
type Handler = Dispatcher.DispatchHandler;
/** The arguments of a handler's method after the controller. */
export type Rest<Method extends keyof Handler> =
  Parameters<NonNullable<Handler[Method]>> extends [unknown, ...infer Arguments]
    ? Arguments
    : never;

/** The receiver of an attempt's events. */
export interface AttemptOwner {
  upgraded(attempt: Attempt, ...answer: Rest<'onRequestUpgrade'>): void;
  answered(attempt: Attempt, ...answer: Rest<'onResponseStart'>): void;
  data(chunk: Buffer): void;
  ended(trailers: Rest<'onResponseEnd'>[0]): void;
  failed(attempt: Attempt, error: Error): void;
}

export class Attempt implements Handler, UnderWay {
  readonly instance: ServiceInstance;
  /** `undefined`: instances are not compared. */
  readonly trial: Trial | undefined;
  readonly #owner: AttemptOwner;
  readonly #body: unknown;
  #controller: Controller | undefined;
  /** The reason why the attempt was abandoned, if it was. */
  #abandoned: Error | undefined;
  #lost: FolkmootError | undefined;
  #signs = 0;
  #isCounting = false;
  /** Whether undici is done with the attempt, so that there is nothing left to abort. */
  #hasEnded = false;

  constructor(
    owner: AttemptOwner,
    instance: ServiceInstance,
    body: unknown,
    trial: Trial | undefined,
  ) {
    this.trial = trial;
    this.#owner = owner;
    this.instance = instance;
    this.#body = body;
  }

  /** `undefined` until the attempt has a connection. */
  get controller(): Controller | undefined {
    return this.#controller;
  }

  get isSent(): boolean {
    return this.#controller !== undefined;
  }

  /** Whether the attempt was ended because its instance was silent for too long. */
  get isLost(): boolean {
    return this.#lost !== undefined;
  }

  /** The number of chunks that were received, and of chunks of the body that the connection has taken. */
  get signs(): number {
    if (this.#body instanceof ReplayableBody) return this.#signs + this.#body.taken;
    if (this.#body instanceof Readable) this.#countStream(this.#body);
    return this.#signs;
  }

  lost(error: FolkmootError): void {
    this.#lost = error;
    const controller = this.#controller;
    // Without a connection, undici has nothing yet that could be aborted.
    if (controller === undefined) this.#owner.failed(this, error);
    else controller.abort(error);
  }

  /** Ignores all further events, and aborts the attempt: now, or as soon as it has a connection. */
  abandon(reason: Error): void {
    this.#abandoned ??= reason;
    if (!this.#hasEnded) this.#controller?.abort(reason);
  }

  onRequestStart(controller: Controller): void {
    if (this.#abandoned !== undefined) {
      controller.abort(this.#abandoned);
      return;
    }
    this.#controller = controller;
  }

  onRequestUpgrade(_controller: Controller, ...answer: Rest<'onRequestUpgrade'>): void {
    if (this.#abandoned === undefined) this.#owner.upgraded(this, ...answer);
  }

  onResponseStart(_controller: Controller, ...answer: Rest<'onResponseStart'>): void {
    this.#signs += 1;
    if (this.#abandoned === undefined) this.#owner.answered(this, ...answer);
  }

  onResponseData(_controller: Controller, chunk: Buffer): void {
    this.#signs += 1;
    if (this.#abandoned === undefined) this.#owner.data(chunk);
  }

  onResponseEnd(_controller: Controller, trailers: Rest<'onResponseEnd'>[0]): void {
    this.#hasEnded = true;
    if (this.#abandoned === undefined) this.#owner.ended(trailers);
  }

  onResponseError(_controller: unknown, error: Error): void {
    this.#hasEnded = true;
    if (this.#abandoned === undefined) this.#owner.failed(this, this.#lost ?? error);
  }

  #countStream(body: Readable): void {
    // While connecting, the attempt counts as alive: undici cannot return the stream yet, and connecting has
    // its own timeout.
    if (!this.isSent) this.#signs += 1;
    else if (!this.#isCounting && body.readableFlowing !== null) {
      // Undici is already reading the stream, so this listener does not take anything away.
      this.#isCounting = true;
      body.on('data', () => (this.#signs += 1));
    }
  }
}
