/** New tags and forced leaves take effect at once, reach the members, and are answered when their gossip ends. */

import { expect, it } from 'vitest';
import { capabilityKey } from '../../../../src/catalogue/capability.ts';
import { catalogueDefaults } from '../../../../src/catalogue/settings.ts';
import { formatAddress } from '../../../../src/model/addresses/address.ts';
import { addressOf, alive, crowd, dead, tagsOf } from '../../../support/engine/messages.ts';
import { Harness, outcomeOf } from '../../../support/engine/harness.ts';

it.each([
  { kind: 'set-tags', ending: 'spreads', outcome: 'ok' },
  { kind: 'set-tags', ending: 'times out', outcome: 'ERR_TIMEOUT' },
  { kind: 'set-tags', ending: 'has no receiver', outcome: 'ok' },
  { kind: 'set-tags', ending: 'loses its receivers', outcome: 'ok' },
  { kind: 'force-leave', ending: 'spreads', outcome: 'ok' },
  { kind: 'force-leave', ending: 'times out', outcome: 'ERR_TIMEOUT' },
  { kind: 'force-leave', ending: 'has no receiver', outcome: 'ok' },
  { kind: 'force-leave', ending: 'loses its receivers', outcome: 'ok' },
] as const)(
  '$kind is answered once with $outcome if its gossip $ending',
  ({ kind, ending, outcome }) => {
    const broadcastTimeoutMs = ending === 'times out' ? 10 : 5_000;
    const peers = crowd(ending === 'has no receiver' ? 0 : 2);
    const harness = Harness.withPeers({ broadcastTimeoutMs }).meet(...peers);
    harness.advance(2_000);
    harness.clear();
    const startedAt = harness.now;
    const call = harness.command(
      kind === 'set-tags' ? { kind, tags: tagsOf('web') } : { kind, name: 'x', prune: false },
    );
    if (ending === 'loses its receivers')
      harness.hear('w', ...peers.map((name) => dead(name, 1, name)));
    harness.advance(6_000);
    const lastAt = harness.sends(kind === 'set-tags' ? 'alive' : 'leave-intent').at(-1)?.at;
    const at = { spreads: lastAt, 'times out': startedAt + 10 }[ending as string] ?? startedAt;
    expect([outcomeOf(call), call.at]).toEqual([outcome, at]);
  },
);

it.each([
  { standing: undefined, prune: false, others: 1, status: undefined, isTold: true },
  { standing: undefined, prune: true, others: 0, status: undefined, isTold: false },
  { standing: 'failed', prune: false, others: 2, status: 'left', isTold: true },
  { standing: 'failed', prune: false, others: 0, status: 'left', isTold: false },
  { standing: 'failed', prune: true, others: 1, status: undefined, isTold: true },
  { standing: 'failed', prune: true, others: 0, status: undefined, isTold: false },
  { standing: 'left', prune: false, others: 1, status: 'left', isTold: true },
  { standing: 'left', prune: true, others: 1, status: undefined, isTold: true },
  { standing: 'itself', prune: false, others: 1, status: 'alive', isTold: true },
  { standing: 'itself', prune: true, others: 1, status: 'alive', isTold: true },
  { standing: 'itself', prune: true, others: 0, status: 'alive', isTold: false },
  { standing: 'alive', prune: false, others: 1, status: 'leaving', isTold: true },
  { standing: 'alive', prune: true, others: 2, status: 'leaving', isTold: true },
  { standing: 'alive', prune: true, others: 0, status: 'leaving', isTold: true },
  // As in Serf, the only other member does not hear of a plain forced leave.
  { standing: 'alive', prune: false, others: 0, status: 'leaving', isTold: false },
] as const)(
  'a forced leave marks a failed member as left, and prunes a member only once it is gone: %j',
  ({ standing, prune, others, status, isTold }) => {
    const harness = Harness.withPeers().meet(...crowd(others));
    const name = standing === 'itself' ? 'a' : 'x';
    if (standing !== undefined && standing !== 'itself') harness.meet('x').make('x', standing);
    harness.advance(2_000);
    harness.clear();
    const [{ memberTime }, goneSince] = [harness.engine.clocks, harness.member(name)?.goneSince];
    const call = harness.command({ kind: 'force-leave', name, prune });
    harness.advance(2_000);
    const known = standing !== undefined;
    expect(call.result).toEqual({ ok: true, value: { kind: 'force-leave', known } });
    expect(harness.status(name)).toBe(status);
    expect(harness.engine.clocks.memberTime).toBeGreaterThan(memberTime);
    expect(harness.member(name)?.goneSince).toBe(prune ? undefined : goneSince);
    const [told] = harness.sends('leave-intent');
    expect(told && [told.node, told.time, told.prune]).toEqual(
      isTold ? [name, memberTime, prune] : undefined,
    );
    if (standing !== 'alive') return;
    harness.hear('w', dead('x', 1, 'x'));
    expect(harness.status('x')).toBe(prune ? undefined : 'left');
  },
);

it.each([
  { way: 'refutes', status: 'failed' },
  { way: 'returns', status: 'failed' },
  { way: 'repeats an old join', status: undefined },
] as const)(
  'a pending prune is cancelled only if the member refutes it or returns: %j',
  ({ way, status }) => {
    const harness = Harness.withPeers().meet('b', 'x');
    harness.hear('w', { kind: 'leave-intent', node: 'x', time: 5, prune: true });
    const cause = { kind: 'intent', time: 5, via: formatAddress(addressOf('w')) };
    expect(harness.facts('member-leaving')).toMatchObject([{ cause }]);
    if (way === 'returns') harness.hear('w', dead('x', 1, 'x'));
    else harness.hear('w', { kind: 'join-intent', node: 'x', time: way === 'refutes' ? 6 : 5 });
    harness.hear('w', alive('x', 2), dead('x', 2, 'x'));
    expect(harness.status('x')).toBe(status);
    for (const { reason } of harness.facts('member-reaped')) expect(reason).toBe('prune');
  },
);

it.each([
  { isOpen: true, role: 'web' },
  { isOpen: true, role: undefined },
  { isOpen: false, role: 'web' },
  { isOpen: false, role: undefined },
] as const)(
  'new tags keep the tag that announces the registry, once the registry is open: %j',
  ({ isOpen, role }) => {
    const harness = Harness.withPeers();
    if (isOpen)
      harness.command({ kind: 'open-catalogue', start: { epoch: 1, limits: catalogueDefaults } });
    const announced = harness.member('a')?.tags ?? [];
    harness.command({ kind: 'set-tags', tags: tagsOf(role) });
    expect(harness.member('a')?.tags).toEqual(new Map([...tagsOf(role), ...announced]));
    expect(harness.member('a')?.tags.has(capabilityKey)).toBe(isOpen);
  },
);
