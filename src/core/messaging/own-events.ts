/**
 * Sends this node's user events. While the gossip queue has too many unsent events, each new event waits here. Without
 * this wait, the gossip queue would grow too long, and members would miss events.
 */

import type { ErrorRecord } from '../../model/error.ts';
import type { Command } from '../input.ts';
import type { EventScope } from '../scopes.ts';
import type { CommandValue } from '../output.ts';
import { sendUserEvent } from './user-events.ts';
import type { UserEventRequest } from './user-events.ts';

/**
 * Maximum number of unsent user events in the gossip queue, including events of other nodes. At this limit, this node
 * delays its own new events. A much longer queue would deliver events so late that members reject them as too old.
 */
export const eventsUnsentMax = 128;

/** Maximum number of callers that can wait to send an event. */
export const eventsWaitingMax = 512;

type EventCommand = Extract<Command, { kind: 'user-event' }>;

type Answer = (result: CommandValue | ErrorRecord) => void;

interface Waiting {
  readonly request: UserEventRequest;
  readonly answer: Answer;
}

export class OwnEvents {
  #waiting: Waiting[] = [];

  send(ctx: EventScope, command: EventCommand, answer: Answer): void {
    const { name, payload, coalesce } = command;
    const request = { name, payload, coalesce, isDuringFirstJoin: command.isSeeking === true };
    // The events that have waited for the first join come in one burst, which is not the caller's fault.
    const mayPass = request.isDuringFirstJoin || !isCongested(ctx);
    if (this.#waiting.length === 0 && mayPass) return answer(sent(ctx, request));
    if (this.#waiting.length >= eventsWaitingMax) return answer(tooMany());
    this.#waiting.push({ request, answer });
    return undefined;
  }

  /**
   * Called after each engine step. Sends the waiting user events if the gossip queue has room. If this node is leaving,
   * rejects the events with the error that `refusal` returns.
   * @returns whether any waiting events were sent
   */
  consider(ctx: EventScope, refusal: () => ErrorRecord): boolean {
    if (this.#waiting.length === 0) return false;
    if (ctx.localState !== 'alive') {
      for (const { answer } of this.#waiting) answer(refusal());
      this.#waiting = [];
      return false;
    }
    let next = 0;
    for (; next < this.#waiting.length && !isCongested(ctx); next += 1) {
      const { request, answer } = this.#waiting[next] as Waiting;
      answer(sent(ctx, request));
    }
    this.#waiting = this.#waiting.slice(next);
    return next > 0;
  }
}

function isCongested(ctx: EventScope): boolean {
  return ctx.hasPeers && ctx.broadcasts.events.unsent >= eventsUnsentMax;
}

function sent(ctx: EventScope, request: UserEventRequest): CommandValue | ErrorRecord {
  const time = sendUserEvent(ctx, request);
  return typeof time === 'number' ? { kind: 'user-event', time } : time;
}

function tooMany(): ErrorRecord {
  return {
    code: 'ERR_OVERLOAD',
    message: `${eventsWaitingMax} events wait to be sent, because the cluster cannot take more: await some of them, and emit fewer`,
    details: { eventsWaitingMax },
  };
}
