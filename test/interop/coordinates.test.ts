/** Serf and Folkmoot read each other's coordinates. `property/coordinates` tests the accuracy, in virtual time. */
// @module-tag long

import { expect, it } from 'vitest';
import { profiles } from '../../src/node/options/profiles.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { learnDistances } from './distances.ts';

describeWithPeers('a Serf agent and two Folkmoot nodes', (peer) => {
  it('each learn the delay of every round trip', async () => {
    // A busy machine only lengthens a round trip, and one that outlasts its probe is not used.
    await learnDistances(peer, (estimate, { rttMsMin }, what) => {
      expect(estimate, what).toBeGreaterThan(0.8 * rttMsMin);
      expect(estimate, what).toBeLessThan(profiles.lan.probeIntervalMs);
    });
  });
});
