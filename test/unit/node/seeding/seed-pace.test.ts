import { describe, expect, it } from 'vitest';

import { waveMsOf } from '../../../../src/node/seeding/seed-pace.ts';

describe('the wait for silent seeds', () => {
  it.each([
    { startMs: 80, waveMs: 250, is: 'half a probe timeout after a quick start' },
    { startMs: 1_200, waveMs: 1_200, is: 'as long as a slow start took' },
    { startMs: 30_000, waveMs: 2_000, is: 'at most four probe timeouts' },
  ])('is $is', ({ startMs, waveMs }) => {
    expect(waveMsOf(500, startMs)).toBe(waveMs);
  });
});
