/** The registry in a cluster with Go agents: Folkmoot nodes agree with each owner, and the Go agents notice nothing. */
// @module-tag long

import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';

import { expect, it } from 'vitest';

import { seededRandom } from '../../src/utils/random.ts';
import type { CheckStatus } from '../../src/model/services/service.ts';
import { codec } from '../../src/wire/codec.ts';
import { Resources } from '../support/processes/resources.ts';
import { complaintsIn, startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { startRegistryMember } from '../support/nodes/registry-member.ts';
import type { KnownInstance, RegistryMember } from '../support/nodes/registry-member.ts';
import { sendAtPace, startTraffic } from '../support/load/traffic.ts';
import { aliveView, allSee, allSeeStatus } from '../support/agents/view.ts';
import { waitFor } from '../support/results/wait-for.ts';

/** Changes of each owner: three hundred within eight seconds. */
const changesEach = 300;
const everyMs = 25;
/** Ids that an owner sets, changes and deletes in turn. */
const idsEach = 30;
const infoEveryMs = 400;

const queues = ['event_queue', 'intent_queue', 'query_queue'] as const;
const statuses: readonly CheckStatus[] = ['passing', 'warning', 'critical'];

describeWithPeers('three Go agents and three Folkmoot registries', (peer) => {
  it('agree on every owner through hundreds of changes, of which the Go agents notice nothing', async () => {
    await using resources = new Resources();
    // With keys as well: the side channel is under them like everything else.
    const encrypt = peer.id === 'debian' ? randomBytes(32).toString('base64') : undefined;
    const { agents, folkmootNodes } = await startCluster(resources, peer, encrypt);
    await waitFor(async () => (await queuesOf(agents)).every((length) => length === 0), {
      describe: 'the queues of the Go agents are empty before anything begins',
      deadlineMs: 60_000,
    });
    const before = agents.map(({ log }) => log.length);
    for (const folkmoot of folkmootNodes) await folkmoot.open();
    await allSee([...agents, ...folkmootNodes], aliveView([...agents, ...folkmootNodes]), 60_000);

    const lengths: number[] = [];
    const watch = startTraffic(infoEveryMs, async () => {
      lengths.push(...(await queuesOf(agents)));
    });
    await Promise.all(folkmootNodes.map((folkmoot, index) => changeAtPace(folkmoot, index)));
    const everything = await agreed(folkmootNodes);
    await watch.stop();
    await expectOutputs(
      folkmootNodes[1],
      everything.find(({ node }) => node === 'moot-1'),
    );

    expect(everything.length).toBeGreaterThan(folkmootNodes.length * 5);
    expect(new Set(everything.map(({ node }) => node)).size).toBe(folkmootNodes.length);
    // How often somebody looked is a matter of the machine's load.
    expect(lengths.length).toBeGreaterThan(agents.length * queues.length);
    expect(new Set(lengths)).toEqual(new Set([0]));
    for (const [index, agent] of agents.entries()) {
      const lines = agent.log.slice(before[index]).split('\n');
      expect(complaintsIn(lines), agent.name).toEqual([]);
      // The capability tag, once for each Folkmoot node: nothing else of the registry is news to a Go agent.
      expect(updatesIn(lines).toSorted(), agent.name).toEqual(
        folkmootNodes.map(({ name }) => name),
      );
      expect(lines.filter((line) => line.includes('user-event'))).toEqual([]);
    }
  });

  it('drop the services of a killed owner, and never bring them back', async () => {
    await using resources = new Resources();
    const { agents, folkmootNodes } = await startCluster(resources, peer);
    const [first, second, victim] = folkmootNodes;
    for (const folkmoot of folkmootNodes) {
      await folkmoot.open();
      await folkmoot.register({ service: 'api', port: 8080 });
      await folkmoot.register({ service: 'old', id: `old-${folkmoot.name}`, port: 9090 });
    }
    await agreed(folkmootNodes);
    await victim.kill();
    const others = [first, second];
    for (const folkmoot of others) {
      const resolvable = await waitFor(() => resolvedWhenFailed(folkmoot, victim.name), {
        describe: `${folkmoot.name} hears that ${victim.name} failed`,
        deadlineMs: 60_000,
      });
      expect(resolvable, `resolved at ${folkmoot.name} in the turn of the news`).toEqual([]);
      expect(nodesOf(await folkmoot.resolve('api'))).toEqual(['moot-1', 'moot-2']);
      expect(nodesOf(await folkmoot.resolve('old'))).toEqual(['moot-1', 'moot-2']);
    }
    await allSeeStatus([...agents, ...others], victim.name, 'failed', 60_000);

    // It comes back as a new life, with no memory and one service less.
    const { name, port } = victim;
    const returned = resources.add(
      await startRegistryMember({ name, port, tags: { role: 'moot' } }),
    );
    await returned.join(agents[0].address);
    await returned.open();
    await returned.register({ service: 'api', port: 8081 });
    await agreed([...others, returned]);
    // What it offers may be heard before the news that it is back.
    await allSee([...agents, ...others], aliveView([...agents, ...others, returned]), 60_000);
    for (const folkmoot of others) {
      expect((await folkmoot.resolve('api')).map(({ node, port: at }) => `${node} ${at}`)).toEqual([
        'moot-1 8080',
        'moot-2 8080',
        'moot-3 8081',
      ]);
      expect(nodesOf(await folkmoot.resolve('old'))).toEqual(['moot-1', 'moot-2']);
    }
    // Go agents say that they could not reach it, if they tried just then. They say nothing else.
    for (const agent of agents) {
      const complaints = complaintsIn(agent.log.split('\n')).filter(
        (line) => !line.includes(victim.address) && !line.includes(victim.name),
      );
      expect(complaints, agent.name).toEqual([]);
    }
  });

  it('cause no member-update if the registry is opened before the join', async () => {
    await using resources = new Resources();
    const agent = resources.add(await startGoAgent({ peer, name: 'go-1', profile: 'lan' }));
    const folkmoot = resources.add(
      await startRegistryMember({ name: 'moot-1', tags: { role: 'moot' } }),
    );
    await folkmoot.open();
    await folkmoot.register({ service: 'api', port: 8080 });
    await folkmoot.join(agent.address);
    await allSee([agent, folkmoot], aliveView([agent, folkmoot]), 60_000);
    await folkmoot.register({ service: 'log', port: 8081 });
    // The last thing that the agent hears of: whatever came before it is in its log.
    await folkmoot.kill();
    await allSeeStatus([agent], folkmoot.name, 'failed', 60_000);
    const lines = agent.log.split('\n');
    expect(lines.some((line) => line.includes('EventMemberJoin: moot-1'))).toBe(true);
    expect(updatesIn(lines)).toEqual([]);
  });

  it('would reveal a stray catalogue message, because a Go agent logs it', async () => {
    await using resources = new Resources();
    const agent = resources.add(await startGoAgent({ peer, name: 'go-1', profile: 'lan' }));
    const message = { kind: 'catalogue-pull', isComplete: true, heads: [] } as const;
    const payload = codec.encodeSerf(message);
    await sendPacket(agent.port, codec.encode({ kind: 'user', payload }));
    const [complaint] = await waitFor(
      () => {
        const complaints = complaintsIn(agent.log.split('\n'));
        return complaints.length > 0 ? complaints : undefined;
      },
      { describe: 'the Go agent complains of what it does not know' },
    );
    expect(complaint).toContain('200');
  });
});

/** One packet to a port of this machine, from nobody in particular. */
async function sendPacket(port: number, bytes: Uint8Array): Promise<void> {
  const socket = createSocket('udp4');
  try {
    await new Promise((resolve) => {
      socket.send(bytes, port, '127.0.0.1', resolve);
    });
  } finally {
    socket.close();
  }
}

interface Cluster {
  readonly agents: readonly [GoAgent, GoAgent, GoAgent];
  readonly folkmootNodes: readonly [RegistryMember, RegistryMember, RegistryMember];
}

/** All see all; no registry is open yet. */
async function startCluster(resources: Resources, peer: Peer, encrypt?: string): Promise<Cluster> {
  const key = encrypt === undefined ? {} : { encrypt };
  const startGo = async (name: string, join: readonly string[]): Promise<GoAgent> =>
    resources.add(
      await startGoAgent({ peer, name, profile: 'lan', tags: { role: 'go' }, join, ...key }),
    );
  const startFolkmoot = async (name: string, join: string): Promise<RegistryMember> => {
    const folkmoot = resources.add(
      await startRegistryMember({ name, tags: { role: 'moot' }, ...key }),
    );
    await folkmoot.join(join);
    return folkmoot;
  };
  const go1 = await startGo('go-1', []);
  const folkmoot1 = await startFolkmoot('moot-1', go1.address);
  const go2 = await startGo('go-2', [folkmoot1.address]);
  const folkmoot2 = await startFolkmoot('moot-2', go2.address);
  const go3 = await startGo('go-3', [folkmoot2.address]);
  const folkmoot3 = await startFolkmoot('moot-3', go3.address);
  const everybody = [go1, go2, go3, folkmoot1, folkmoot2, folkmoot3];
  await allSee(everybody, aliveView(everybody), 90_000);
  return { agents: [go1, go2, go3], folkmootNodes: [folkmoot1, folkmoot2, folkmoot3] };
}

/**
 * Registers, changes, lets checks flap and deregisters, as the seed has it. What concerns one instance goes
 * one after the other; what concerns several need not wait for the owner's budget of changes.
 */
async function changeAtPace(folkmoot: RegistryMember, seed: number): Promise<void> {
  const random = seededRandom(seed + 1);
  const draw = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
  const ids = Array.from({ length: idsEach }, (_, index) => `instance-${index}`);
  const present = new Set<string>();
  const latest = new Map<string, Promise<void>>();
  await sendAtPace(changesEach, everyMs, async (count) => {
    const id = draw(ids);
    const change = nextChange(folkmoot, { id, count, isPresent: present.has(id), draw });
    if (change.isPresent) present.add(id);
    else present.delete(id);
    const before = latest.get(id) ?? Promise.resolve();
    latest.set(
      id,
      before.then(() => change.make()),
    );
  });
  await Promise.all(latest.values());
}

interface Turn {
  readonly id: string;
  readonly count: number;
  readonly isPresent: boolean;
  readonly draw: <T>(from: readonly T[]) => T;
}

interface Change {
  /** Whether the instance is there afterwards. */
  readonly isPresent: boolean;
  make(): Promise<void>;
}

function nextChange(folkmoot: RegistryMember, { id, count, isPresent, draw }: Turn): Change {
  const meta = { count: `${count}` };
  if (!isPresent) {
    const checks = [{ name: 'beat', ttlMs: 600_000, initialStatus: 'passing' }] as const;
    const input = { service: draw(['api', 'log', 'web']), id, port: 1 + count, meta, checks };
    return { isPresent: true, make: () => folkmoot.register(input) };
  }
  const status = draw(statuses);
  const kind = draw(['report', 'report', 'update', 'update', 'deregister'] as const);
  if (kind === 'deregister') return { isPresent: false, make: () => folkmoot.deregister(id) };
  const isReport = kind === 'report';
  return {
    isPresent: true,
    make: () =>
      isReport ? folkmoot.report(id, 'beat', status) : folkmoot.update(id, { meta, weight: count }),
  };
}

/** The owner is asked for what its check said, across the cluster. */
async function expectOutputs(
  asker: RegistryMember,
  instance: KnownInstance | undefined,
): Promise<void> {
  if (instance === undefined) throw new Error('nothing is offered to ask for');
  const outputs = await asker.outputs(instance);
  const verdict = ({ name, status }: { name: string; status: string }) => ({ name, status });
  expect(outputs.map(verdict)).toEqual(instance.checks.map(verdict));
}

/** Waits until each Folkmoot node knows exactly what each owner offers, to the version; returns all of it. */
async function agreed(folkmootNodes: readonly RegistryMember[]): Promise<readonly KnownInstance[]> {
  return await waitFor(
    async () => {
      const offered = (await Promise.all(folkmootNodes.map((folkmoot) => folkmoot.own()))).flat();
      for (const folkmoot of folkmootNodes)
        expect(await folkmoot.catalogue(), folkmoot.name).toEqual(offered);
      return offered;
    },
    { describe: 'all Folkmoot nodes know what each owner offers', deadlineMs: 60_000 },
  );
}

async function resolvedWhenFailed(
  folkmoot: RegistryMember,
  name: string,
): Promise<readonly string[] | undefined> {
  return (await folkmoot.failures()).find((failure) => failure.name === name)?.resolved;
}

/** The lengths of all Serf queues of all agents, by `serf info`. */
async function queuesOf(agents: readonly GoAgent[]): Promise<readonly number[]> {
  const infos = await Promise.all(agents.map((agent) => agent.serf('info', '-format=json')));
  return infos.flatMap((info) => {
    const { serf } = JSON.parse(info) as { readonly serf: Readonly<Record<string, string>> };
    return queues.map((queue) => Number(serf[queue]));
  });
}

/** The members of which a Go agent was told that they changed, once for each time. */
function updatesIn(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => /serf: EventMemberUpdate: (\S+)/.exec(line)?.[1] ?? []);
}

function nodesOf(instances: readonly KnownInstance[]): readonly string[] {
  return instances.map(({ node }) => node);
}
