/** Runs a simulated cluster under schedules that the installed fast-check generates. */

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { startCluster } from 'folkmoot/testing';
import { schedules } from 'folkmoot/testing/fast-check';

const allMeetAgain = fc.property(schedules({ nodes: 3, kinds: ['cut'] }), async (schedule) => {
  const cluster = await startCluster(schedule, (node) => node);
  await cluster.play(schedule);
  await cluster.settle();
  for (const { members } of cluster.apps.values()) {
    const statuses = [...members.values()].map(({ status }) => status);
    assert.deepEqual(statuses, ['alive', 'alive', 'alive']);
  }
});
await fc.assert(allMeetAgain, { seed: 1, numRuns: 3 });
console.log('whole');
