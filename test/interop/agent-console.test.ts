/** A Go agent and a Folkmoot agent that are driven the same way print the same, from start to end. */
// @module-tag long

import { expect, it } from 'vitest';

import { connectRpc } from '../../src/ports/rpc/index.ts';
import type { RpcClient } from '../../src/ports/rpc/index.ts';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { waitFor } from '../support/results/wait-for.ts';

const bytes = new TextEncoder();
const config = { event_handlers: ['query:load=echo 1', 'user:bad=exit 3'] };

/** An agent called `self` that joined a friend of its own at its start. */
interface Side {
  readonly agent: GoAgent | FolkmootAgent;
  readonly friend: GoAgent;
  readonly nobody: string;
}

async function startSide(resources: Resources, peer: Peer, kind: 'go' | 'folkmoot'): Promise<Side> {
  const friend = resources.add(await startGoAgent({ peer, name: 'friend' }));
  const port = await freePort('127.0.0.1');
  const flags = [
    '-log-level=info',
    '-tag=role=web',
    `-advertise=127.0.0.1:${port}`,
    `-join=${friend.address}`,
    '-replay',
  ];
  const options = { name: 'self', port, flags, config };
  const agent = resources.add(
    kind === 'go' ? await startGoAgent({ peer, ...options }) : await startFolkmootAgent(options),
  );
  return { agent, friend, nobody: `127.0.0.1:${await freePort('127.0.0.1')}` };
}

const textOf = ({ agent }: Side): string => ('log' in agent ? agent.log : agent.text);

async function says(side: Side, what: string): Promise<void> {
  await waitFor(() => textOf(side).includes(what), { describe: `the console says ${what}` });
}

/** Everything that a client can have an agent do, until it is gone. */
async function drive(side: Side): Promise<void> {
  const { agent, friend, nobody } = side;
  const client = await connectRpc({ address: agent.rpcAddress });
  try {
    await client.emit('deploy', bytes.encode('1'), { coalesce: false });
    await client.emit('bad', bytes.encode('1'), { coalesce: false });
    await says(side, 'exit status 3');
    await ask(client);
    // Folkmoot would report tags that change in the same burst as part of the join.
    await says(side, 'Received event: member-join');
    await client.updateTags({ dc: 'east' }, []);
    await client.join([friend.address]);
    await expect(client.join([nobody])).rejects.toThrow(/refused/);
    await client.forceLeave('who');
    await client.forceLeave('who', { prune: true });
    await says(side, 'Received event: member-update');
  } finally {
    await client.close();
  }
  agent.signal('SIGHUP');
  await says(side, 'Reloading configuration...');
  await friend.kill();
  await says(side, 'Received event: member-failed');
  agent.signal('SIGINT');
  expect(await agent.exitCode()).toBe(0);
}

function ask(client: RpcClient): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { timeoutMs: 500, requestAck: true };
    client.query('load', bytes.encode('now'), options).subscribe({
      error: reject,
      complete: resolve,
    });
  });
}

/** The same for both, whatever port and second it is. */
function inWords(side: Side): readonly string[] {
  const { agent, friend, nobody } = side;
  return textOf(side)
    .replaceAll(agent.address, '<self>')
    .replaceAll(agent.rpcAddress, '<rpc>')
    .replaceAll(friend.address, '<friend>')
    .replaceAll(nobody, '<nobody>')
    .replaceAll(/\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d/g, '<time>')
    .replaceAll(/127\.0\.0\.1:\d+/g, '<client>')
    .split('\n');
}

const isOwn = (line: string): boolean => line.startsWith('==> ');
/** Why a join failed is the system's reason in Go, on several lines, and Folkmoot says what to do. */
const upToReason = (line: string): string => line.replace(/(error joining: ).*/, '$1');
/** Folkmoot also says its release, and when a reload is done. A Go agent is now and then gone before it tells how it ends. */
const isLeftOut = (line: string): boolean =>
  /agent: Folkmoot \d|configuration reloaded|Received event: member-leave|shutdown detected/.test(
    line,
  );
/** What gossip comes across on its way differs from run to run. */
const isLog = (line: string): boolean => / agent(?:\.ipc)?: | serf: EventMember/.test(line);

describeWithPeers('the console', (peer) => {
  it('prints the same as a Go agent from start to end, except for the reasons of failures', async () => {
    await using resources = new Resources();
    const sides = await Promise.all([
      startSide(resources, peer, 'go'),
      startSide(resources, peer, 'folkmoot'),
    ]);
    await Promise.all(sides.map(drive));
    const [go = [], folkmoot = []] = sides.map(inWords);
    const logAt = go.indexOf('==> Log data will now stream in as it occurs:');
    expect(folkmoot.slice(0, logAt + 2)).toEqual(go.slice(0, logAt + 2));
    expect(folkmoot.filter(isOwn)).toEqual(go.filter(isOwn));
    // What happens at once is in either order.
    const logged = (lines: readonly string[]): readonly string[] => {
      const told = lines.slice(logAt).filter((line) => isLog(line) && !isLeftOut(line));
      return [...new Set(told.map(upToReason))].toSorted();
    };
    expect(logged(go).length).toBeGreaterThan(15);
    expect(logged(folkmoot)).toEqual(logged(go));
  });
});
