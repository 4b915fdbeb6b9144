/**
 * Rotating and listing the keys of a cluster under traffic. The result names the members that refused or were silent.
 */
// @module-tag long

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';

import type { FolkmootNode, NodeOptions } from 'folkmoot';
import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { startTraffic } from '../../support/load/traffic.ts';
import { aliveView, allSee } from '../../support/agents/view.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed, observers } from '../../support/nodes/embedded.ts';

const oldKey = Buffer.alloc(32, 1).toString('base64');
const newKey = Buffer.alloc(16, 2).toString('base64');

async function cluster(resources: Resources, ...options: readonly NodeOptions[]) {
  const nodes: FolkmootNode[] = [];
  for (const [index, each] of options.entries()) {
    nodes.push(resources.add(await embed(`n${index}`, each)));
  }
  const [first, ...others] = nodes as [FolkmootNode, ...FolkmootNode[]];
  for (const node of others) await node.join([at(first)]);
  await allSee(observers(...nodes), aliveView(observers(...nodes)));
  return nodes as [FolkmootNode, FolkmootNode, FolkmootNode];
}

describe('a rotation of keys', () => {
  it('under traffic loses no event and no member, and a restarted node has the new key', async () => {
    using folder = temporaryFolder();
    await using resources = new Resources();
    const files = [0, 1].map((index) => join(folder.path, `n${index}.json`)) as [string, string];
    for (const file of files) writeFileSync(file, JSON.stringify([oldKey]));
    const [a, b, c] = await cluster(
      resources,
      { keyringFile: files[0] },
      { keyringFile: files[1], runtime: 'inline' },
      { encryptKey: oldKey },
    );
    const heard = [a, b, c].map((node) => {
      const lines: string[] = [];
      node.event$.subscribe(({ name, payload }) => lines.push(`${name} ${String(payload)}`));
      return lines;
    });
    const sent: string[] = [];
    const emit = async (): Promise<void> => {
      const count = sent.length;
      const payload = Uint8Array.of(count % 256);
      await [a, b, c][count % 3]?.emit(`e${count}`, payload);
      sent.push(`e${count} ${String(payload)}`);
    };
    for (const step of [
      () => a.keys.install(newKey),
      () => b.keys.use(newKey, { configured: true }),
      () => c.keys.remove(oldKey, { configured: true }),
    ]) {
      const traffic = startTraffic(20, emit);
      const report = await step();
      await traffic.stop();
      expect(report).toMatchObject({ nodes: 3, responses: 3, errors: 0, silent: [] });
      await emit();
      for (const lines of heard) {
        await waitFor(() => lines.length >= sent.length, {
          describe: 'every event is heard',
          deadlineMs: 60_000,
        });
        expect([...lines].sort()).toEqual([...sent].sort());
      }
    }
    expect(await a.keys.list()).toMatchObject({
      keys: new Map([[newKey, 3]]),
      primaryKeys: new Map([[newKey, 3]]),
      truncated: [],
    });
    for (const file of files) expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual([newKey]);
    for (const node of [a, b, c]) expect((await node.stats()).failed).toBe(0);
    await a.shutdown();
    await using again = await embed('n0', { keyringFile: files[0], bind: at(a) });
    await again.join([at(c)]);
  }); // TestSerf_InstallKey, TestSerf_UseKey, TestSerf_RemoveKey, TestSerf_WriteKeyringFile
});

