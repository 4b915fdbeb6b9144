/** The cluster does not notice when a node's main thread is blocked, or its worker thread dies. */
// @module-tag long

import { expect, it } from 'vitest';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startHostedNode } from '../support/nodes/folkmoot-host.ts';
import type { HostedNode } from '../support/nodes/folkmoot-host.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { aliveView, allSee, allSeeStatus } from '../support/agents/view.ts';
import { waitFor } from '../support/results/wait-for.ts';

const blockMs = 20_000;

// The Go agents only watch, so a second version of them would repeat the same checks.
describeWithPeers('a Folkmoot node among Go agents', threadTests, ['debian']);

function threadTests(peer: Peer): void {
  it('is suspected by nobody while its main thread is blocked three times, and misses nothing', async () => {
    await using resources = new Resources();
    const { go1, go2, watcher, subject } = await startCluster(resources, peer);
    const go3 = await startGoAgent({ peer, profile: 'lan', name: 'go-3', join: [go1.address] });
    resources.add(go3);
    const everybody = [go1, go2, go3, watcher, subject];
    await allSee(everybody, aliveView(everybody));

    // Each block hides something that the others see: new tags; a crash; a return and a leave.
    await subject.host.blockDuring(blockMs, async () => {
      await go2.setTags({ role: 'changed' });
      await watcher.setTags({ role: 'changed too' });
      await allSee([go1, watcher], aliveView(everybody));
    });
    await subject.host.blockDuring(blockMs, async () => {
      await go3.kill();
      await allSeeStatus([go1, watcher], 'go-3', 'failed');
    });
    await subject.host.blockDuring(blockMs, async () => {
      await go3.start();
      await go3.join(go1.address);
      await allSee([go1, watcher], aliveView(everybody));
      await go2.leave();
      await allSeeStatus([go1, watcher], 'go-2', 'left');
    });

    const left = { ...aliveView([go1, go3, watcher, subject]), 'go-2': gone(go2) };
    await allSee([go1, go3, watcher, subject], left);
    await expectNeverSuspected(subject.name, { agents: [go1, go2, go3], folkmootNodes: [watcher] });
    expect(asLeft(await historyOf(watcher, 'go-2'))).toEqual(
      asLeft(await historyOf(subject, 'go-2')),
    );
    expect(await historyOf(watcher, 'go-3')).toEqual(await historyOf(subject, 'go-3'));
    expect(await historyOf(subject, 'watcher')).toEqual(['member-join', 'member-update']);
    const whole = ['member-join', 'member-update', 'member-leave'];
    expect(asLeft(await historyOf(subject, 'go-2'))).toEqual(whole);
    expect(await historyOf(subject, 'go-3')).toEqual([
      'member-join',
      'member-failed',
      'member-join',
    ]);
  });

  it.each(['exit', 'throw'] as const)(
    'is seen failed by nobody when its worker dies by %s from inside, and goes on under its name',
    async (how) => {
      await using resources = new Resources();
      const { go1, go2, watcher, subject } = await startCluster(resources, peer);
      const everybody = [go1, go2, watcher, subject];
      const before = (await subject.member('subject'))?.incarnation ?? 0;
      await subject.host.killWorkers(how);
      await waitFor(async () => (await subject.stats()).restarts === 1, {
        describe: 'the worker is restarted once',
        deadlineMs: 60_000,
      });
      expect((await subject.member('subject'))?.incarnation).toBeGreaterThan(before);
      // It takes part again: what it says from now on is heard, and what the others say too.
      await subject.setTags({ role: 'restarted' });
      await go1.setTags({ role: 'after' });
      await allSee(everybody, aliveView(everybody));
      expect(await subject.state()).toBe('alive');
      expect(await watcher.events()).not.toContainEqual('member-failed subject');
      for (const go of [go1, go2]) expect(go.log).not.toContain('EventMemberFailed');
      expect(await historyOf(subject, 'go-1')).toEqual(['member-join', 'member-update']);
      expect(await historyOf(subject, 'go-2')).toEqual(['member-join']);
      expect(await historyOf(subject, 'watcher')).toEqual(['member-join']);
    },
  );
}

/**
 * A history that ends with a leave, without the failure that shows for a moment where the news of the end
 * overtook the leave intent on its way: Serf's members see that too.
 */
function asLeft(kinds: readonly string[]): readonly string[] {
  return kinds.filter((kind, at) => kind !== 'member-failed' || kinds[at + 1] !== 'member-leave');
}

interface Cluster {
  readonly go1: GoAgent;
  readonly go2: GoAgent;
  /** A Folkmoot node that nothing happens to. */
  readonly watcher: HostedNode;
  readonly subject: HostedNode;
}

async function startCluster(resources: Resources, peer: Peer): Promise<Cluster> {
  const profile = 'lan';
  const go1 = resources.add(await startGoAgent({ peer, profile, name: 'go-1' }));
  const watcher = resources.add(await startHostedNode({ profile, name: 'watcher' }));
  const subject = resources.add(await startHostedNode({ profile, name: 'subject' }));
  await watcher.join(go1.address);
  await subject.join(go1.address);
  await allSee([go1, watcher, subject], aliveView([go1, watcher, subject]));
  // The last to come, so that both Folkmoot nodes see the whole history of it.
  const go2 = resources.add(
    await startGoAgent({ peer, profile, name: 'go-2', join: [go1.address] }),
  );
  await allSee([go1, go2, watcher, subject], aliveView([go1, go2, watcher, subject]));
  return { go1, go2, watcher, subject };
}

async function expectNeverSuspected(
  name: string,
  {
    agents,
    folkmootNodes,
  }: { readonly agents: readonly GoAgent[]; readonly folkmootNodes: readonly HostedNode[] },
): Promise<void> {
  for (const go of agents) expect(go.log).not.toContain(`Suspect ${name} has failed`);
  for (const folkmoot of folkmootNodes) {
    expect(await folkmoot.suspicions()).not.toContainEqual(`member-suspect ${name}`);
    expect(await folkmoot.events()).not.toContainEqual(`member-failed ${name}`);
  }
}

/** What `member$` told about one member, in order. */
async function historyOf(folkmoot: HostedNode, name: string): Promise<readonly string[]> {
  const events = await folkmoot.events();
  return events
    .filter((event) => event.endsWith(` ${name}`))
    .map((event) => event.split(' ')[0] ?? '');
}

function gone(go: GoAgent): { address: string; tags: GoAgent['tags']; status: string } {
  return { address: go.address, tags: go.tags, status: 'left' };
}
