/** New tags and forced leaves take effect at once, reach the members, and are answered when their gossip ends. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { capabilityKey } from '../../../src/catalogue/capability.ts';
import { catalogueDefaults } from '../../../src/catalogue/settings.ts';
import type { Command } from '../../../src/core/input.ts';
import { formatAddress } from '../../../src/model/address.ts';
import { metaBytesMax } from '../../../src/model/message-bounds.ts';
import { codec } from '../../../src/wire/codec.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd, dead, tagsOf } from './messages.ts';
import { Scene, outcomeOf } from './scene.ts';

it('a node takes and announces new tags if they fit, and otherwise keeps the old ones', () => {
  const longest = metaBytesMax - (codec.encodeTags(tagsOf('x'.repeat(300))).length - 300);
  const lengths = fc.array(fc.constantFrom(1, 2, longest, longest + 1), { minLength: 1 });
  const property = fc.property(lengths, (story) => {
    const scene = new Scene().meet('b');
    let tags = tagsOf(undefined);
    for (const length of story) {
      scene.advance(2_000);
      scene.clear();
      const [previousTags, wanted] = [tags, tagsOf('x'.repeat(length))];
      const call = scene.command({ kind: 'set-tags', tags: wanted });
      scene.advance(2_000);
      const fits = length <= longest;
      if (fits) tags = wanted;
      expect(outcomeOf(call)).toBe(fits ? 'ok' : 'ERR_TAGS_SIZE');
      expect(scene.member('a')?.tags).toEqual(tags);
      expect(scene.facts('member-updated')).toMatchObject(fits ? [{ previousTags }] : []);
      expect(scene.sent('alive')[0]?.meta).toEqual(fits ? codec.encodeTags(tags) : undefined);
    }
  });
  fc.assert(property, { numRuns: cases(200) });
});

const commands = fc.constantFrom<Command>(
  { kind: 'set-tags', tags: tagsOf('web') },
  { kind: 'force-leave', name: 'x', prune: false },
);
const endings = fc.constantFrom('spreads', 'times out', 'is alone', 'is left alone');

it('a command is answered once: after its gossip, at its timeout, or when nobody is there to tell', () => {
  const property = fc.property(commands, endings, (command, ending) => {
    const broadcastTimeoutMs = ending === 'times out' ? 10 : 5_000;
    const peers = crowd(ending === 'is alone' ? 0 : 2);
    const scene = new Scene({ broadcastTimeoutMs }).meet(...peers);
    scene.advance(2_000);
    scene.clear();
    const startedAt = scene.now;
    const call = scene.command(command);
    if (ending === 'is left alone') scene.hear(...peers.map((name) => dead(name, 1, name)));
    scene.advance(6_000);
    const lastAt = scene.sent(command.kind === 'set-tags' ? 'alive' : 'leave-intent').at(-1)?.at;
    const at = { spreads: lastAt, 'times out': startedAt + 10 }[ending as string] ?? startedAt;
    expect([outcomeOf(call), call.at]).toEqual([ending === 'times out' ? 'ERR_TIMEOUT' : 'ok', at]);
  });
  fc.assert(property, { numRuns: cases(500) });
});

const forcedLeaves = fc.record({
  standing: fc.constantFrom(undefined, 'alive', 'failed', 'left', 'itself'),
  prune: fc.boolean(),
  others: fc.nat(2),
});

it('a forced leave ends a failure, and prunes a member only once it is gone', () => {
  const property = fc.property(forcedLeaves, ({ standing, prune, others }) => {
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
    const gone = known && !prune ? 'left' : undefined;
    expect(scene.status(name)).toBe(
      { alive: 'leaving', itself: 'alive' }[String(standing)] ?? gone,
    );
    expect(scene.engine.clocks.memberTime).toBeGreaterThan(memberTime);
    expect(scene.member(name)?.goneSince).toBe(prune ? undefined : goneSince);
    // As in Serf, the only other member does not hear of a plain forced leave.
    const isTold = others > 0 || (standing === 'alive' && prune);
    const [told] = scene.sent('leave-intent');
    expect(told && [told.node, told.time, told.prune]).toEqual(
      isTold ? [name, memberTime, prune] : undefined,
    );
    if (standing !== 'alive') return;
    scene.hear(dead('x', 1, 'x'));
    expect(scene.status('x')).toBe(prune ? undefined : 'left');
  });
  fc.assert(property, { numRuns: cases(1_500) });
});

it('a prune ends when the member refutes it or returns', () => {
  const ways = fc.constantFrom('refutes', 'repeats an old join', 'returns');
  const property = fc.property(ways, (way) => {
    const scene = new Scene().meet('b', 'x');
    scene.hear({ kind: 'leave-intent', node: 'x', time: 5, prune: true });
    const cause = { kind: 'intent', time: 5, via: formatAddress(addressOf('w')) };
    expect(scene.facts('member-leaving')).toMatchObject([{ cause }]);
    if (way === 'returns') scene.hear(dead('x', 1, 'x'));
    else scene.hear({ kind: 'join-intent', node: 'x', time: way === 'refutes' ? 6 : 5 });
    scene.hear(alive('x', { incarnation: 2 }), dead('x', 2, 'x'));
    expect(scene.status('x')).toBe(way === 'repeats an old join' ? undefined : 'failed');
    for (const { reason } of scene.facts('member-reaped')) expect(reason).toBe('prune');
  });
  fc.assert(property, { numRuns: cases(150) });
});

it('new tags keep the tag that announces the registry, once the registry is open', () => {
  const property = fc.property(fc.boolean(), fc.constantFrom('web', undefined), (isOpen, role) => {
    const scene = new Scene();
    if (isOpen)
      scene.command({ kind: 'open-catalogue', start: { epoch: 1, limits: catalogueDefaults } });
    const announced = scene.member('a')?.tags ?? [];
    scene.command({ kind: 'set-tags', tags: tagsOf(role) });
    expect(scene.member('a')?.tags).toEqual(new Map([...tagsOf(role), ...announced]));
    expect(scene.member('a')?.tags.has(capabilityKey)).toBe(isOpen);
  });
  fc.assert(property, { numRuns: cases(100) });
});
