/** Fetches health check outputs over TCP from the member that runs a service. Also answers such requests. */

import type { ErrorRecord } from '../../model/error.ts';
import type { StreamMessage } from '../../model/messages/message.ts';
import { carriedOutputs, epochOfMember, idRefusal } from './bounds.ts';
import type { ViewScope } from '../scopes.ts';
import { isAliveOrSuspect } from '../membership/census.ts';
import type { ExchangeFailure } from '../input.ts';
import type { CommandResult } from '../output.ts';

/** Maximum number of pending requests for health check outputs. Further requests are refused. */
const requestsMax = 256;

export class CatalogueOutputs {
  readonly #ctx: ViewScope;
  /** The ids of the pending requests: the stream id of a remote request, or the negated id of a local command. */
  readonly #requests = new Set<number>();

  constructor(ctx: ViewScope) {
    this.#ctx = ctx;
  }

  fetch(command: number, request: { readonly owner: string; readonly id: string }): void {
    const ctx = this.#ctx;
    const { owner, id } = request;
    const error = idRefusal(ctx, id);
    if (error !== undefined) return this.#fail(command, error);
    if (ctx.isSelf(owner)) {
      if (!this.#want(-command, id)) this.#fail(command, tooMany());
      return;
    }
    const member = ctx.members.get(owner);
    if (
      member === undefined ||
      !isAliveOrSuspect(member) ||
      epochOfMember(ctx, member) === undefined
    ) {
      return this.#fail(command, notAsked(owner));
    }
    ctx.outputs.push({
      kind: 'exchange',
      exchange: ctx.exchanges.open({ kind: 'fetch-outputs', command, owner }),
      to: { ip: member.ip, port: member.port },
      request: {
        kind: 'user',
        payload: ctx.codec.encodeSerf({ kind: 'check-outputs-request', id }),
      },
      expectsReply: true,
      timeoutMs: ctx.options.streamTimeoutMs,
    });
  }

  /** Handles another node's request for the health check outputs of a local service. */
  asked(stream: number, id: string): void {
    if (this.#want(stream, id)) return;
    this.#ctx.drop('overload');
    this.#ctx.outputs.push({ kind: 'stream-reply', stream, message: null });
  }

  /** Answers a pending request. `body` contains the health check outputs of a local service. */
  answered(stream: number, body: Uint8Array | null): void {
    if (!this.#requests.delete(stream)) return;
    if (stream < 0) return this.#finish(-stream, body);
    const payload = this.#ctx.codec.encodeSerf({
      kind: 'check-outputs-reply',
      body: carriedOutputs(body),
    });
    this.#ctx.outputs.push({
      kind: 'stream-reply',
      stream,
      message: { kind: 'user', payload },
    });
  }

  replied(command: number, owner: string, message: StreamMessage): void {
    const { codec } = this.#ctx;
    const decoded = message.kind === 'user' ? codec.decodeSerf(message.payload) : undefined;
    if (decoded?.ok === true && decoded.value.kind === 'check-outputs-reply') {
      return this.#finish(command, decoded.value.body);
    }
    return this.#fail(command, notAnswered(owner, 'its answer could not be read'));
  }

  failed(command: number, owner: string, failure: ExchangeFailure): void {
    this.#fail(command, notAnswered(owner, failure.text));
  }

  #want(stream: number, id: string): boolean {
    if (this.#requests.size >= requestsMax) return false;
    this.#requests.add(stream);
    this.#ctx.outputs.push({ kind: 'outputs-wanted', stream, id });
    return true;
  }

  #finish(command: number, body: Uint8Array | null): void {
    this.#answer(command, { ok: true, value: { kind: 'fetch-outputs', body } });
  }

  #fail(command: number, error: ErrorRecord): void {
    this.#answer(command, { ok: false, error });
  }

  #answer(id: number, result: CommandResult): void {
    this.#ctx.outputs.push({ kind: 'answered', id, result });
  }
}

function tooMany(): ErrorRecord {
  const message = `${requestsMax} requests for the outputs of checks are pending: try again later`;
  return { code: 'ERR_OVERLOAD', message, details: { max: requestsMax } };
}

function notAsked(owner: string): ErrorRecord {
  return {
    code: 'ERR_OPTION',
    message: `${owner} cannot be asked for the outputs of its checks: it is no live member with a registry`,
    details: { option: 'owner', value: owner },
  };
}

function notAnswered(owner: string, reason: string): ErrorRecord {
  return {
    code: 'ERR_TIMEOUT',
    message: `${owner} did not send the outputs of its checks: ${reason}; try again later`,
    details: { owner, reason },
  };
}
