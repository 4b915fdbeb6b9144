/** Go agents and Folkmoot nodes in one cluster: everybody sees everybody, whoever joined whom. */
// @module-tag long

import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startHost } from '../support/nodes/folkmoot-host.ts';
import type { HostedNode } from '../support/nodes/folkmoot-host.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { aliveView, allSee } from '../support/agents/view.ts';

interface Setting {
  readonly profile: 'lan' | 'local';
  readonly ip: '127.0.0.1' | '::1';
  /** Bytes of the key; 0: no encryption. */
  readonly keyBytes: 0 | 16 | 24 | 32;
  readonly joins: keyof typeof joinOrders;
}

/** Who joins whom: pairs of joiner and joined. */
const joinOrders = {
  'Folkmoot nodes join the Go agents': [
    ['go-2', 'go-1'],
    ['go-3', 'go-1'],
    ['moot-1', 'go-1'],
    ['moot-2', 'go-2'],
    ['moot-3', 'go-3'],
  ],
  'the Go agents join Folkmoot nodes': [
    ['moot-2', 'moot-1'],
    ['moot-3', 'moot-1'],
    ['go-1', 'moot-1'],
    ['go-2', 'moot-2'],
    ['go-3', 'moot-3'],
  ],
  'they join in turn': [
    ['moot-1', 'go-1'],
    ['go-2', 'moot-1'],
    ['moot-2', 'go-2'],
    ['go-3', 'moot-2'],
    ['moot-3', 'go-3'],
  ],
  'two clusters become one': [
    ['go-2', 'go-1'],
    ['go-3', 'go-2'],
    ['moot-2', 'moot-1'],
    ['moot-3', 'moot-2'],
    ['moot-3', 'go-3'],
  ],
} as const;

const inTurn = 'they join in turn';

const settings: readonly Setting[] = [
  { profile: 'lan', ip: '127.0.0.1', keyBytes: 0, joins: 'Folkmoot nodes join the Go agents' },
  { profile: 'lan', ip: '127.0.0.1', keyBytes: 0, joins: 'the Go agents join Folkmoot nodes' },
  { profile: 'lan', ip: '127.0.0.1', keyBytes: 0, joins: 'two clusters become one' },
  { profile: 'lan', ip: '127.0.0.1', keyBytes: 32, joins: inTurn },
  { profile: 'lan', ip: '::1', keyBytes: 0, joins: inTurn },
  { profile: 'lan', ip: '::1', keyBytes: 16, joins: 'the Go agents join Folkmoot nodes' },
  { profile: 'local', ip: '127.0.0.1', keyBytes: 0, joins: inTurn },
  { profile: 'local', ip: '127.0.0.1', keyBytes: 24, joins: 'the Go agents join Folkmoot nodes' },
  { profile: 'local', ip: '::1', keyBytes: 0, joins: 'Folkmoot nodes join the Go agents' },
  { profile: 'local', ip: '::1', keyBytes: 32, joins: inTurn },
];

/** What the newer agent is tested with: the ends of the matrix. */
const newerSettings = settings.filter(
  ({ profile, keyBytes }) => (profile === 'lan') === (keyBytes === 0),
);

describeWithPeers('three Go agents and three Folkmoot nodes', (peer) => {
  it.each(peer.id === 'debian' ? settings : newerSettings)(
    'all see all six: $profile, $ip, key of $keyBytes bytes, $joins',
    async (setting) => {
      const encrypt = setting.keyBytes === 0 ? undefined : newKey(setting.keyBytes);
      await using resources = new Resources();
      const host = resources.add(await startHost());
      const agents: GoAgent[] = [];
      const folkmootNodes: HostedNode[] = [];
      for (const index of [1, 2, 3]) {
        agents.push(resources.add(await startGo(peer, `go-${index}`, setting, encrypt)));
        const { profile, ip } = setting;
        const name = `moot-${index}`;
        const options = { name, ip, profile, tags: tagsOf(name), encryptKey: encrypt };
        folkmootNodes.push(await host.createNode(options));
      }
      const everybody = [...agents, ...folkmootNodes];
      const named = new Map(everybody.map((member) => [member.name, member]));
      for (const [joiner, joined] of joinOrders[setting.joins]) {
        await named.get(joiner)?.join(named.get(joined)?.address ?? '');
      }
      // Gossip that a member missed waits for a push/pull, with Go agents alone too.
      await allSee(everybody, aliveView(everybody), 90_000);
      for (const folkmoot of folkmootNodes) {
        expect(
          (await folkmoot.events()).filter((event) => !event.startsWith('member-join')),
        ).toEqual([]);
        expect(await folkmoot.stats()).toMatchObject({
          encrypted: encrypt !== undefined,
          failed: 0,
        });
      }
      for (const go of agents) expect(go.log).not.toMatch(/EventMemberFailed|onflict/);
    },
  );
});

describe('Folkmoot nodes with a label', { concurrent: true }, () => {
  it.each([
    { encrypted: false, ip: '127.0.0.1' },
    { encrypted: true, ip: '127.0.0.1' },
    { encrypted: true, ip: '::1' },
  ])('see each other: encrypted $encrypted, $ip', async ({ encrypted, ip }) => {
    await using host = await startHost();
    const security = { label: 'blue', ...(encrypted ? { encryptKey: newKey(32) } : {}) };
    const nodes = [];
    for (const index of [1, 2, 3]) {
      const name = `moot-${index}`;
      nodes.push(await host.createNode({ name, ip, tags: tagsOf(name), ...security }));
    }
    const [first, ...others] = nodes;
    for (const node of others) await node.join(first?.address ?? '');
    await allSee(nodes, aliveView(nodes));
  });
});

function startGo(
  peer: Peer,
  name: string,
  { profile, ip }: Setting,
  encrypt: string | undefined,
): Promise<GoAgent> {
  const key = encrypt === undefined ? {} : { encrypt };
  return startGoAgent({ peer, name, profile, ip, tags: tagsOf(name), ...key });
}

/** Tags that a careless codec would spoil. */
function tagsOf(name: string): Readonly<Record<string, string>> {
  return { role: name.startsWith('go') ? 'go' : 'moot', 'größe ☃': 'a=b, c', empty: '' };
}

function newKey(bytes: number): string {
  return randomBytes(bytes).toString('base64');
}
