/** Pings of various sizes between real nodes, over UDP and TCP. */

import { describe, expect, it } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed, runtimes } from '../../support/nodes/embedded.ts';

describe.each(runtimes)('with the %s runtime', (runtime) => {
  it.each([{}, { encryptKey: Buffer.alloc(32, 1), label: 'blue' }])(
    'a ping is acknowledged, by a packet and by a stream, small and large: %j',
    async (security) => {
      await using a = await embed('a', { runtime, ...security });
      await using b = await embed('b', { runtime, ...security });
      await b.join([at(a)]);
      for (const over of ['udp', 'tcp'] as const) {
        for (const bytes of [1, 1_400, 60_000]) {
          const { rttMs, fault } = await b.ping('a', { over, bytes, timeoutMs: 20_000 });
          expect({ over, bytes, fault }).toEqual({ over, bytes, fault: undefined });
          expect(rttMs).toBeGreaterThanOrEqual(0);
        }
      }
      expect((await a.stats()).wireDrops).toEqual({});
    },
  );

  it('an unanswered ping reports the reason, and invalid options are refused', async () => {
    await using a = await embed('a', { runtime });
    const b = await embed('b', { runtime, bind: `127.0.0.1:${await freePort('127.0.0.1')}` });
    await b.join([at(a)]);
    await waitFor(() => a.members.has('b'), { describe: 'a sees b' });
    await b.shutdown();
    expect(await a.ping('b', { timeoutMs: 200 })).toMatchObject({ fault: { reason: 'timeout' } });
    expect(await a.ping('b', { over: 'tcp' })).toMatchObject({ fault: { reason: 'refused' } });
    for (const refused of [
      () => a.ping('nobody'),
      () => a.ping(1 as never),
      () => a.ping('b', { bytes: 0 }),
      () => a.ping('b', { over: 'ip' as never }),
      () => a.ping('b', { timeoutMs: -1 }),
    ]) {
      await expect(refused()).rejects.toMatchObject({ code: 'ERR_OPTION' });
    }
  });
});
