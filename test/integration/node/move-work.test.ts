/** The example of a machine that follows a member: it runs as it stands, and moves its work in time. */
// @module-tag long

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { Child } from '../../support/processes/child.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const path = fileURLToPath(new URL('../../../examples/move-work.mjs', import.meta.url));

describe('the example of a machine that follows a member', () => {
  it('moves work away while its server is suspected, and when it leaves', async () => {
    const [worker, giver] = [await address(), await address()];
    await using one = example(worker);
    await says(one, `${worker} is up`);
    await using two = example(giver, worker);
    await says(two, `${worker} does the work`);
    one.signal('SIGSTOP');
    await says(two, `${worker} is suspect: the work is done here`);
    one.signal('SIGCONT');
    await says(two, `${worker} does the work`, 2);
    one.signal('SIGTERM');
    await says(two, `${worker} is leaving: the work is done here`);
    await one.ended;
    expect(one.process.exitCode).toBe(0);
    two.signal('SIGTERM');
    await two.ended;
    expect(two.process.exitCode).toBe(0);
  });

  it('has the machine that the document shows', () => {
    const read = (file: string | URL): string => readFileSync(file, 'utf8').replaceAll(/^ +/gm, '');
    const document = read(new URL('../../../docs/reference/MACHINES.md', import.meta.url));
    const [, shown = 'no example'] = /```js\n(.*?)```/s.exec(document) ?? [];
    expect(read(path)).toContain(shown);
  });
});

function example(...args: readonly string[]): Child {
  return new Child({ command: process.execPath, args: [path, ...args] });
}

async function address(): Promise<string> {
  return `127.0.0.1:${await freePort('127.0.0.1')}`;
}

async function says(child: Child, line: string, times = 1): Promise<void> {
  await waitFor(() => child.lines.filter((each) => each === line).length === times, {
    describe: `the example says "${line}"`,
  });
}
