/** What a client concludes if something accepts connections at the gossip port of a silent node. */
// @module-tag io

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Socket } from 'node:net';

import { expect, it, onTestFinished, vi } from 'vitest';

import { MachineWatch } from '../../../../src/clients/liveness/machine-watch.ts';
import { probeMachine } from '../../../../src/system/network/machine-probe.ts';
import { instanceAt } from '../../../support/fakes/fake-registry.ts';
import { freePort } from '../../../support/machine/ports.ts';

const ip = '127.0.0.1';
const replying = (reply: string) => (socket: Socket) => socket.on('data', () => socket.end(reply));

it.each([
  {
    who: 'a proxy, and the machine refuses UDP',
    serve: replying(''),
    refusesUdp: true,
    state: 'up',
  },
  { who: 'a proxy that hangs up', serve: replying(''), state: 'gone' },
  {
    who: 'a proxy that resets',
    serve: (socket: Socket) => socket.resetAndDestroy(),
    state: 'gone',
  },
  {
    who: 'a proxy with an error page',
    serve: replying('HTTP/1.1 400 Bad Request\r\n\r\n'),
    state: 'gone',
  },
  { who: 'a proxy, and ICMP may be blocked', serve: replying(''), trustIcmp: false, state: 'up' },
  { who: 'an agent with a key', serve: replying('\u000A'), state: 'up' },
])(
  'the machine is $state if it is $who',
  async ({ serve, refusesUdp = false, trustIcmp = true, state }) => {
    const port = await freePort(ip);
    const server = createServer((socket) =>
      serve(socket.on('error', () => {}).on('close', () => server.emit('served'))),
    );
    const udp = createSocket('udp4');
    await once(server.listen(port, ip), 'listening');
    if (!refusesUdp) await once(udp.bind(port, ip), 'listening');
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    const watch = new MachineWatch({ gossipAddressOf: () => ({ ip, port }) }, 1_000, trustIcmp);
    onTestFinished(() => {
      for (const one of [watch, server, udp]) one.close();
      vi.useRealTimers();
    });
    const instance = instanceAt({ port: 1 });
    while (['unknown', 'hidden'].includes(watch.stateOf(instance))) {
      await once(server, 'served');
      vi.advanceTimersToNextTimer();
    }
    expect(watch.stateOf(instance)).toBe(state);
  },
);

it('a refusal is proof for the open probes of the same scope', async () => {
  const address = { ip, port: await freePort(ip) };
  const server = createServer({ allowHalfOpen: true }, (socket) =>
    onTestFinished(() => void socket.destroy()),
  );
  await once(server.listen(address.port, ip), 'listening');
  const [scope, proven] = [{}, [] as string[]];
  const start = async (name: string, own: object) => {
    const end = probeMachine(
      own,
      address,
      false,
      (event) => event === 'proof' && proven.push(name),
    );
    onTestFinished(end);
    await once(server, 'connection');
    return end;
  };
  await start('open', scope);
  await start('other scope', {});
  (await start('ended', scope))();
  server.close();
  await new Promise((resolve) => onTestFinished(probeMachine(scope, address, false, resolve)));
  expect(proven).toEqual(['open']);
});
