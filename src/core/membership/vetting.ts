/** Asks the user's delegates before nodes are accepted. */

import type { Address } from '../../model/addresses/address.ts';
import { formatAddress, ipFromBytes } from '../../model/addresses/address.ts';
import { sameBytes } from '../../utils/bytes.ts';
import { nodeStateNumbers } from '../../model/members/member.ts';
import type { Member } from '../../model/members/member.ts';
import type { Alive, NodeEntry, PushPull } from '../../model/messages/message.ts';
import { versionsFromBytes } from '../../model/members/versions.ts';
import type { Candidate, Verdict } from './delegate-request.ts';
import { foreignPool } from '../joining/consul-pool.ts';
import type { PendingAlive } from './pending-alive.ts';
import type { Reads, ViewScope } from '../scopes.ts';
import { isAliveOrSuspect } from './census.ts';

type Scope = ViewScope & Reads<'delegateCalls'>;

/**
 * Passes an alive message to `take`, unless the user's delegate rejects the message. The delegate is asked only about a
 * node that is new, has returned, has a new address or has new tags. If the node announces other tags or another
 * address during the call, the verdict does not cover them, so that message goes to `handleAgain`.
 */
export function vetAlive(
  ctx: Scope,
  received: PendingAlive,
  about: { readonly member: Member | undefined; readonly address: Address },
  { take, handleAgain }: Record<'take' | 'handleAgain', (alive: PendingAlive) => void>,
): void {
  const { alive, origin } = received;
  if (!ctx.options.consults.alive || ctx.isSelf(alive.node)) return take(received);
  if (!changesMember(alive, about.member, about.address)) return take(received);
  const pending = ctx.delegateCalls.pendingAlives.get(alive.node);
  if (pending !== undefined) {
    if (alive.incarnation > pending.alive.incarnation)
      ctx.delegateCalls.pendingAlives.set(alive.node, received);
    return;
  }
  ctx.delegateCalls.pendingAlives.set(alive.node, received);
  const candidate = candidateOf(ctx, { ...alive, name: alive.node }, about.address);
  const via = formatAddress(origin.from);
  ctx.delegateCalls.ask(ctx, { kind: 'alive', candidate, via }, nodeBytes, (verdict) => {
    const latest = ctx.delegateCalls.pendingAlives.get(alive.node) ?? received;
    ctx.delegateCalls.pendingAlives.delete(alive.node);
    const isCovered = hasSameTagsAndAddress(alive, latest.alive);
    if (verdict.accept) take(isCovered ? latest : received);
    else ctx.drop('vetoed');
    if (!isCovered) handleAgain(latest);
  });
}

/**
 * During a join, checks that the remote member list belongs to this node's Consul gossip pool. Returns the reason for a
 * mismatch, or `undefined` if the list is acceptable. Without the option `consul`, every list is acceptable.
 */
export function foreignTo(ctx: Scope, { join, nodes }: PushPull): string | undefined {
  const { consulPool } = ctx.options;
  if (consulPool === undefined || !join) return undefined;
  const found = nodes
    .filter(({ name, state }) => state === nodeStateNumbers.alive && !ctx.isSelf(name))
    .map(({ name, meta }) => ({ name, tags: ctx.codec.readMeta(meta).tags }));
  return foreignPool(consulPool, found);
}

/** Estimated size of one member, including tags. The estimate helps to limit the memory of pending delegate calls. */
const nodeBytes = 1024;

/**
 * Asks the user's delegate whether a remote member list may be merged. As in Serf, the delegate is asked only if the
 * push/pull is part of a join.
 *
 * `settle` gets a copy of `remote`, because the receive buffer is reused before the delegate answers.
 */
export function vetMerge(
  ctx: Scope,
  remote: PushPull,
  from: Address,
  settle: (verdict: Verdict, remote: PushPull) => void,
): void {
  if (!ctx.options.consults.merge || !remote.join) return settle({ accept: true }, remote);
  const candidates = remote.nodes
    .filter(({ state }) => state === nodeStateNumbers.alive)
    .flatMap((entry) => {
      const ip = ipFromBytes(entry.address);
      return ip === undefined ? [] : [candidateOf(ctx, entry, { ip, port: entry.port })];
    });
  const via = formatAddress(from);
  const copy = { ...remote, userState: remote.userState.slice() };
  const bytes = copy.userState.length + nodeBytes * copy.nodes.length;
  ctx.delegateCalls.ask(ctx, { kind: 'merge', candidates, via }, bytes, (verdict) =>
    settle(verdict, copy),
  );
}

function changesMember(alive: Alive, member: Member | undefined, address: Address): boolean {
  if (member === undefined || !isAliveOrSuspect(member)) return true;
  const isElsewhere = member.ip !== address.ip || member.port !== address.port;
  return isElsewhere || !sameBytes(member.meta, alive.meta);
}

function hasSameTagsAndAddress(one: Alive, other: Alive): boolean {
  return (
    one.port === other.port &&
    sameBytes(one.address, other.address) &&
    sameBytes(one.meta, other.meta)
  );
}

function candidateOf(
  ctx: Scope,
  entry: Pick<NodeEntry, 'name' | 'meta' | 'versions' | 'incarnation'>,
  address: Address,
): Candidate {
  return {
    name: entry.name,
    ip: address.ip,
    port: address.port,
    tags: ctx.codec.readMeta(entry.meta).tags,
    versions: versionsFromBytes(entry.versions),
    incarnation: entry.incarnation,
  };
}
