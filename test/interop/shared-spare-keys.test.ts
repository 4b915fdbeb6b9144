/** Which spare keys a shared node keeps when its processes are replaced, also beside those of the last release. */
// @module-tag long

import { join } from 'node:path';

import { createNode } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { describe, expect, it } from 'vitest';

import { freePort } from '../support/machine/ports.ts';
import { importFrom, lastRelease } from '../support/machine/releases.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { Resources } from '../support/processes/resources.ts';
import { waitFor } from '../support/results/wait-for.ts';

const release = lastRelease();
const keyOf = (byte: number): string => Buffer.alloc(32, byte).toString('base64');
const [main, spare] = [keyOf(1), keyOf(2)];

async function machine() {
  const resources = new Resources();
  const sharedSocket = join(resources.add(temporaryFolder()).path, 's');
  const bind = `127.0.0.1:${await freePort('127.0.0.1')}`;
  const worker = async ([encryptKey, ...keys]: [string, ...string[]], create = createNode) =>
    resources.add(
      await create({ name: 'shared', bind, sharedSocket, encryptKey, keys, logger: false }),
    );
  return { worker, [Symbol.asyncDispose]: () => resources[Symbol.asyncDispose]() };
}

/** Waits for the end of a takeover, during which the list fails. */
function keysOf(node: FolkmootNode): Promise<string[]> {
  return waitFor(async () => [...(await node.keys.list()).keys.keys()].sort());
}

describe.concurrent('a shared node', () => {
  it('drops a spare key when the last process that has it ends, and not at an earlier takeover', async () => {
    await using host = await machine();
    const [first, second] = [await host.worker([main, spare]), await host.worker([main, spare])];
    const fresh = await host.worker([main]);
    await first.stop();
    expect(await keysOf(fresh)).toEqual([main, spare]);
    await second.stop();
    expect(await keysOf(fresh)).toEqual([main]);
  });

  it('keeps a spare key for a process that reconnects after a takeover', async () => {
    await using host = await machine();
    const first = await host.worker([main, spare]);
    const [fresh, last] = [await host.worker([main]), await host.worker([main, spare])];
    await first.stop();
    expect(await keysOf(last)).toEqual([main, spare]);
    await last.stop();
    expect(await keysOf(fresh)).toEqual([main]);
  });

  it('keeps an installed key while processes with and without it come and go', async () => {
    await using host = await machine();
    const first = await host.worker([main]);
    await first.keys.install(spare);
    await (await host.worker([main, spare])).stop();
    const fresh = await host.worker([main]);
    await first.stop();
    expect(await keysOf(fresh)).toEqual([main, spare]);
  });

  it('goes through a rotation with a reload before each step', async () => {
    await using host = await machine();
    let node = await host.worker([main]);
    const reload = async (...keys: [string, ...string[]]): Promise<string[]> => {
      const before = node;
      node = await host.worker(keys);
      await before.stop();
      return keysOf(node);
    };
    expect(await reload(main, spare)).toEqual([main]);
    await node.keys.install(spare);
    expect(await reload(spare, main)).toEqual([main, spare]);
    await node.keys.use(spare, { configured: true });
    expect(await reload(spare)).toEqual([spare]);
    await node.keys.remove(main, { configured: true });
  });

  it('drops an installed key that was in the options of all processes', async () => {
    await using host = await machine();
    const [first, second] = [await host.worker([main]), await host.worker([main, spare])];
    await first.stop();
    await keysOf(second);
    await second.keys.install(spare);
    const fresh = await host.worker([main]);
    await second.stop();
    expect(await keysOf(fresh)).toEqual([main]);
  });

  it.skipIf(!release.isReady)('keeps a spare key for a process of the last release', async () => {
    const released = await importFrom<{ createNode: typeof createNode }>(release.root, 'index.js');
    await using host = await machine();
    const [first, fresh] = [await host.worker([main, spare]), await host.worker([main])];
    const old = await host.worker([main, spare], released.createNode);
    await first.stop();
    expect(await keysOf(old)).toEqual([main, spare]);
    await old.stop();
    expect(await keysOf(fresh)).toEqual([main]);
  });
});
