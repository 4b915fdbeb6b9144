/** Keys of a cluster of Go agents and Folkmoot nodes, rotated from either side while events flow. */
// @module-tag long

import { randomBytes } from 'node:crypto';
import { FolkmootError } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { expect, it } from 'vitest';
import { Resources } from '../support/processes/resources.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { expectAllHear, startMixedCluster } from '../support/agents/mixed-cluster.ts';
import type { MixedCluster } from '../support/agents/mixed-cluster.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { startTraffic } from '../support/load/traffic.ts';
import { waitFor } from '../support/results/wait-for.ts';

/** Ten events a second from Folkmoot and five from a Go agent, as long as a rotation takes. */
const everyMs = { folkmoot: 100, go: 200 };

interface Rotation {
  install(key: string): Promise<unknown>;
  use(key: string): Promise<unknown>;
  remove(key: string): Promise<unknown>;
}

/** A key operation asks everybody by UDP: where a packet is lost it is asked again. */
function untilDone(operate: () => Promise<unknown>): Promise<true> {
  return waitFor(() => operate().then(() => true as const), { describe: 'all four have done it' });
}

/** By a Go agent's own command. */
function byGo(agent: GoAgent): Rotation {
  return {
    install: (key) => untilDone(() => agent.serf('keys', `-install=${key}`)),
    use: (key) => untilDone(() => agent.serf('keys', `-use=${key}`)),
    remove: (key) => untilDone(() => agent.serf('keys', `-remove=${key}`)),
  };
}

function byFolkmoot({ keys }: FolkmootNode): Rotation {
  return {
    install: (key) => untilDone(() => keys.install(key)),
    use: (key) => untilDone(() => keys.use(key, { configured: true })),
    remove: (key) => untilDone(() => keys.remove(key, { configured: true })),
  };
}

describeWithPeers('an encrypted cluster of two Go agents and two Folkmoot nodes', (peer) => {
  it.each(['a Go agent', 'a Folkmoot node'] as const)(
    'changes its key at the request of %s, and loses no event and no member',
    async (who) => {
      await using resources = new Resources();
      const [oldKey, newKey] = [newKeyText(), newKeyText()];
      const cluster = await startMixedCluster(resources, { peer, encrypt: oldKey });
      const { agents, folkmootNodes, hearers } = cluster;
      const rotation = who === 'a Go agent' ? byGo(agents[0]) : byFolkmoot(folkmootNodes[0]);
      const traffic = startEvents(cluster);
      await traffic.goesOn();
      await rotation.install(newKey);
      await traffic.goesOn();
      await rotation.use(newKey);
      await traffic.goesOn();
      await rotation.remove(oldKey);
      await traffic.goesOn();
      await expectAllHear(hearers, await traffic.stop());
      const expected = { nodes: 4, responses: 4, errors: 0, silent: [], truncated: [] };
      await untilDone(async () =>
        expect(await folkmootNodes[1].keys.list()).toMatchObject({
          ...expected,
          keys: new Map([[newKey, 4]]),
          primaryKeys: new Map([[newKey, 4]]),
        }),
      );
      await untilDone(async () =>
        expect(await agents[1].serf('keys', '-list')).toMatch(
          new RegExp(`${escaped(newKey)} +\\[4/4\\]`),
        ),
      );
      for (const node of folkmootNodes) {
        const stats = await node.stats();
        // A thread that gets no CPU time for a whole probe interval is rightly suspected, whatever the keys are.
        const hint = `the thread of ${node.name} did not run for up to ${stats.pausedMsMax} ms`;
        expect(stats, hint).toMatchObject({ failed: 0, refutations: 0 });
      }
    },
  );

  it('reports to both sides which members failed, and why', async () => {
    await using resources = new Resources();
    const key = newKeyText();
    const { agents, folkmootNodes } = await startMixedCluster(resources, { peer, encrypt: key });
    await untilDone(async () => {
      const error: unknown = await folkmootNodes[0].keys
        .remove(key)
        .catch((reason: unknown) => reason);
      if (!FolkmootError.is(error)) throw error;
      expect(error).toMatchObject({ code: 'ERR_KEYS', details: { nodes: 4, errors: 4 } });
      const messages = error.details['messages'] as ReadonlyMap<string, string>;
      for (const text of messages.values()) {
        expect(text).toMatch(/^removing the primary key is not allowed$/i);
      }
    });
    await untilDone(() =>
      expect(agents[0].serf('keys', `-remove=${key}`)).rejects.toThrow(
        /moot-1.*removing the primary key is not allowed[^]*4\/4 nodes reported failure/,
      ),
    );
    await untilDone(() =>
      expect(agents[0].serf('keys', `-use=${newKeyText()}`)).rejects.toThrow(
        /moot-2.*requested key is not in the keyring/,
      ),
    );
  });
});

interface Events {
  /** Resolves when some more have been sent. */
  goesOn(): Promise<unknown>;
  /** Resolves to all that were sent. */
  stop(): Promise<readonly string[]>;
}

/** Events from one of each, whose names tell them apart. */
function startEvents({ agents, folkmootNodes }: MixedCluster): Events {
  const sent: string[] = [];
  const fromFolkmoot = startTraffic(everyMs.folkmoot, async (count) => {
    await folkmootNodes[1].emit('moot', `${count}`);
    sent.push(`moot ${count}`);
  });
  const fromGo = startTraffic(everyMs.go, async (count) => {
    await agents[1].emit('go', `${count}`);
    sent.push(`go ${count}`);
  });
  return {
    goesOn: () => {
      const before = sent.length;
      return waitFor(() => sent.length >= before + 20, { describe: 'events flow' });
    },
    stop: async () => {
      await Promise.all([fromFolkmoot.stop(), fromGo.stop()]);
      return sent;
    },
  };
}

function newKeyText(): string {
  return randomBytes(32).toString('base64');
}

function escaped(text: string): string {
  return text.replaceAll(/[+/=]/g, String.raw`\$&`);
}
