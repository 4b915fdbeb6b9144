/** What an agent under systemd keeps while it is not ready. */
// @module-tag io

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { queryObjects } from 'node:v8';

import { expect, it } from 'vitest';

import { notifyReady } from '../../../../src/agent/daemon/notify-ready.ts';
import { Deferred } from '../../../../src/utils/deferred.ts';
import { silentLogger } from '../../../../src/node/logger.ts';
import { temporaryFolder } from '../../../support/machine/temporary-folder.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

it('an agent keeps nothing of its looks at its readiness', async () => {
  using folder = temporaryFolder();
  await writeFile(join(folder.path, 'systemd-notify'), '#!/bin/sh\n', { mode: 0o755 });
  const ready = new Deferred();
  const node = Object.assign(new FakeNode(), { ready: () => ready.promise });
  const looks = 5_000;
  const promises: number[] = [];
  let pauses = 0;
  const host = {
    environment: { PATH: folder.path },
    notifySocket: join(folder.path, 'socket'),
    pause: async () => {
      pauses += 1;
      if (pauses === 1 || pauses === looks)
        promises.push(queryObjects(Promise, { format: 'count' }));
      if (pauses === looks) ready.resolve();
    },
  };
  const agent = { node, log: { logger: silentLogger } };
  await notifyReady(agent as never, host, { minMembers: 2 });
  const [first, last] = promises as [number, number];
  expect(last - first).toBeLessThan(looks / 10);
});
