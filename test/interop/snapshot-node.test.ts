/** A Folkmoot node and a Go agent can each restart from the other's snapshot file. */
// @module-tag long

import { expect, it } from 'vitest';
import type { NodeOptions } from 'folkmoot';
import { Program, makePlace, untilFileSays } from '../support/snapshot/snapshot-place.ts';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { allSeeStatus } from '../support/agents/view.ts';
import { waitFor } from '../support/results/wait-for.ts';

describeWithPeers('a snapshot file of a running node', (peer) => {
  it('of a killed Folkmoot node brings a Go agent back in its place, and the reverse, and no event comes twice', async () => {
    await using resources = new Resources();
    const fixture = await makeFixture(resources, peer);
    const { one, place } = fixture;
    const folkmoot = resources.add(new Program(fixture.folkmoot, { join: [one.address] }));
    await folkmoot.says('up');
    await one.emit('first');
    await waitFor(() => folkmoot.events.length === 1, {
      describe: 'the Folkmoot node hears the event',
    });
    await untilFileSays(place, ({ nodes, clocks }) => {
      expect(Object.keys(nodes).toSorted()).toEqual(['n', 'one']);
      expect(clocks[1]).toBe(timeOf(folkmoot.events[0]));
    });
    await folkmoot.kill();
    await one.emit('second');

    const go = resources.add(await startGoAgent(fixture.go));
    await allSeeStatus([one, go], 'n', 'alive');
    await allSeeStatus([go], 'one', 'alive');
    await hears(go, 'second');
    expect(go.log).not.toContain('user-event: first');
    await one.emit('third');
    await hears(go, 'third');
    // A Go agent writes only when something happens half a second after its last write.
    await waitFor(
      async () => {
        await one.emit('tick');
        return (place.state.clocks[1] ?? 0) > 3;
      },
      { describe: 'the Go agent has written', everyMs: 300 },
    );
    await go.kill();
    await allSeeStatus([one], 'n', 'failed');
    await one.emit('fourth');

    const back = resources.add(new Program(fixture.folkmoot));
    await back.says('member-join one');
    await allSeeStatus([one], 'n', 'alive');
    await waitFor(() => names(back).includes('fourth'), {
      describe: 'the Folkmoot node hears what it missed',
    });
    await one.emit('fifth');
    await waitFor(() => names(back).includes('fifth'), {
      describe: 'the Folkmoot node hears what is new',
    });
    // What the Go agent had not written yet when it was killed may come again, nothing older.
    expect(names(back).filter((name) => name !== 'tick')).toEqual(['fourth', 'fifth']);
  });

  it('of a node that left, Folkmoot or Go, makes the other rejoin nobody', async () => {
    await using resources = new Resources();
    const fixture = await makeFixture(resources, peer);
    const { one, place } = fixture;
    const folkmoot = resources.add(
      new Program(fixture.folkmoot, { join: [one.address], onSignal: 'leave' }),
    );
    await folkmoot.says('up');
    folkmoot.signal('SIGUSR2');
    await folkmoot.ended;
    await allSeeStatus([one], 'n', 'left');
    expect(place.state.nodes).toEqual({});

    const go = resources.add(await startGoAgent(fixture.go));
    expect(Object.keys(await go.view())).toEqual(['n']);
    expect(go.log).not.toContain('Attempting re-join');
    await go.join(one.address);
    await allSeeStatus([one], 'n', 'alive');
    await go.leave();
    await allSeeStatus([one], 'n', 'left');

    const back = resources.add(new Program(fixture.folkmoot));
    await back.says('up');
    await one.emit('unheard');
    expect(back.lines).not.toContain('member-join one');
    expect((await one.view())['n']?.status).toBe('left');
  });

  it('of a node that left brings the other back if that rejoins after a leave', async () => {
    await using resources = new Resources();
    const fixture = await makeFixture(resources, peer, true);
    const { one } = fixture;
    const folkmoot = resources.add(
      new Program(fixture.folkmoot, { join: [one.address], onSignal: 'leave' }),
    );
    await folkmoot.says('up');
    folkmoot.signal('SIGUSR2');
    await folkmoot.ended;
    await allSeeStatus([one], 'n', 'left');

    const go = resources.add(await startGoAgent(fixture.go));
    await allSeeStatus([go], 'one', 'alive');
    await allSeeStatus([one], 'n', 'alive');
    await go.leave();
    await allSeeStatus([one], 'n', 'left');

    const back = resources.add(new Program(fixture.folkmoot));
    await back.says('member-join one');
    await allSeeStatus([one], 'n', 'alive');
  });
});

/** A Go agent that stays, and the same name, port and file for whoever takes the other place. */
async function makeFixture(resources: Resources, peer: Peer, rejoinAfterLeave = false) {
  const place = resources.add(await makePlace());
  const one = resources.add(await startGoAgent({ peer, name: 'one' }));
  const port = await freePort('127.0.0.1');
  const snapshot = { path: place.path, rejoinAfterLeave };
  const folkmoot: NodeOptions = { name: 'n', bind: `127.0.0.1:${port}`, snapshot };
  const config = { snapshot_path: place.path, rejoin_after_leave: rejoinAfterLeave };
  return { place, one, folkmoot, go: { peer, name: 'n', port, config } };
}

async function hears(go: GoAgent, event: string): Promise<void> {
  await waitFor(() => go.log.includes(`user-event: ${event}`), {
    describe: `the Go agent hears of ${event}`,
  });
}

function names({ events }: Program): readonly string[] {
  return events.map((event) => event.split(' ')[0] ?? '');
}

function timeOf(event = ''): number {
  return Number(event.split(' ')[1]);
}
