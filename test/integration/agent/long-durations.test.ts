/** Node.js fires a timer of more than 25 days after 1 ms, so the commands must set none. */
// @module-tag long

import { createServer } from 'node:http';

import { formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { serveRpc } from 'folkmoot/rpc';
import { expect, it, vi } from 'vitest';

import { timerMsMax } from '../../../src/utils/timer.ts';
import { RunningSubcommand } from '../../support/commands/running-subcommand.ts';
import { listening } from '../../support/network/listening.ts';
import { embed } from '../../support/nodes/embedded.ts';

const dayMs = 86_400_000;

const emptyConsul = () =>
  createServer(({ url = '' }, response) => {
    if (url.includes('index=')) return;
    response.end(JSON.stringify(url.endsWith('/self') ? { Member: { Addr: '127.0.0.1' } } : {}));
  });

it.each([
  ['compare -settle=9000h', 1],
  // A mirror sets its second long timer after it has connected, and before it registers itself.
  ['mirror -ttl=9000h', 2],
])('%s overflows no timer, and obeys an interrupt during its start', async (line, interruptAt) => {
  await using consul = await listening(emptyConsul());
  await using node = await embed('a', { runtime: 'inline' });
  await (await createRegistry(node)).register('web', { port: 80 });
  const { address } = await serveRpc(node, { listen: '127.0.0.1:0' });
  const sides = [
    `-from=consul://127.0.0.1:${consul.port}`,
    '-to=gossip',
    `-rpc-addr=${formatAddress(address)}`,
  ];
  let longTimers = 0;
  const { setInterval } = globalThis;
  using timers = vi.spyOn(globalThis, 'setInterval').mockImplementation((run, ms = 0) => {
    if (ms > dayMs && ++longTimers === interruptAt) queueMicrotask(() => command.interrupt());
    return setInterval(run, ms);
  });
  const command = new RunningSubcommand([...line.split(' '), ...sides], {});
  expect(await command.end()).toMatchObject({ err: '' });
  const longestMs = Math.max(...timers.mock.calls.map(([, ms = 0]) => ms));
  expect(longestMs).toBeGreaterThan(dayMs);
  expect(longestMs).toBeLessThanOrEqual(timerMsMax);
});
