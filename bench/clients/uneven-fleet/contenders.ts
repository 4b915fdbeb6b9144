/** The balancers that the fleet benchmarks compare. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { Agent } from 'undici';
import type { Dispatcher } from 'undici';
import { Child } from '../../../test/support/processes/child.ts';
import { freePort } from '../../../test/support/machine/ports.ts';
import { waitFor } from '../../../test/support/results/wait-for.ts';
import type { Instance } from './instance.ts';

export interface Answer {
  readonly status: number;
  readonly instance: number;
}

export interface Contender extends AsyncDisposable {
  /** Sends a request as one of the contender's clients. */
  send(path: string, client: number): Promise<Answer>;
  /** Called when the first instance is registered, if it was not from the start. */
  admit?(): void;
}

export interface Fleet {
  readonly registry: Registry;
  readonly instances: readonly Instance[];
  readonly isFirstLate: boolean;
}

const ip = '127.0.0.1';

/** A contender that cannot run on this machine gives `undefined`. */
export const contenders: Readonly<
  Record<string, (fleet: Fleet) => Promise<Contender | undefined>>
> = {
  default: async (fleet) => byName(fleet, {}),
  random: async (fleet) => byName(fleet, { strategy: 'random' }),
  'peak EWMA': async (fleet) => peakEwma(fleet),
  HAProxy: haproxy,
};

async function ask(dispatcher: Dispatcher, origin: string, path: string): Promise<Answer> {
  const { statusCode, headers, body } = await dispatcher.request({ origin, path, method: 'GET' });
  await body.dump();
  return { status: statusCode, instance: Number(headers['x-instance']) };
}

function byName({ registry }: Fleet, options: Parameters<typeof registryDispatcher>[1]): Contender {
  const clients: Dispatcher[] = [];
  return {
    send: (path, client) =>
      ask(
        (clients[client] ??= registryDispatcher(registry, options)),
        'http://web.service.folkmoot',
        path,
      ),
    [Symbol.asyncDispose]: async () =>
      void (await Promise.all(clients.map((one) => one.destroy()))),
  };
}

/** The better of two random instances, by peak latency times load, as in Finagle. A failure counts as 1 s. */
function peakEwma({ instances, isFirstLate }: Fleet): Contender {
  const agent = new Agent();
  const newHosts = () =>
    instances.map(({ port, weight }) => ({
      port,
      weight,
      ms: 30,
      at: performance.now(),
      pending: 0,
    }));
  type Host = ReturnType<typeof newHosts>[number];
  const clients: Host[][] = [];
  const observe = (host: Host, ms: number): number => {
    const now = performance.now();
    const kept = Math.exp((host.at - now) / 10_000);
    host.at = now;
    return (host.ms = ms > host.ms ? ms : host.ms * kept + ms * (1 - kept));
  };
  const cost = (host: Host): number => (observe(host, 0) * (host.pending + 1)) / host.weight;
  let from = isFirstLate ? 1 : 0;
  return {
    async send(path, client) {
      const hosts = (clients[client] ??= newHosts()).slice(from);
      const draw = (): Host => hosts.splice(Math.floor(Math.random() * hosts.length), 1)[0] as Host;
      const [one, other] = [draw(), draw()];
      const host = cost(one) <= cost(other) ? one : other;
      const sentAt = performance.now();
      host.pending += 1;
      const answer = await ask(agent, `http://${ip}:${host.port}`, path);
      host.pending -= 1;
      observe(host, answer.status === 200 ? performance.now() - sentAt : 1_000);
      return answer;
    },
    admit: () => void (from = 0),
    [Symbol.asyncDispose]: () => agent.destroy(),
  };
}

async function haproxy({ instances, isFirstLate }: Fleet): Promise<Contender | undefined> {
  if (spawnSync('haproxy', ['-v']).status !== 0) return undefined;
  const [front, admin] = [await freePort(ip), await freePort(ip)];
  const folder = mkdtempSync(join(tmpdir(), 'folkmoot-fleet-'));
  const servers = instances.map(
    ({ port, weight }, at) =>
      `server s${at} ${ip}:${port} weight ${weight}${at === 0 && isFirstLate ? ' disabled' : ''}`,
  );
  const timeouts = ['connect', 'client', 'server'].map((side) => `timeout ${side} 120s`);
  const global = [
    'global',
    'nbthread 1',
    'maxconn 2000',
    `stats socket ipv4@${ip}:${admin} level admin`,
  ];
  const proxy = [
    'listen web',
    `bind ${ip}:${front}`,
    'mode http',
    'http-reuse always',
    'balance leastconn',
  ];
  writeFileSync(join(folder, 'cfg'), [...global, ...proxy, ...timeouts, ...servers, ''].join('\n'));
  const child = new Child({ command: 'haproxy', args: ['-db', '-f', join(folder, 'cfg')] });
  const agent = new Agent();
  const send = (path: string): Promise<Answer> => ask(agent, `http://${ip}:${front}`, path);
  await waitFor(() => send('/start/0'), { describe: 'HAProxy listens' });
  return {
    send,
    admit: () => void connect(admin, ip).end('enable server web/s0\n').resume(),
    [Symbol.asyncDispose]: async () => {
      await Promise.all([agent.destroy(), child.kill()]);
      rmSync(folder, { recursive: true });
    },
  };
}
