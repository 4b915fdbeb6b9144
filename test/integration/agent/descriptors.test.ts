/** An agent that has hardly a descriptor left, or none, whether its clients hold them or its own scripts. */
// @module-tag long

import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { join } from 'node:path';

import type { ServiceInstance } from 'folkmoot/registry';
import { connectRpc } from 'folkmoot/rpc';
import { expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { hasPrlimit, hasProc, loopbackName } from '../../support/machine/host.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const descriptorsMax = 64;
const prefix = ['bash', '-c', `ulimit -n ${descriptorsMax}; exec "$@"`, 'bash'];
const often = { intervalMs: 100 };
const services = [
  { service: 'web', port: 80, checks: [{ script: ['true'], ...often }] },
  // Nobody is there; asking takes a descriptor all the same.
  {
    service: 'other',
    port: 9,
    checks: [
      { name: 'a', tcp: true, ...often },
      { name: 'b', http: '/', ...often },
      { name: 'c', grpc: true, ...often },
    ],
  },
];

/** Clients that only connect, more than there is room for. Those that are too many are hung up on. */
function crowdAt(address: string): readonly Socket[] {
  const port = Number(address.split(':').at(-1));
  return Array.from({ length: 2 * descriptorsMax }, () => {
    const socket = connect(port, '127.0.0.1');
    return socket.on('error', () => undefined).resume();
  });
}

const isHeld = (socket: Socket): boolean => !socket.connecting && !socket.destroyed;

function limitDescriptors({ pid }: FolkmootAgent, count: number): void {
  execFileSync('prlimit', [`--pid=${pid}`, `--nofile=${count}:`]);
}

async function poorAgent(
  resources: Resources,
  handler: string,
): Promise<{
  readonly agent: FolkmootAgent;
  readonly emit: (name: string) => Promise<void>;
  readonly webIs: (status: string) => Promise<boolean>;
}> {
  const flags = [
    `-event-handler=user=${handler}`,
    '-handler-concurrency=64',
    `-iface=${loopbackName}`,
  ];
  const agent = resources.add(
    await startFolkmootAgent({ name: 'poor', prefix, flags, config: { services } }),
  );
  const client = resources.add(await connectRpc({ address: agent.rpcAddress }));
  const webIs = async (status: string): Promise<boolean> => {
    const found = await client.ask('folkmoot-resolve', { service: 'web', healthy: false });
    return (found as readonly ServiceInstance[])[0]?.status === status;
  };
  await waitFor(() => webIs('passing'), { describe: 'the check passes' });
  return { agent, emit: (name) => client.emit(name, undefined, { coalesce: false }), webIs };
}

// The agent reads its limit on descriptors from `/proc`.
it.runIf(hasProc)(
  'clients cannot use up the file descriptors that scripts and checks need',
  async () => {
    await using resources = new Resources();
    const { agent, emit, webIs } = await poorAgent(resources, 'echo handled $SERF_USER_EVENT');
    const crowd = crowdAt(agent.rpcAddress);
    await waitFor(() => crowd.every(({ connecting }) => !connecting) && !crowd.every(isHeld), {
      describe: 'some are hung up on',
    });
    await emit('crowded');
    await agent.says('handled crowded');
    expect(await webIs('passing')).toBe(true);
    expect(agent.text).not.toContain('EMFILE');
    for (const socket of crowd) socket.destroy();
  },
);

it.runIf(hasPrlimit)(
  'scripts and checks fail while there are no descriptors, the agent does not',
  async () => {
    await using resources = new Resources();
    using home = temporaryFolder();
    const goOn = join(home.path, 'go-on');
    // Scripts outlive their agent: these end with their folder at the latest, also when the test fails.
    const isOver = `[ -e ${goOn} ] || [ ! -d ${home.path} ]`;
    const waits = `[ "$SERF_USER_EVENT" = late ] || until ${isOver}; do sleep 0.2; done`;
    const { agent, emit, webIs } = await poorAgent(
      resources,
      `${waits}; echo handled $SERF_USER_EVENT`,
    );
    // Each script that runs holds some.
    await waitFor(
      async () => {
        await emit('early');
        return /Error invoking script .*EMFILE/.test(agent.text);
      },
      { describe: 'no script can be started' },
    );
    // A check needs fewer descriptors than a handler, so the limit leaves only the three standard streams.
    limitDescriptors(agent, 3);
    await waitFor(() => webIs('critical'), { describe: 'the check fails' });
    agent.signal('SIGHUP');
    await agent.says(/Failed to reload configs: .*too many open files/);

    limitDescriptors(agent, descriptorsMax);
    await writeFile(goOn, '');
    await agent.says('handled early');
    await waitFor(
      async () => {
        await emit('late');
        return agent.text.includes('handled late');
      },
      { describe: 'a script runs again' },
    );
    await waitFor(() => webIs('passing'), { describe: 'the check passes again' });
    // Gossip has gone on in the same thread.
    expect(agent.text).not.toContain('worker thread died');
    expect((await agent.view())['poor']).toMatchObject({ status: 'alive' });
  },
);
