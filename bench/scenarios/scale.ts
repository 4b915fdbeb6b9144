/** How the cost of changes grows with the cluster. */

import { changeBytes } from '../../test/unit/core/change-bytes.ts';
import type { Case, Samples, Scenario } from '../harness/scenario.ts';
import { Swarm } from '../swarm/swarm.ts';
import { cpuMs, threadCpuMs } from '../harness/usage.ts';

const microseconds = { unit: 'µs', better: 'lower' } as const;
const changes = ['join', 'services', 'tags', 'failure'] as const;

export const scale: Scenario = {
  name: 'scale',
  title: 'Changes among thousands',
  about:
    'The cluster consists of one real Folkmoot process and many simulated members. The table shows the cost of four kinds of change: join, services, tags and failure. First, the simulated members all join at once. Next, each simulated member offers five services, and then changes a tag. Then 30 % of the members fail. After that, one more member fails. This last failure raises the share of failed members above 30 %, so the registry [freezes](../reference/REGISTRY.md#freezing): it keeps returning the instances of failed members. The freeze ends ten seconds after the last failure (the "thaw"). "CPU time" is the CPU time of all threads of the real process, divided by the number of members that the change affects. "Main thread" is measured in the same way, but counts only the main thread. "Blocked" is the longest time for which the main thread was busy without a break. "Sent" is the number of bytes that one member sends when it passes one change on to other members. These bytes are counted in the simulator, not in the real process. During the changes, the real process watches a service that every simulated member offers. The rows `pick` and `resolve` measure lookups of a second service, which one member in ten offers.',
  kinds: ['embedded'],
  figures: {
    ...Object.fromEntries(changes.map((change) => [`${change}, CPU time`, microseconds])),
    ...Object.fromEntries(changes.map((change) => [`${change}, main thread`, microseconds])),
    ...Object.fromEntries(
      changes.map((change) => [`${change}, sent`, { unit: 'B', better: 'lower' }]),
    ),
    ...Object.fromEntries(
      changes.map((change) => [`${change}, blocked`, { unit: 'ms', better: 'lower' }]),
    ),
    'freeze and thaw, blocked': { unit: 'ms', better: 'lower' },
    '`pick`': microseconds,
    '`resolve`': microseconds,
  },
  cases: [30, 300, 3_000, 10_000].map(sizeOf),
  quickCases: [sizeOf(10)],
  async run({ case: { nodes }, isQuick }) {
    const others = nodes - 1;
    const failing = Math.round(0.3 * nodes);
    const swarm = await Swarm.start(others);
    const measure = async (
      change: (typeof changes)[number],
      members: number,
      make: () => Promise<void>,
    ): Promise<Samples> => {
      await swarm.ask('monitor');
      const beforeMs = cpuMs(swarm.pid);
      const mainBeforeMs = threadCpuMs(swarm.pid);
      await make();
      return {
        [`${change}, CPU time`]: ((cpuMs(swarm.pid) - beforeMs) * 1_000) / members,
        [`${change}, main thread`]: ((threadCpuMs(swarm.pid) - mainBeforeMs) * 1_000) / members,
        [`${change}, blocked`]: await swarm.ask('blockedMs'),
      };
    };
    const measureFreeze = async (): Promise<Samples> => {
      await swarm.ask('monitor');
      // A quick run does not wait for the thaw.
      await (isQuick ? swarm.fail(failing + 1) : swarm.freeze(failing + 1));
      return { 'freeze and thaw, blocked': await swarm.ask('blockedMs') };
    };
    try {
      return {
        ...(await measure('join', others, () => swarm.join())),
        ...(await measure('services', others, () => swarm.offer(5))),
        ...(await measure('tags', others, () => swarm.changeTags())),
        '`pick`': await swarm.ask('pickUs'),
        '`resolve`': await swarm.ask('resolveUs'),
        ...(await measure('failure', failing, () => swarm.fail(failing))),
        ...(await measureFreeze()),
        ...Object.fromEntries(
          changes.map((change) => [`${change}, sent`, changeBytes(change, nodes)]),
        ),
      };
    } finally {
      await swarm[Symbol.asyncDispose]();
    }
  },
};

function sizeOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} members`, nodes, profile: 'lan' };
}
