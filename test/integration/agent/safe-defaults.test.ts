/** What a node and the command refuse to do by default, because strangers or other users would gain by it. */

import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { createNode } from 'folkmoot';
import { describe, expect, it } from 'vitest';

import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { Child } from '../../support/processes/child.ts';

const script = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));

async function run(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  await using child = new Child({ command: process.execPath, args: [script, ...args], env });
  await child.ended;
  return { exitCode: child.process.exitCode, text: child.text() };
}

describe.concurrent('an open gossip port is refused with the ways out', () => {
  it.each(['0.0.0.0:0', '[::]:0'])('of a program that binds to %s', async (bind) => {
    await expect(createNode({ bind, advertise: '127.0.0.1' })).rejects.toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringMatching(/encryptKey: .*bind: '127\.0\.0\.1'.*allowUnencrypted: true/),
    });
  });

  it('of folkmoot start', async () => {
    expect(await run(['start', '--bind=0.0.0.0:0', '--advertise=127.0.0.1'])).toEqual({
      exitCode: 1,
      text: expect.stringMatching(/--encrypt=.*--bind=127\.0\.0\.1.*--allow-unencrypted/),
    });
  });
});

it('the command keeps no compiled code in the temporary folder, which another user can own', async () => {
  using folder = temporaryFolder();
  expect(await run(['keygen'], { TMPDIR: folder.path })).toMatchObject({ exitCode: 0 });
  expect(readdirSync(folder.path)).toEqual([]);
});
