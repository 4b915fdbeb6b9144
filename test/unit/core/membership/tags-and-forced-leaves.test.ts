/** New tags and forced leaves take effect at once, reach the members, and are answered when their gossip ends. */

import { expect, it } from 'vitest';
import { capabilityKey } from '../../../../src/catalogue/capability.ts';
import { catalogueDefaults } from '../../../../src/catalogue/settings.ts';
import { formatAddress } from '../../../../src/model/addresses/address.ts';
import { addressOf, alive, crowd, dead, tagsOf } from '../../../support/engine/scene-messages.ts';
import { Scene, outcomeOf } from '../../../support/engine/scene.ts';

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
    const scene = new Scene({ broadcastTimeoutMs }).meet(...peers);
    scene.advance(2_000);
    scene.clear();
    const startedAt = scene.now;
    const call = scene.command(
      kind === 'set-tags' ? { kind, tags: tagsOf('web') } : { kind, name: 'x', prune: false },
    );
    if (ending === 'loses its receivers') scene.hear(...peers.map((name) => dead(name, 1, name)));
    scene.advance(6_000);
    const lastAt = scene.sent(kind === 'set-tags' ? 'alive' : 'leave-intent').at(-1)?.at;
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
    const scene = new Scene().meet(...crowd(others));
    const name = standing === 'itself' ? 'a' : 'x';
    if (standing !== undefined && standing !== 'itself') scene.meet('x').make('x', standing);
    scene.advance(2_000);
    scene.clear();
    const [{ memberTime }, goneSince] = [scene.engine.clocks, scene.member(name)?.goneSince];
    const call = scene.command({ kind: 'force-leave', name, prune });
    scene.advance(2_000);
    const known = standing !== undefined;
    expect(call.result).toEqual({ ok: true, value: { kind: 'force-leave', known } });
    expect(scene.status(name)).toBe(status);
    expect(scene.engine.clocks.memberTime).toBeGreaterThan(memberTime);
    expect(scene.member(name)?.goneSince).toBe(prune ? undefined : goneSince);
    const [told] = scene.sent('leave-intent');
    expect(told && [told.node, told.time, told.prune]).toEqual(
      isTold ? [name, memberTime, prune] : undefined,
    );
    if (standing !== 'alive') return;
    scene.hear(dead('x', 1, 'x'));
    expect(scene.status('x')).toBe(prune ? undefined : 'left');
  },
);

it.each([
  { way: 'refutes', status: 'failed' },
  { way: 'returns', status: 'failed' },
  { way: 'repeats an old join', status: undefined },
] as const)(
  'a pending prune is cancelled only if the member refutes it or returns: %j',
  ({ way, status }) => {
    const scene = new Scene().meet('b', 'x');
    scene.hear({ kind: 'leave-intent', node: 'x', time: 5, prune: true });
    const cause = { kind: 'intent', time: 5, via: formatAddress(addressOf('w')) };
    expect(scene.facts('member-leaving')).toMatchObject([{ cause }]);
    if (way === 'returns') scene.hear(dead('x', 1, 'x'));
    else scene.hear({ kind: 'join-intent', node: 'x', time: way === 'refutes' ? 6 : 5 });
    scene.hear(alive('x', { incarnation: 2 }), dead('x', 2, 'x'));
    expect(scene.status('x')).toBe(status);
    for (const { reason } of scene.facts('member-reaped')) expect(reason).toBe('prune');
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
    const scene = new Scene();
    if (isOpen)
      scene.command({ kind: 'open-catalogue', start: { epoch: 1, limits: catalogueDefaults } });
    const announced = scene.member('a')?.tags ?? [];
    scene.command({ kind: 'set-tags', tags: tagsOf(role) });
    expect(scene.member('a')?.tags).toEqual(new Map([...tagsOf(role), ...announced]));
    expect(scene.member('a')?.tags.has(capabilityKey)).toBe(isOpen);
  },
);
