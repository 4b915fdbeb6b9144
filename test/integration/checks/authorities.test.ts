/** A check trusts no certificate authority that its program has given up. */
// @module-tag long

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, it, onTestFinished } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { Child } from '../../support/processes/child.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { certificates } from '../../support/tls/certificates.ts';

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const env = { ...process.env, NODE_EXTRA_CA_CERTS: pathOf('../../support/tls/ca.pem') };

function start(...args: string[]): Child {
  const child = new Child({ command: process.execPath, args, env });
  onTestFinished(() => child.kill());
  return child;
}

async function expectChecksToFollow(options: object): Promise<void> {
  const input = JSON.stringify({ options: { ...options, logger: false }, certificates });
  const child = start(pathOf('authorities-program.mjs'), input);
  await child.ended;
  expect(child.lines).toEqual(['refused, 0 secrets', 'passing', 'refused again']);
}

it.each(['worker', 'inline'])('checks follow the authorities of their program (%s)', (runtime) =>
  expectChecksToFollow({ bind: '127.0.0.1:0', runtime }),
);

it('checks on a shared node follow the authorities of their own process', async () => {
  const options = {
    name: 'shared',
    bind: `127.0.0.1:${await freePort('127.0.0.1')}`,
    sharedSocket: join(folderUntil(onTestFinished), 's'),
  };
  const primary = start(
    '--input-type=module',
    '-e',
    `import { createNode } from 'folkmoot';
    await createNode({ ...${JSON.stringify(options)}, logger: false });
    console.log('up');`,
  );
  await waitFor(() => primary.lines.includes('up'));
  await expectChecksToFollow(options);
});
