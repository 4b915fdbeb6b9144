// A leader election with a property test. --fault adds a bug to the election, and the test finds it:
//   node leader-election.mjs --fault
// Packages: folkmoot, fast-check
import * as fc from 'fast-check';
import { startCluster } from 'folkmoot/testing';
import { schedules } from 'folkmoot/testing/fast-check';

const hasFault = process.argv.includes('--fault');

/** The leader is the live server whose name sorts first. */
const elect = (node) => {
  const election = { leader: node.name };
  const gone = new Set();
  node.member$.subscribe(({ kind, members }) => {
    for (const { name } of members) {
      if (kind === 'member-failed' || kind === 'member-leave') gone.add(name);
      // The deliberate bug: with --fault, a server that was gone once is never elected again.
      else if (!hasFault) gone.delete(name);
    }
    const candidates = [...node.members.keys()].filter((name) => !gone.has(name));
    [election.leader] = candidates.sort((a, b) => (a < b ? -1 : 1));
  });
  return election;
};

const oneLeader = fc.property(schedules({ nodes: 5 }), async (schedule) => {
  const cluster = await startCluster(schedule, elect);
  await cluster.play(schedule);
  await cluster.settle();
  const leaders = new Set([...cluster.apps.values()].map(({ leader }) => leader));
  if (leaders.size !== 1) throw new Error(`There are ${leaders.size} leaders.`);
});

// A fixed seed makes the test try the same schedules in every run.
await fc.assert(oneLeader, { numRuns: 100, seed: 1 });
console.log('One leader after each of 100 schedules of faults.');
