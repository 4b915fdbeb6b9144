/** Queries between Go agents and Folkmoot nodes, asked and answered each way. */
// @module-tag long

import { defineQuery } from 'folkmoot';
import type { FolkmootNode, RunningQuery } from 'folkmoot';
import { expect, it } from 'vitest';
import { Resources } from '../support/processes/resources.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startMixedCluster } from '../support/agents/mixed-cluster.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

const shout = defineQuery('shout', {
  request: { encode: (value: string) => value, decode: text },
  response: { encode: (value: string) => value, decode: text },
});

/** What `serf query` has to say. */
interface Told {
  readonly Acks: readonly string[] | null;
  readonly Responses: Readonly<Record<string, string>>;
}

/** A Go agent waits until the time is up, whoever has answered. */
const timeout = '-timeout=5s';

async function ask(agent: GoAgent, ...args: readonly string[]): Promise<Told> {
  const told = JSON.parse(await agent.serf('query', '-format=json', timeout, ...args)) as Told;
  return { Acks: told.Acks?.toSorted() ?? null, Responses: told.Responses };
}

async function gather(query: RunningQuery<string>): Promise<Readonly<Record<string, string>>> {
  const answers: Record<string, string> = {};
  for await (const { from, value } of query) answers[from] = value;
  return answers;
}

/** All four answer `shout`: Folkmoot nodes by a handler, the first Go agent by a script. */
async function startAnswering(resources: Resources, peer: Peer) {
  const handlers = ["query:shout=tr '[:lower:]' '[:upper:]'"];
  const cluster = await startMixedCluster(resources, { peer, handlers });
  const answer = (node: FolkmootNode): void => {
    node.answer(shout, (words, { from }) => `${words.toUpperCase()}, ${from}`);
  };
  cluster.folkmootNodes.forEach(answer);
  return cluster;
}

const everybody = ['go-1', 'go-2', 'moot-1', 'moot-2'];

describeWithPeers('queries among two Go agents and two Folkmoot nodes', (peer) => {
  it('of a Go agent are acknowledged and answered by Folkmoot, according to their filters', async () => {
    await using resources = new Resources();
    const { agents } = await startAnswering(resources, peer);
    const [go1, go2] = agents;
    expect(
      await Promise.all([
        ask(go2, 'shout', 'hey'),
        ask(go1, '-node=moot-1', '-node=go-2', 'shout', 'hey'),
        ask(go1, '-tag', 'role=^m.ot$', '-no-ack', 'shout', 'hey'),
        ask(go1, '-tag', 'role=x', 'shout', 'hey'),
      ]),
    ).toEqual([
      {
        Acks: everybody,
        Responses: { 'go-1': 'HEY\n', 'moot-1': 'HEY, go-2', 'moot-2': 'HEY, go-2' },
      },
      { Acks: ['go-2', 'moot-1'], Responses: { 'moot-1': 'HEY, go-1' } },
      { Acks: null, Responses: { 'moot-1': 'HEY, go-1', 'moot-2': 'HEY, go-1' } },
      { Acks: null, Responses: {} },
    ]);
  });

  it('of a Go agent are answered through relays, and count once', async () => {
    await using resources = new Resources();
    const { agents, folkmootNodes } = await startAnswering(resources, peer);
    expect(await ask(agents[0], '-relay-factor=3', 'shout', 'hey')).toEqual({
      Acks: everybody,
      Responses: { 'go-1': 'HEY\n', 'moot-1': 'HEY, go-1', 'moot-2': 'HEY, go-1' },
    });
    for (const node of folkmootNodes)
      expect((await node.stats()).drops).not.toHaveProperty('malformed');
  });

  it('of Folkmoot are acknowledged and answered by Go agents, according to their filters', async () => {
    await using resources = new Resources();
    const { folkmootNodes } = await startAnswering(resources, peer);
    const [folkmoot1, folkmoot2] = folkmootNodes;
    const all = folkmoot1.query(shout, 'hey', { requestAck: true, timeoutMs: 5_000 });
    expect(await gather(all)).toEqual({
      'go-1': 'HEY\n',
      'moot-1': 'HEY, moot-1',
      'moot-2': 'HEY, moot-1',
    });
    const { expected, acks, end } = await all.summary;
    expect([expected, acks].map((names) => names.toSorted())).toEqual([everybody, everybody]);
    expect(end).toBe('timeout'); // The second Go agent has no answer.

    const filters = { tags: { role: '^g' }, nodes: ['go-1', 'moot-1'] };
    const some = folkmoot2.query(shout, 'hey', { ...filters, timeoutMs: 30_000 });
    expect(await gather(some)).toEqual({ 'go-1': 'HEY\n' });
    expect(await some.summary).toMatchObject({ expected: ['go-1'], acks: [], end: 'answered' });
  });

  it('of Folkmoot are answered through relays, Go agents among them, and count once', async () => {
    await using resources = new Resources();
    const { folkmootNodes } = await startAnswering(resources, peer);
    const options = { relayFactor: 3, requestAck: true, timeoutMs: 5_000 };
    const query = folkmootNodes[0].query(shout, 'hey', options);
    expect(Object.keys(await gather(query)).toSorted()).toEqual(['go-1', 'moot-1', 'moot-2']);
    const { acks, duplicates } = await query.summary;
    expect(acks.toSorted()).toEqual(everybody);
    // Two acks and answers that were relayed at least: the query ran until its time was up.
    expect(duplicates).toBeGreaterThan(2);
  });

  it('show a Go agent that Folkmoot nodes are reachable, and the reverse', async () => {
    await using resources = new Resources();
    const { agents, folkmootNodes } = await startMixedCluster(resources, { peer });
    const said = await agents[0].serf('reachability', '-verbose');
    for (const name of everybody) expect(said).toContain(`Ack from '${name}'`);
    expect(said).toContain('Successfully contacted all live nodes');
    const ping = folkmootNodes[0].query('_serf_ping', undefined, {
      requestAck: true,
      timeoutMs: 30_000,
    });
    const { acks, end } = await ping.summary;
    expect({ acks: acks.toSorted(), end }).toEqual({ acks: everybody, end: 'answered' });
  });
});
