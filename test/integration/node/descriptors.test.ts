/** A node stays a member when a flood of connections, or its own program, uses up the file descriptors. */
// @module-tag long

import { connect } from 'node:net';
import type { Socket } from 'node:net';

import { profiles } from 'folkmoot';
import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { errorOf, startHostedNode } from '../../support/nodes/folkmoot-host.ts';
import type { HostedNode } from '../../support/nodes/folkmoot-host.ts';
import { aliveView, allSee } from '../../support/agents/view.ts';
import { waitFor } from '../../support/results/wait-for.ts';

/** A process with a node in it has about thirty open. */
const descriptors = 80;
const connections = 200;

describe('a node whose process may open few files', () => {
  it('reserves descriptors during a flood of connections, counts the refused ones, and lets members join', async () => {
    await using resources = new Resources();
    const { poor, rich } = await poorAndRich(resources);
    const strangers = Array.from({ length: connections }, () => stranger(poor.port));
    await waitFor(async () => (await poor.stats()).acceptErrors > 0, {
      describe: 'connections are turned away, and counted',
    });
    expect((await poor.join(rich.address)).joined).toHaveLength(1);
    await staysMember(poor, rich);
    for (const socket of strangers) socket.destroy();
    await letsIn(resources, [poor, rich]);
  });

  it('stays a member without any free descriptor, and resumes exchanges when some are free', async () => {
    await using resources = new Resources();
    const { poor, rich } = await poorAndRich(resources);
    expect(await poor.host.order('takeDescriptors', '')).toBe('EMFILE');
    const refused = await errorOf(poor.join(rich.address));
    expect(refused.code).toBe('ERR_JOIN');
    expect(refused.message).toContain('EMFILE');
    const strangers = Array.from({ length: connections }, () => stranger(poor.port));
    await waitFor(() => strangers.some(({ destroyed }) => destroyed), {
      describe: 'connections are turned away for want of descriptors',
    });
    await staysMember(poor, rich);
    for (const socket of strangers) socket.destroy();
    await poor.host.order('returnDescriptors', '');
    await letsIn(resources, [poor, rich]);
  });
});

async function poorAndRich(resources: Resources): Promise<{ poor: HostedNode; rich: HostedNode }> {
  const limit = ['sh', '-c', `ulimit -n ${descriptors}; exec "$@"`, 'sh'];
  // `lan` keeps silent streams for long enough. A push/pull would free a descriptor when it ends.
  const profile = { ...profiles.lan, pushPullIntervalMs: 0 };
  const poor = resources.add(await startHostedNode({ name: 'poor', profile }, { prefix: limit }));
  const rich = resources.add(await startHostedNode({ name: 'rich', profile }));
  const sockets = () => poor.host.order('countSockets', '', descriptors);
  const before = Number(await sockets());
  await rich.join(poor.address);
  await allSee([poor, rich], aliveView([poor, rich]));
  // The join's connection frees a descriptor when it closes, which can happen after the tether has opened.
  // Usually the newcomer dials the tether. If it is slow, the other node does, and the newcomer dials none.
  await waitFor(
    async () => {
      const { tethers } = await poor.stats();
      expect(tethers).toBeGreaterThan(0);
      expect(await sockets()).toBe(before + tethers);
      return true;
    },
    { describe: 'poor holds no connection but its tether' },
  );
  return { poor, rich };
}

/** What needs no new descriptor goes on: packets, and what they carry. */
async function staysMember(poor: HostedNode, rich: HostedNode): Promise<void> {
  await poor.setTags({ is: 'poor' });
  await allSee([poor, rich], aliveView([poor, rich]));
  const { probes } = await rich.stats();
  await waitFor(async () => (await rich.stats()).probes > probes + 2, {
    describe: 'rich probes on',
  });
  expect(await rich.suspicions()).toEqual([]);
}

async function letsIn(
  resources: Resources,
  [poor, rich]: readonly [HostedNode, HostedNode],
): Promise<void> {
  const late = resources.add(await startHostedNode({ name: 'late', profile: 'lan' }));
  await waitFor(async () => (await late.join(poor.address)).joined.length === 1, {
    describe: 'poor lets a member join',
  });
  await allSee([poor, rich, late], aliveView([poor, rich, late]));
  expect((await poor.stats()).restarts).toBe(0);
}

function stranger(port: number): Socket {
  const socket = connect(port, '127.0.0.1');
  // Being turned away is what it may expect.
  socket.on('error', () => undefined);
  return socket;
}
