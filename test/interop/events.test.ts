/** Each user event reaches every Go agent and every Folkmoot node once. */

import { expect, it } from 'vitest';
import { at } from '../support/nodes/embedded.ts';
import { Resources } from '../support/processes/resources.ts';
import {
  expectAllHear,
  startGoHearer,
  startMixedCluster,
  startFolkmootHearer,
} from '../support/agents/mixed-cluster.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { sendAtPace } from '../support/load/traffic.ts';
import { waitFor } from '../support/results/wait-for.ts';

const eventsEach = 200;

/**
 * Thirty events a second from two senders together. A Go agent cannot take much more than fifty a second:
 * what it loses then waits for a push/pull.
 */
const everyMs = 66;

describeWithPeers('two Go agents and two Folkmoot nodes', (peer) => {
  it('hear two hundred events in a row from each side, each once, with their payloads', async () => {
    await using resources = new Resources();
    const { agents, folkmootNodes, hearers } = await startMixedCluster(resources, { peer });
    const [go1] = agents;
    const [folkmoot1] = folkmootNodes;
    const sent: string[] = [];
    await Promise.all([
      sendAtPace(eventsEach, everyMs, async (count) => {
        await folkmoot1.emit('from-moot', `${count} ü☃`);
        sent.push(`from-moot ${count} ü☃`);
      }),
      sendAtPace(eventsEach, everyMs, async (count) => {
        await go1.emit('from-go', `${count} ü☃`);
        sent.push(`from-go ${count} ü☃`);
      }),
    ]);
    await expectAllHear(hearers, sent);
    const fromFolkmoot = sent.filter((line) => line.startsWith('from-moot'));
    const first = hearers.find(({ name }) => name === folkmoot1.name)?.heard() ?? [];
    expect(first.filter((line) => line.startsWith('from-moot'))).toEqual(fromFolkmoot);
  }); // TestSerf_eventsUser

  it('hear two hundred events in a row that may be coalesced, of a name each, each once', async () => {
    await using resources = new Resources();
    const { agents, folkmootNodes, hearers } = await startMixedCluster(resources, { peer });
    const [, go2] = agents;
    const [, folkmoot2] = folkmootNodes;
    const coalesce: boolean[] = [];
    folkmoot2.event$.subscribe((event) => coalesce.push(event.coalesce));
    const sent: string[] = [];
    await Promise.all([
      sendAtPace(eventsEach, everyMs, async (count) => {
        await folkmoot2.emit(`moot-${count}`, `${count}`, { coalesce: true });
        sent.push(`moot-${count} ${count}`);
      }),
      sendAtPace(eventsEach, everyMs, async (count) => {
        await go2.emit(`go-${count}`, `${count}`, { coalesce: true });
        sent.push(`go-${count} ${count}`);
      }),
    ]);
    await expectAllHear(hearers, sent);
    // What a push/pull brought after all does not say whether it may be coalesced.
    expect(coalesce.filter(Boolean).length).toBeGreaterThan(eventsEach);
  });

  it('the Go agents deliver only the latest of a burst of coalescable events with one name', async () => {
    await using resources = new Resources();
    const { folkmootNodes, hearers } = await startMixedCluster(resources, { peer });
    const agents = hearers.filter(({ name }) => name.startsWith('go'));
    const told: number[] = [];
    // Of events that came by a push/pull a Go agent does not know that it may coalesce them: a burst that
    // falls into one is told in full, so there are three.
    for (const name of ['burst-1', 'burst-2', 'burst-3']) {
      const counts = Array.from({ length: 20 }, (_, index) => `${index + 1}`);
      // Not one after the other: on a busy machine that would be no burst.
      await Promise.all(
        counts.map((count) => folkmootNodes[0].emit(name, count, { coalesce: true })),
      );
      for (const agent of agents) {
        await waitFor(() => agent.heard().includes(`${name} 20`), {
          describe: `${agent.name} hears the last of ${name}`,
          deadlineMs: 60_000,
        });
        told.push(agent.heard().filter((line) => line.startsWith(name)).length);
      }
    }
    expect(told).toContain(1);
    expect(hearers.find(({ name }) => name === 'moot-1')?.heard()).toHaveLength(60);
  }); // TestUserEventCoalesce_Basic

  it('replay earlier events to a late joiner, Go agent or Folkmoot, unless it ignores them', async () => {
    await using resources = new Resources();
    const { agents, folkmootNodes, hearers } = await startMixedCluster(resources, { peer });
    const sent = ['old 1', 'old 2', 'old 3', 'old 4'];
    for (const count of [1, 2]) await folkmootNodes[0].emit('old', `${count}`);
    for (const count of [3, 4]) {
      await agents[0].emit('old', `${count}`);
    }
    await expectAllHear(hearers, sent);
    const lateGo = await startGoHearer(resources, 'go-late', { peer });
    const late = await startFolkmootHearer(resources, 'moot-late', {});
    const fresh = await startFolkmootHearer(resources, 'moot-fresh', {});
    await lateGo.agent.serf('join', '-replay', at(folkmootNodes[1]));
    await late.node.join([agents[1].address]);
    await fresh.node.join([agents[1].address], { ignoreOld: true });
    await expectAllHear([late, lateGo], sent);
    await folkmootNodes[0].emit('new', '5');
    await expectAllHear([fresh], ['new 5']);
    await expectAllHear([late, lateGo, ...hearers], [...sent, 'new 5']);
  }); // TestSerf_Join_IgnoreOld
});
