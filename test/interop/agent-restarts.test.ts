/** A Go agent and a Folkmoot agent keep a list with the same handler, while ten members restart in ten ways. */
// @module-tag long

import { mkdir, readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createNode } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { expect, it } from 'vitest';

import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { hasLoopbackRange } from '../support/machine/host.ts';
import { startMuteServer } from '../support/network/mute-server.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { openRelay } from '../support/network/relay.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

/** Keeps a file with the address and the role of each present member. */
const handler = `*=cd "$LISTS/$SERF_SELF_NAME" && while read -r name ip role tags; do
  case $SERF_EVENT in
    member-join | member-update) echo "$ip $role" >"$name" ;;
    member-leave | member-failed) rm -f "$name" ;;
  esac
done`;

interface Restart {
  /** After a power loss, the old address stays silent instead of refusing connections. */
  readonly ending: 'kill' | 'stop' | 'power-loss' | 'kill-and-prune';
  readonly role?: 'new' | 'new-after-the-join';
  readonly moves?: true;
  readonly isProxied?: true;
}

const restarts: Readonly<Record<string, Restart>> = {
  killed: { ending: 'kill' },
  'killed-retagged': { ending: 'kill', role: 'new' },
  'killed-retagged-late': { ending: 'kill', role: 'new-after-the-join' },
  'killed-moved': { ending: 'kill', moves: true },
  'stopped-retagged': { ending: 'stop', role: 'new' },
  'stopped-moved': { ending: 'stop', role: 'new', moves: true },
  'proxied-retagged': { ending: 'kill', role: 'new', isProxied: true },
  'unpowered-retagged': { ending: 'power-loss', role: 'new', isProxied: true },
  'unpowered-moved': { ending: 'power-loss', moves: true, isProxied: true },
  'pruned-retagged': { ending: 'kill-and-prune', role: 'new' },
};

interface Agents {
  readonly go: GoAgent;
  readonly folkmoot: FolkmootAgent;
}

/** Starts a member, and returns the function that restarts it. */
async function startMember(
  resources: Resources,
  { go, folkmoot }: Agents,
  name: string,
  how: Restart,
) {
  const port = await freePort('127.0.0.1');
  const proxy = how.isProxied && (await openRelay({ packet: () => [0] }));
  if (proxy) resources.add({ [Symbol.asyncDispose]: async () => proxy[Symbol.dispose]() });
  const start = async (ip: string, role: string): Promise<FolkmootNode> => {
    const isProxied = proxy !== undefined && ip === '127.0.0.1';
    if (isProxied) proxy.target = port;
    const node = await createNode({
      name,
      bind: `${ip}:${port}`,
      advertise: `${ip}:${isProxied ? proxy.port : port}`,
      seeds: [folkmoot.address, go.address],
      tags: { role },
      runtime: 'inline',
      logger: false,
    });
    resources.add({ [Symbol.asyncDispose]: () => node.shutdown() });
    return node;
  };
  const old = await start('127.0.0.1', 'old');
  return async (): Promise<void> => {
    if (how.ending === 'stop') await old.leave();
    if (how.ending === 'power-loss' && proxy)
      proxy.target = resources.add(await startMuteServer()).port;
    await old.shutdown();
    // Return as soon as the end is known, so that both fall into one burst of events.
    if (how.ending === 'stop') await folkmoot.says(`EventMemberLeave: ${name} `);
    else if (!how.isProxied) await folkmoot.says(`EventMemberFailed: ${name} `);
    if (how.ending === 'kill-and-prune')
      await folkmoot.rpc((client) => client.forceLeave(name, { prune: true }));
    const node = await start(
      how.moves ? '127.0.0.2' : '127.0.0.1',
      how.role === 'new' ? 'new' : 'old',
    );
    if (how.role !== 'new-after-the-join') return;
    await node.ready();
    await node.setTags({ role: 'new' });
  };
}

const linesOf = (line: (how: Restart) => string): Record<string, string> =>
  Object.fromEntries(Object.entries(restarts).map(([name, how]) => [name, `${line(how)}\n`]));

describeWithPeers('the same handler', (peer) => {
  it.skipIf(!hasLoopbackRange)(
    'ends with the right list under Folkmoot after ten quick restarts',
    async () => {
      using lists = temporaryFolder();
      await using resources = new Resources();
      for (const name of ['go', 'folkmoot']) await mkdir(join(lists.path, name));
      const expectList = (agent: string, lines: Record<string, string>): Promise<unknown> =>
        waitFor(
          async () => {
            const read = async (name: string) => [
              name,
              await readFile(join(lists.path, agent, name), 'utf8'),
            ];
            const list = await Promise.all((await readdir(join(lists.path, agent))).map(read));
            expect(Object.fromEntries(list)).toMatchObject(lines);
            return true;
          },
          { describe: `the handler of ${agent} has the right list`, deadlineMs: 60_000 },
        );
      const config = { event_handlers: [handler.replace('$LISTS', lists.path)] };
      const go = resources.add(await startGoAgent({ peer, name: 'go', config }));
      const folkmoot = resources.add(
        await startFolkmootAgent({ name: 'folkmoot', config, flags: [`-join=${go.address}`] }),
      );
      const members = await Promise.all(
        Object.entries(restarts).map(([name, how]) =>
          startMember(resources, { go, folkmoot }, name, how),
        ),
      );
      for (const agent of ['go', 'folkmoot'])
        await expectList(
          agent,
          linesOf(() => '127.0.0.1 old'),
        );

      await Promise.all(members.map((restart) => restart()));

      const right = linesOf(
        ({ moves, role }) => `127.0.0.${moves ? 2 : 1} ${role ? 'new' : 'old'}`,
      );
      // All ten are right, and so is each that Go gets right.
      await expectList('folkmoot', right);
      // Go misses a return that it coalesces with the departure. It is sure to hear of a restart that nobody noticed.
      await expectList('go', { 'unpowered-retagged': right['unpowered-retagged'] as string });
    },
  );
});
