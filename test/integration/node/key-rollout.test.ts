/** A key and a label are turned on in a running cluster, by three rolling restarts. */
// @module-tag long

import { createNode } from 'folkmoot';
import type { FolkmootNode, NodeOptions } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const secrets = { encryptKey: new Uint8Array(32).fill(9), label: 'shop' };
const staged = (verify: object): NodeOptions => ({
  ...secrets,
  encryptVerify: verify,
  labelVerify: verify,
});
const stages = [staged({ incoming: false, outgoing: false }), staged({ incoming: false }), secrets];
const names = ['a', 'b', 'c', 'd'];

it('turning encryption on in stages loses no event and no service under load, and nobody is suspected', async () => {
  const running = new Map<string, Awaited<ReturnType<typeof start>>>();
  const doubts: string[] = [];
  let drops = 0;
  // Each member keeps its address. At a new address, an outdated push/pull can fail it for a moment, as in Serf.
  const binds = new Map<string, string>();
  for (const name of names) binds.set(name, `127.0.0.1:${await freePort('127.0.0.1')}`);
  const start = async (name: string, options: NodeOptions) => {
    const seeds = [() => [...running.values()].map(({ node }) => at(node))];
    const node = await createNode({
      name,
      bind: binds.get(name),
      logger: false,
      seeds,
      ...options,
    });
    const heard = new Set<string>();
    node.event$.subscribe((event) => heard.add(event.name));
    node.status$.subscribe(({ member, from, to, cause }) => {
      if (to !== 'suspect' && to !== 'failed') return;
      const why = JSON.stringify({ from, incarnation: member.incarnation, cause });
      doubts.push(`${name} sees ${member.name} ${to}: ${why}`);
    });
    const registry = await createRegistry(node);
    await registry.register('web', { port: 80 });
    await registry.ready();
    return { node, registry, heard };
  };
  const stop = async (node: FolkmootNode): Promise<void> => {
    drops += Object.values((await node.stats()).wireDrops).reduce((sum, count) => sum + count, 0);
    await node.stop();
  };
  const nodeOf = (name: string) => running.get(name)?.node as FolkmootNode;
  let sent = 0;
  /** Each member sends ten events, and all have to hear all of them. */
  const load = async (): Promise<void> => {
    const members = [...running.values()];
    const events = members.flatMap(({ node }) =>
      Array.from({ length: 10 }, () => ({ node, name: `e${(sent += 1)}` })),
    );
    await Promise.all(events.map(({ node, name }) => node.emit(name)));
    await waitFor(() => members.every(({ heard }) => events.every(({ name }) => heard.has(name))), {
      deadlineMs: 60_000,
    });
  };
  const whole = () =>
    waitFor(
      () =>
        [...running.values()].every(
          ({ registry }) => registry.resolve('web').length === running.size,
        ),
      { deadlineMs: 60_000 },
    );
  try {
    for (const name of names) running.set(name, await start(name, {}));
    await whole();
    for (const options of stages) {
      for (const name of names) {
        const node = nodeOf(name);
        running.delete(name);
        await Promise.all([load(), stop(node)]);
        const [next] = await Promise.all([start(name, options), load()]);
        running.set(name, next);
        await whole();
        await load();
      }
    }
    expect({ doubts, drops }).toEqual({ doubts: [], drops: 0 });
    const node = nodeOf('a');
    await using plain = await embed('plain');
    await expect(plain.join([at(node)])).rejects.toMatchObject({ code: 'ERR_JOIN' });
    expect((await node.keys.list()).nodes).toBeGreaterThanOrEqual(4);
  } finally {
    await Promise.all([...running.values()].map(({ node }) => node.shutdown()));
  }
});

it('a node neither lists nor installs keys while it accepts unencrypted messages', async () => {
  await using node = await embed('staged', {
    encryptKey: secrets.encryptKey,
    encryptVerify: { incoming: false, outgoing: false },
  });
  await using plain = await embed('plain');
  await plain.join([at(node)]);
  await waitFor(() => node.members.has('plain'));
  const { keys, errors } = await plain.keys.list({ allowPartial: true });
  expect({ keys: [...keys], errors }).toEqual({ keys: [], errors: 2 });
  await expect(node.keys.install(new Uint8Array(16))).rejects.toThrow('is being turned on');
});

it('a node refuses stages in which no two members could talk', async () => {
  await expect(embed('a', { ...secrets, labelVerify: { outgoing: false } })).rejects.toThrow(
    'Set labelVerify.incoming to false too',
  );
});
