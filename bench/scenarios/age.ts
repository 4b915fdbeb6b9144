/** What a cluster at rest pays for the members that have left it. */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';

import { nodeStateNumbers } from '../../src/model/members/member.ts';
import { ownVersions, versionsToBytes } from '../../src/model/members/versions.ts';
import { codec } from '../../src/wire/codec.ts';
import { sealStream } from '../../src/wire/stream.ts';
import { withCluster } from '../agents/cluster.ts';
import { pause } from '../harness/pause.ts';
import type { RunContext, Scenario } from '../harness/scenario.ts';
import { sum } from '../harness/statistics.ts';
import { cpuMs } from '../harness/usage.ts';

const agents = 3;
/** After this time, the gossip about the leaves has ended. */
const settleMs = 180_000;
const measuredMinutes = 3;

export const age: Scenario = {
  name: 'age',
  title: 'At rest: the cost of departed members',
  about:
    'Two clusters of three agents hear of the same leaves, so V8 has compiled the same code in both. The fresh one reaps those members at once. The figures are CPU time per agent and minute.',
  kinds: ['folkmoot'],
  figures: { fresh: { unit: 'ms', better: 'lower' }, old: { unit: 'ms', better: 'lower' } },
  cases: [{ label: '5,000 have left', nodes: 5_000, profile: 'lan' }],
  quickCases: [{ label: '5 have left', nodes: 5, profile: 'lan' }],
  async run(context) {
    const [fresh, old] = await Promise.all([measure(context, '1s'), measure(context, '24h')]);
    return { fresh, old };
  },
};

function measure(context: RunContext, keptFor: string): Promise<number> {
  const { nodes: departed, profile } = context.case;
  const config = { tombstone_timeout: keptFor };
  return withCluster({ ...context, nodes: agents, profile, config }, async (cluster) => {
    await cluster.knit();
    for (const { address } of cluster.agents) {
      const { hostname, port } = new URL(`tcp://${address}`);
      await once(connect(Number(port), hostname).end(leavesOf(departed)).resume(), 'close');
    }
    const usedMs = (): number =>
      sum(cluster.agents.map(({ child }) => cpuMs(child.process.pid ?? 0)));
    await pause(context.isQuick ? 200 : settleMs);
    const beforeMs = usedMs();
    await pause(context.isQuick ? 200 : measuredMinutes * 60_000);
    const tookMs = usedMs() - beforeMs;
    const { length } = await cluster.first.client.members();
    if (keptFor === '24h' && length !== agents + departed) throw new Error(`${length} are listed`);
    return tookMs / agents / measuredMinutes;
  });
}

/** A push/pull in which pods of many deployments join and leave. */
function leavesOf(count: number): Uint8Array {
  const hash = (of: number, length: number): string =>
    createHash('sha1').update(`${of}`).digest('hex').slice(0, length);
  const names = Array.from(
    { length: count },
    (_, at) => `web-${hash(Math.floor(at / 50), 10)}-${hash(at, 6)}`,
  );
  const pod = {
    address: Uint8Array.of(127, 0, 0, 1),
    port: 1,
    meta: new Uint8Array(),
    incarnation: 1,
    versions: versionsToBytes(ownVersions),
  };
  const { alive, left } = nodeStateNumbers;
  const nodes = names.flatMap((name) => [alive, left].map((state) => ({ ...pod, name, state })));
  const userState = codec.encodeSerf({
    kind: 'serf-state',
    time: count,
    statusTimes: new Map(names.map((name, at) => [name, at])),
    leftMembers: names,
    eventTime: 1,
    events: [],
    queryTime: 1,
  });
  const sealing = {
    security: { keyring: undefined, label: '' },
    compression: false,
    isDialer: true,
  };
  return sealStream({ kind: 'push-pull', join: false, nodes, userState }, sealing);
}
