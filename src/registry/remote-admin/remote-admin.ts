/** Sends admin requests to other members, and takes theirs: each at most once, and never after a later one. */

import { randomUUID } from 'node:crypto';

import type { Subscription } from 'rxjs';

import { capableEpoch } from '../../catalogue/capability.ts';
import type { ReceivedQuery } from '../../core/output.ts';
import { isAdminQuery, adminQuery } from '../../model/messages/registry-queries.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { NodeInternals } from '../../node/internals.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { isObject } from '../../utils/is-object.ts';
import { paceOf } from '../callers/member-callers.ts';
import type { Clock } from '../clock.ts';
import { isAdminRequest, nonceMs } from '../../model/services/admin-request.ts';
import type { AdminRequest, AdminAnswer } from '../../model/services/admin-request.ts';

/** The process that has the services. */
export interface Owner {
  has(id: string): boolean;
  /** Throws if it refuses. */
  carryOut(request: AdminRequest, from: string): Promise<AdminAnswer>;
}

interface AdminSetting {
  readonly node: Pick<FolkmootNode, 'name' | 'members'>;
  readonly internals: NodeInternals;
  readonly clock: Clock;
  readonly allowRemoteAdmin: boolean;
}

/** How often each query of a request is sent, until it has an answer. */
const adminTriesMax = 4;
/** An error is cut to this length, so that it fits into the one packet of an answer. */
const errorLengthMax = 250;

export class RemoteAdmin {
  readonly #setting: AdminSetting;
  #owner: Owner | undefined;
  /** Begins each valid nonce. A request replaces it, which voids all nonces. A new process has another one. */
  #turn = randomUUID();
  #last = { text: '', answer: Promise.resolve<AdminAnswer>({}) };

  constructor(setting: AdminSetting) {
    this.#setting = setting;
  }

  /** Sends one of the two queries. The client sends the second, so that an interrupted command leaves nothing behind. */
  async send(to: string, request: AdminRequest): Promise<AdminAnswer> {
    const { node, internals } = this.#setting;
    const { commands, log, timing } = internals;
    // A client of this very process controls it anyway.
    if (to === node.name && this.#isMine(request)) return this.#take(request, to);
    const member = node.members.get(to);
    if (member === undefined) return { error: `No member is named ${to}.` };
    if (member.goneSince !== undefined) return { error: `${to} has failed or left.` };
    if (capableEpoch(member.tags) === undefined) return { error: `${to} has no registry.` };
    const { nonce, ...fields } = request;
    if (nonce !== undefined) log.info({ to, ...fields }, 'sending a request to a member');
    const query = {
      kind: 'query',
      name: adminQuery.name,
      payload: new Uint8Array([...adminQuery.payload, ...Buffer.from(JSON.stringify(request))]),
      filters: [{ kind: 'nodes', names: [to] }],
      requestAck: true,
      relayFactor: 1,
      timeoutMs: 2 * paceOf(node.members.size, timing.gossipIntervalMs).waitMs,
    } as const;
    const heard: { isAcked?: true; answer?: AdminAnswer | undefined } = {};
    for (let tries = 0; tries < adminTriesMax && heard.answer === undefined; tries += 1) {
      await commands.admit('send a request', undefined);
      await commands.run(query, {
        progress: ({ from, payload }) => {
          if (from === to && payload === undefined) heard.isAcked = true;
          if (from === to && payload !== undefined) heard.answer = objectIn(payload);
        },
      });
    }
    return heard.answer ?? { error: silenceText(to, request, heard.isAcked === true) };
  }

  answerFor(owner: Owner): Subscription {
    const { registryQuery$, commands } = this.#setting.internals;
    this.#owner = owner;
    const respond = async (query: ReceivedQuery): Promise<void> => {
      const answer = await this.#answerTo(query);
      if (answer === undefined) return;
      const payload = new TextEncoder().encode(JSON.stringify(answer));
      await commands.run({ kind: 'respond', query: query.id, payload });
    };
    return registryQuery$.subscribe((query) => {
      // An answer fails if it is late. The sender asks again.
      if (isAdminQuery(query)) respond(query).catch(() => undefined);
    });
  }

  async #answerTo({ payload, from }: ReceivedQuery): Promise<AdminAnswer | undefined> {
    const { node, allowRemoteAdmin } = this.#setting;
    const request = objectIn(payload.subarray(adminQuery.payload.length));
    if (!isAdminRequest(request)) return { error: `${node.name} does not know this request.` };
    if (!this.#isMine(request)) return undefined;
    if (allowRemoteAdmin) return this.#take(request, from);
    return {
      error: `${node.name} does not allow remote administration. Give its registry allowRemoteAdmin (in an agent, allow_remote_admin), or use its own RPC port.`,
    };
  }

  /** All processes of a shared node get a query, and only the first answer is sent. So the others must keep silent. */
  #isMine({ id }: AdminRequest): boolean {
    const isShared = this.#setting.internals.idSuffix !== undefined;
    return !isShared || id === undefined || this.#owner?.has(id) === true;
  }

  async #take(request: AdminRequest, from: string): Promise<AdminAnswer> {
    const { node, internals, clock } = this.#setting;
    const { nonce, ...fields } = request;
    if (internals.idSuffix !== undefined && request.id === undefined) {
      return { error: `Several processes share ${node.name}. Name one instance with -service.` };
    }
    if (nonce === undefined) return { nonce: `${this.#turn} ${Math.floor(clock.now())}` };
    const text = JSON.stringify(request);
    if (text === this.#last.text) return this.#last.answer;
    const [turn, givenAt] = nonce.split(' ');
    if (turn !== this.#turn) {
      return {
        error: `${node.name} has restarted, or has taken another request meanwhile. Look at its state, and try again.`,
      };
    }
    this.#turn = randomUUID();
    const carryOut = async (): Promise<AdminAnswer> => {
      const isInTime = clock.now() - Number(givenAt) < nonceMs;
      if (!isInTime || this.#owner === undefined) throw new Error('The request came too late.');
      const answer = await this.#owner.carryOut(request, from);
      internals.log.warn({ from, ...fields }, 'a request was carried out');
      return answer;
    };
    const answer = this.#last.answer.then(carryOut).catch((err: unknown) => {
      internals.log.info({ from, ...fields, err }, 'a request has failed');
      return { error: `${node.name}: ${errorMessage(err).slice(0, errorLengthMax)}` };
    });
    this.#last = { text, answer };
    return answer;
  }
}

/** Returns `undefined` unless the bytes are a JSON object. */
function objectIn(bytes: Uint8Array): object | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function silenceText(to: string, { nonce }: AdminRequest, isAcked: boolean): string {
  if (nonce !== undefined) {
    return `${to} has not confirmed the request. It may have carried it out, or may do so within ${nonceMs / 1_000} s.`;
  }
  const causes = isAcked
    ? 'It runs 0.17.0 or earlier, its program is blocked, its registry is closed, or it is a shared node without that id'
    : 'It is down or cut off';
  return `${to} does not answer, and has done nothing. ${causes}.`;
}
