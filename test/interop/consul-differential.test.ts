/** Drawn requests get the same answers from Consul and Folkmoot; `npm run stress -- consul` draws 2,000 sequences. */
// @module-tag long

import { expect, it, vi } from 'vitest';

import consul from '../../stress/consul.ts';
import { consulPeer } from '../support/servers/consul-server.ts';
import { seedOr } from '../support/runner/seed.ts';

it.skipIf(consulPeer?.status !== 'ready')(
  'two agents answer drawn registrations, reports, maintenance, restarts and reads as Consul does',
  async () => {
    // It tells how far it is.
    vi.spyOn(console, 'log').mockReturnValue();
    const small = { sequences: 25, atOnce: 25, seed: seedOr(1), shrink: 0 };
    const { ok, lines } = await consul.run({ ...consul.options, ...small });
    expect(ok, lines.join('\n')).toBe(true);
  },
);
