/** Processes that stop at signals: alone, and as workers that share a node and a port. */
// @module-tag long

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { profiles } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { afterAll, describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { freePort } from '../../support/machine/ports.ts';
import { SteadyRequests } from '../../support/load/steady-requests.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed, heard } from '../../support/nodes/embedded.ts';
import { protocols } from './protocols.ts';

const program = fileURLToPath(new URL('worker-program.mjs', import.meta.url));
const folder = folderUntil(afterAll);

describe.concurrent('a process that stops on signals', () => {
  it('cleans up after the stop, and ends although a timer runs, when its slowest node has stopped', async () => {
    await using child = await startAlone({ cleanUp: 'says', isTwice: true });
    // A terminal and npm each pass on one Ctrl+C.
    child.signal('SIGINT');
    child.signal('SIGINT');
    await child.ended;
    expect([child.lines.at(-1), child.process.exitCode]).toEqual(['cleans up, shutdown', 0]);
  });

  it('ends with 1 if the clean-up fails', async () => {
    await using child = await startAlone({ cleanUp: 'throws' });
    child.signal('SIGTERM');
    await child.ended;
    expect(child.text()).toContain('the database does not close');
    expect(child.process.exitCode).toBe(1);
  });

  it('ends at once at a second signal', async () => {
    await using child = await startAlone({ cleanUp: 'hangs' });
    child.signal('SIGTERM');
    await waitFor(() => child.lines.includes('hangs'));
    child.signal('SIGINT');
    await child.ended;
    expect(child.process.exitCode).toBe(130);
  });

  it.each(protocols)(
    'as workers of node:cluster are replaced one by one without a lost request or a member event ($name)',
    async ({ origin, tls, client }) => {
      await using caller = await embed('caller', {
        profile: { ...profiles.lan, suspicionMult: 30 },
      });
      const registry = await createRegistry(caller);
      const events = heard(caller);
      const options = {
        name: 'box',
        bind: `127.0.0.1:${await freePort('127.0.0.1')}`,
        sharedSocket: join(folder, `${tls ? 'secure' : 'plain'}.sock`),
        seeds: [at(caller)],
        logger: false,
      };
      await using primary = start({
        options,
        port: await freePort('127.0.0.1'),
        workers: true,
        tls,
      });
      const pids = () => registry.resolve('web').map(({ meta }) => Number(meta['pid']));
      const fork = async (): Promise<number> => {
        const known = pids();
        primary.process.send('fork');
        const pid = await waitFor(() => pids().find((one) => !known.includes(one)));
        await waitFor(() => primary.lines.includes(`${pid} is ready with 2 members`));
        return pid;
      };
      const stop = async (pid: number): Promise<void> => {
        process.kill(pid, 'SIGTERM');
        await waitFor(() => primary.lines.includes(`${pid} ended with 0`));
      };
      const [first, second] = [await fork(), await fork()];
      const requests = new SteadyRequests(registry, origin, 8, client);
      await requests.more(50);
      // The first runs the protocol, and the second takes over from it.
      await stop(first);
      const third = await fork();
      await stop(second);
      await requests.more(50);
      const { failures, answers } = await requests.end();
      expect(failures).toEqual([]);
      expect(new Set(answers.map(Number))).toEqual(new Set([first, second, third]));
      expect(events).toEqual(['member-join box']);
      await waitFor(() => registry.resolve('web', { healthy: false }).length === 1);
      await stop(third);
      await waitFor(() => events.length > 1);
      expect(events).toEqual(['member-join box', 'member-leave box']);
    },
  );
});

function start(setting: object): Child {
  const args = [program, JSON.stringify(setting)];
  return new Child({ command: process.execPath, args, ipc: true });
}

async function startAlone(setting: object): Promise<Child> {
  const options = { name: 'alone', bind: '127.0.0.1:0', runtime: 'inline', logger: false };
  const child = start({ options, ...setting });
  await waitFor(() => child.text().includes('is ready'));
  return child;
}
