/** Checks that the scenarios of `npm run stress` still run and pass, at a small size. */
// @module-tag long

import { execFileSync, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it, vi } from 'vitest';

import kills from '../../stress/kills.ts';
import network from '../../stress/network.ts';
import news from '../../stress/news.ts';
import partitions from '../../stress/partitions.ts';
import starvation from '../../stress/starvation.ts';
import { hasNamespaces } from '../support/machine/peers.ts';
import { newestPeer } from '../support/machine/peer-records.ts';

const script = fileURLToPath(new URL('../../scripts/stress.mjs', import.meta.url));
const hasPeer = newestPeer() !== undefined;

beforeEach(() => {
  // They tell how far they are.
  vi.spyOn(console, 'log').mockReturnValue();
});

it('the command can load every scenario', () => {
  const list = execFileSync(process.execPath, [script], { encoding: 'utf8' });
  expect(list).toContain('virtual-day');
});

it.each([
  { what: 'lacks the programs for all its scenes', args: ['power-loss'], env: { PATH: '' } },
  { what: 'has no trial of the given name', args: ['ports', '--only=mistyped'] },
  { what: 'gets a size that is no number', args: ['false-deaths', '--seeds=many'] },
  { what: 'gets the size 0', args: ['recovery', '--stories=0'] },
])('a scenario that $what runs nothing, and fails', ({ args, env }) => {
  const options = { encoding: 'utf8', env: { ...process.env, ...env } } as const;
  const { status, stdout } = spawnSync(process.execPath, [script, ...args], options);
  expect(stdout).toMatch(/Nothing was run.*\nNOT OK\n$/);
  expect(status).toBe(1);
});

it('a scenario that has run something passes', () => {
  const args = [script, 'recovery', '--stories=1'];
  expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toMatch(/\nok\n$/);
});

describe('at a small size', { tags: 'night' }, () => {
  it.skipIf(!hasPeer).concurrent(
    'members that get CPU time only in bursts cause no false failure of a healthy member',
    async () => {
      const small = { nodes: 5, stressed: 2, seconds: 8, rhythms: '1500/250', kinds: 'folkmoot' };
      const { ok, ran, lines } = await starvation.run({ ...starvation.options, ...small });
      expect(ok, lines.join('\n')).toBe(true);
      expect(ran).toBeGreaterThan(0);
    },
  );

  it.skipIf(!hasPeer).concurrent(
    'lost, duplicated and reordered packets remove no member, and duplicate no event',
    async () => {
      const small = { nodes: 4, seconds: 8, weathers: '0.1/0.2/100', kinds: 'mixed' };
      const { ok, ran, lines } = await network.run({ ...network.options, ...small });
      expect(ok, lines.join('\n')).toBe(true);
      expect(ran).toBeGreaterThan(0);
    },
  );

  it.skipIf(!hasPeer).concurrent(
    'events get to all members of both kinds, and all answers come back',
    async () => {
      const { ok, ran, lines } = await news.run({ nodes: 4, count: 20, kind: 'mixed' });
      expect(ok, lines.join('\n')).toBe(true);
      expect(ran).toBeGreaterThan(0);
    },
  );

  it.skipIf(!hasPeer).concurrent(
    'members that are killed and come back are all there in the end',
    async () => {
      const small = { nodes: 5, untouched: 2, minutes: 0.2, everyMs: 1_000, profile: 'local' };
      const { ok, ran, lines } = await kills.run({ ...kills.options, ...small });
      expect(ok, lines.join('\n')).toBe(true);
      expect(ran).toBeGreaterThan(0);
    },
  );

  it.skipIf(!hasPeer || !hasNamespaces).concurrent(
    'all members see each other again after each network partition',
    async () => {
      const small = { nodes: 4, minutes: 0.2, breakMsMax: 8_000 };
      const { ok, ran, lines } = await partitions.run({ ...partitions.options, ...small });
      expect(ok, lines.join('\n')).toBe(true);
      expect(ran).toBeGreaterThan(0);
    },
  );
});
