/**
 * Resolves a name conflict by Serf's majority vote. Each member votes for the address that it has stored for the name.
 * A node that gets no majority shuts down. Unlike Serf, Folkmoot starts a vote only if the other node answers. Otherwise
 * a node that has moved could lose its name to its own dead process.
 */

import { ipFromBytes } from '../../model/addresses/address.ts';
import type { PingScope, QueryScope, Writes } from '../scopes.ts';
import { checkAddress } from '../detection/address-checks.ts';
import { internalQueries } from '../messaging/internal-query-names.ts';
import type { Queries } from '../messaging/queries.ts';

type Scope = QueryScope & PingScope;

export class NameVote {
  #isChecking = false;
  #isVoting = false;

  /** Called after each engine step. Checks whether a node answers at another address that is said to have this name. */
  consider(ctx: Scope & Writes<'conflictingAddress'>, queries: Queries): void {
    const { conflictingAddress } = ctx;
    ctx.conflictingAddress = undefined;
    if (conflictingAddress === undefined || this.#isChecking || this.#isVoting) return;
    const target = { name: ctx.options.name, ...conflictingAddress };
    this.#isChecking = checkAddress(ctx, target, (outcome) => {
      this.#isChecking = false;
      if (outcome === 'acked' && ctx.localState === 'alive') this.#dispute(ctx, queries);
    });
  }

  #dispute(ctx: Scope, queries: Queries): void {
    ctx.noteThrottled('error', 'another node uses the name of this node', {
      member: ctx.options.name,
    });
    if (!ctx.options.nameConflictResolution) return;
    this.#isVoting = true;
    let matching = 0;
    const request = {
      name: internalQueries.conflict,
      payload: ctx.codec.encodeText(ctx.options.name),
      filters: [],
      requestAck: false,
      relayFactor: 0,
      timeoutMs: undefined,
    };
    const asked = queries.ask(ctx, request, {
      onAck: () => {},
      onResponse: (_from, payload) => {
        if (isForThisNode(ctx, payload)) matching += 1;
      },
      onDone: ({ responses }) => {
        this.#isVoting = false;
        judge(ctx, matching, responses.length);
      },
    });
    this.#isVoting = typeof asked === 'number';
  }
}

function isForThisNode(ctx: Scope, payload: Uint8Array): boolean {
  const decoded = ctx.codec.decodeSerf(payload);
  if (!decoded.ok || decoded.value.kind !== 'conflict-response') return false;
  const { member } = decoded.value;
  if (member?.address === undefined || member.address === null) return false;
  const { ip, port } = ctx.options.advertise;
  return ipFromBytes(member.address) === ip && member.port === port;
}

function judge(ctx: Scope, matching: number, responses: number): void {
  // If nobody voted, this node keeps running. In Serf, both nodes of a two-node cluster shut down in this case.
  const isMajority = responses === 0 || matching >= Math.floor(responses / 2) + 1;
  ctx.note(isMajority ? 'info' : 'error', 'name conflict settled', {
    member: ctx.options.name,
    outcome: isMajority ? 'stay' : 'give up',
    matching,
    responses,
  });
  if (!isMajority) ctx.outputs.push({ kind: 'name-lost', matching, responses });
}
