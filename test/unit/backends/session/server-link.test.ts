/** The link to a server cleans up after itself. Its pauses keep the process alive. */

import { expect, it } from 'vitest';

import { resolveServerOptions } from '../../../../src/backends/settings/server-options.ts';
import { openServerRegistry } from '../../../../src/backends/server-registry.ts';
import { FakeClock } from '../../../support/fakes/fake-clock.ts';
import { FakeServer } from '../../../support/fakes/fake-backend.ts';

it('a registry that closes just after it has connected leaves no pause running', async () => {
  const signals: (AbortSignal | undefined)[] = [];
  const pauseUntilAborted = (_ms: number, signal: AbortSignal | undefined): Promise<void> =>
    new Promise((_resolve, reject) => {
      signals.push(signal);
      signal?.addEventListener('abort', () => reject(new Error('aborted')));
    });
  const registry = await openServerRegistry(
    new FakeServer().connect(),
    resolveServerOptions({ name: 'a', logger: false }),
    { clock: new FakeClock(), random: () => 0.5, pause: pauseUntilAborted },
  );
  await registry.close();
  expect(signals).not.toEqual([]);
  expect(signals.filter((signal) => signal?.aborted !== true)).toEqual([]);
});
