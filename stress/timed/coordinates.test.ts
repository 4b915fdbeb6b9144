import { expect, it } from 'vitest';
import { learnDistances } from '../../test/interop/distances.ts';
import { describeWithPeers } from '../../test/support/machine/peers.ts';

describeWithPeers('a Serf agent and two Folkmoot nodes', (peer) => {
  it('each estimate every round trip within 20 %', async () => {
    await learnDistances(peer, (estimate = NaN, { rtt }, what) => {
      expect(Math.abs(estimate - rtt) / rtt, what).toBeLessThan(0.2);
    });
  });
});
