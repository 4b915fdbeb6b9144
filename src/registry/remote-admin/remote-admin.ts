/** Sends admin requests to other members, answers theirs, and tells all members which ones were carried out. */

import { filter, mergeMap } from 'rxjs';
import type { Observable, Subscription } from 'rxjs';

import { capableEpoch } from '../../catalogue/capability.ts';
import type { ReceivedQuery } from '../../core/output.ts';
import {
  adminQuery,
  auditQuery,
  isAdminQuery,
  isAuditQuery,
} from '../../model/messages/registry-queries.ts';
import {
  isAdminAnswer,
  isAdminRequest,
  isAuditRecord,
  nonceMs,
} from '../../model/services/admin-request.ts';
import type { AdminAnswer, AdminRequest, AuditRecord } from '../../model/services/admin-request.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { NodeInternals } from '../../node/internals.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { paceOf } from '../callers/member-callers.ts';
import type { Clock } from '../clock.ts';
import { encodeSet } from '../partitions/claims/set-codec.ts';
import { Nonces } from './nonces.ts';

/** The process that has the services. */
interface Owner {
  has(id: string): boolean;
  /** Throws if it refuses. */
  carryOut(request: AdminRequest, through: string): Promise<AdminAnswer>;
}

interface AdminSetting {
  readonly node: Pick<FolkmootNode, 'name' | 'members'>;
  readonly internals: NodeInternals;
  readonly clock: Clock;
  readonly allowRemoteAdmin: boolean;
}

/** How often each query of an admin request is sent, until it has an answer. */
const adminTriesMax = 4;
/** The error or the reason of an admin request is cut to this length, so that its answer or record fits into a packet. */
const adminTextLengthMax = 250;

export class RemoteAdmin {
  /** Emits each request that a member has carried out, also this one. `node` is that member. */
  readonly audit$: Observable<AuditRecord & { readonly node: string }>;
  readonly #setting: AdminSetting;
  readonly #nonces: Nonces;
  #owner: Owner | undefined;

  constructor(setting: AdminSetting) {
    this.#setting = setting;
    this.#nonces = new Nonces(setting.clock);
    this.audit$ = setting.internals.registryQuery$.pipe(
      filter((query) => isAuditQuery(query)),
      mergeMap(({ payload, from }) => {
        const record = jsonIn(payload.subarray(auditQuery.payload.length));
        return isAuditRecord(record) ? [{ ...record, node: from }] : [];
      }),
    );
  }

  /** Sends one of the two queries. The client sends the second, so that an interrupted command leaves nothing behind. */
  async send(to: string, request: AdminRequest): Promise<AdminAnswer> {
    const { node, internals } = this.#setting;
    const { commands, log } = internals;
    // A client of this very process controls it anyway.
    if (to === node.name && this.#isMine(request)) return this.#take(request, to);
    const member = node.members.get(to);
    if (member === undefined) return { error: `No member is named ${to}.` };
    if (member.goneSince !== undefined) return { error: `${to} has failed or left.` };
    if (capableEpoch(member.tags) === undefined) {
      return { error: `${to} has no registry. It is Serf's agent, or has not opened one.` };
    }
    const { nonce, ...fields } = request;
    if (nonce !== undefined) log.info({ to, ...fields }, 'sending an admin request');
    const query = {
      ...withJson(adminQuery, request),
      filters: [{ kind: 'nodes', names: [to] }],
      requestAck: true,
      relayFactor: 1,
      timeoutMs: 2 * this.#spreadMs,
    } as const;
    const heard: { isAcked?: true; answer?: AdminAnswer } = {};
    for (let tries = 0; tries < adminTriesMax && heard.answer === undefined; tries += 1) {
      await commands.admit('send an admin request', undefined);
      await commands.run(query, {
        progress: ({ from, payload }) => {
          if (from !== to) return;
          heard.isAcked = true;
          const answer = payload && jsonIn(payload);
          if (isAdminAnswer(answer)) heard.answer = answer;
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

  /** How long gossip takes to bring a query to all members. */
  get #spreadMs(): number {
    const { node, internals } = this.#setting;
    return paceOf(node.members.size, internals.timing.gossipIntervalMs).waitMs;
  }

  async #answerTo({ payload, from }: ReceivedQuery): Promise<AdminAnswer | undefined> {
    const { node, allowRemoteAdmin } = this.#setting;
    const request = jsonIn(payload.subarray(adminQuery.payload.length));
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

  async #take({ nonce, ...request }: AdminRequest, through: string): Promise<AdminAnswer> {
    const { node, internals } = this.#setting;
    if (internals.idSuffix !== undefined && request.id === undefined) {
      return { error: `Several processes share ${node.name}. Name one instance with -service.` };
    }
    const answer =
      nonce === undefined
        ? this.#nonces.issue(request)
        : await this.#nonces.redeem(nonce, request, () => this.#run(request, through));
    return answer.error === undefined ? answer : { error: `${node.name}: ${answer.error}` };
  }

  /** Never rejects. */
  async #run(request: AdminRequest, through: string): Promise<AdminAnswer> {
    const { log } = this.#setting.internals;
    try {
      // The cast is safe: the registry names the owner in its constructor.
      const answer = await (this.#owner as Owner).carryOut(request, through);
      log.warn({ through, ...request }, 'an admin request was carried out');
      // A give-up that found no waiting partition would read as a loss of data.
      if (answer.partitions === encodeSet([])) return answer;
      this.#announce(request, through).catch((err: unknown) => {
        log.warn({ err }, 'the members could not be told of an admin request');
      });
      return answer;
    } catch (err) {
      log.warn({ through, ...request, err }, 'an admin request has failed');
      return { error: errorMessage(err).slice(0, adminTextLengthMax) };
    }
  }

  async #announce({ action, id, reason }: AdminRequest, through: string): Promise<void> {
    const { commands } = this.#setting.internals;
    const record: AuditRecord = {
      action,
      id,
      reason: reason?.slice(0, adminTextLengthMax),
      through,
    };
    await commands.admit('announce an admin request', undefined);
    await commands.run({
      ...withJson(auditQuery, record),
      filters: [],
      requestAck: false,
      relayFactor: 0,
      timeoutMs: this.#spreadMs,
    });
  }
}

function withJson({ name, payload }: typeof adminQuery, value: object) {
  const json = new TextEncoder().encode(JSON.stringify(value));
  return { kind: 'query', name, payload: new Uint8Array([...payload, ...json]) } as const;
}

/** Returns `undefined` unless the bytes are JSON. */
function jsonIn(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return undefined;
  }
}

function silenceText(to: string, { nonce }: AdminRequest, isAcked: boolean): string {
  if (nonce !== undefined) {
    return `${to} has not confirmed the request. It may have carried it out, or may begin to within ${nonceMs / 1_000} s.`;
  }
  const causes = isAcked
    ? 'It runs 0.17.0 or earlier, is stopping or blocked, has closed its registry, or is a shared node without that id'
    : 'It is down or cut off';
  return `${to} does not answer, and has done nothing. ${causes}.`;
}
