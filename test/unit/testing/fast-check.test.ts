import { expect, it, vi } from 'vitest';

import { clusters, faults, schedules } from '../../../src/testing/fast-check.ts';

vi.mock('fast-check', async (original) => ({ ...(await original()), __version: '4.3.0' }));

it.each([() => clusters(), () => faults(['a']), () => schedules()])(
  'a generator refuses an older major version of fast-check by name',
  (generate) => {
    expect(generate).toThrow(
      'needs fast-check 5, but 4.3.0 is installed. Run: npm install --save-dev fast-check@5',
    );
  },
);