describe('a change that a restart would undo', () => {
  it('is refused, until the caller states that the configurations are changed', async () => {
    using folder = temporaryFolder();
    await using resources = new Resources();
    const keyringFile = join(folder.path, 'keyring.json');
    writeFileSync(keyringFile, JSON.stringify([oldKey]));
    const spare = { encryptKey: oldKey, keys: [newKey] };
    const [{ keys }] = await cluster(resources, { keyringFile }, spare, { encryptKey: oldKey });
    const refusal = (text: RegExp) => ({ code: 'ERR_KEYS', message: expect.stringMatching(text) });
    await expect(keys.use(newKey, { configured: true })).rejects.toMatchObject(
      refusal(/^2\/3 members lack/),
    );
    await keys.install(newKey);

    const error: unknown = await keys.use(newKey).catch((reason: unknown) => reason);
    expect(error).toMatchObject(refusal(/^1\/3 .*forget.*: n2\. .*configured: true.*keyring file/));
    expect(inspect(error, { depth: null })).not.toContain(newKey);
    expect(await keys.list({ key: newKey })).toMatchObject({
      primaryKeys: new Map([[oldKey, 3]]),
      startedWith: new Map(Object.entries({ n1: true, n2: false })),
    });
    await keys.use(newKey, { configured: true });

    // With only a spare key, n1 would encrypt with the removed key after a restart.
    await expect(keys.remove(oldKey)).rejects.toMatchObject(refusal(/^2\/3 .*again.*: n1, n2\./));
    expect((await keys.list()).keys.get(oldKey)).toBe(3);
    await keys.remove(oldKey, { force: true });
    expect([...(await keys.list()).keys]).toEqual([[newKey, 3]]);
  });
});

describe('a list of keys', () => {
  it('counts on how many members each is installed, and which is primary', async () => {
    await using resources = new Resources();
    const [a] = await cluster(
      resources,
      { encryptKey: oldKey, keys: [newKey] },
      { encryptKey: oldKey },
    );
    expect(await a.keys.list()).toMatchObject({
      keys: new Map([
        [oldKey, 2],
        [newKey, 1],
      ]),
      primaryKeys: new Map([[oldKey, 2]]),
    });
  }); // TestSerf_ListKeys

  it('that does not fit into an answer is reported as a failure', async () => {
    await using resources = new Resources();
    const keys = Array.from({ length: 40 }, (_, at_) => Buffer.alloc(32, at_ + 10));
    const [a] = await cluster(resources, { encryptKey: oldKey, keys }, { encryptKey: oldKey });
    const error = await a.keys.list().catch((reason: unknown) => reason);
    expect(error).toMatchObject({ code: 'ERR_KEYS', details: { truncated: ['n0'], errors: 0 } });
    const partial = await a.keys.list({ allowPartial: true });
    // How many fit depends on the random number of the query, as in Serf.
    expect([17, 18]).toContain(partial.keys.size);
    expect(partial.messages.get('n0')).toBe(
      `truncated key list response, showing first ${partial.keys.size} of 41 keys`,
    );
  });
});

describe('a key operation that does not succeed everywhere', () => {
  it('says who refused it, and why, in the words of Serf', async () => {
    await using resources = new Resources();
    const [a] = await cluster(resources, { encryptKey: oldKey }, { encryptKey: oldKey });
    await expect(a.keys.use(newKey)).rejects.toMatchObject({
      code: 'ERR_KEYS',
      message: expect.stringContaining('n1: requested key is not in the keyring') as string,
      details: { nodes: 2, responses: 2, errors: 2 },
    });
    await expect(a.keys.remove(oldKey)).rejects.toMatchObject({
      message: expect.stringContaining('n1: removing the primary key is not allowed') as string,
    });
    await a.keys.remove(newKey);
    await using plain = await embed('plain');
    await expect(plain.keys.install(newKey)).rejects.toMatchObject({
      message: expect.stringContaining('No keyring to modify (encryption not enabled)') as string,
    });
  });

  it('says who stayed silent', async () => {
    await using resources = new Resources();
    // With a tether, n1 could have failed before it is asked.
    const options = { encryptKey: oldKey, profile: 'lan', limits: { tethers: false } } as const;
    const [a, b] = await cluster(resources, options, options);
    await b.shutdown();
    await expect(a.keys.install(newKey)).rejects.toMatchObject({
      code: 'ERR_KEYS',
      details: { nodes: 2, responses: 1, silent: ['n1'] },
    });
  });
});
