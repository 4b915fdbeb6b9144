/** An agent that answers HTTP and DNS in Consul's ways, Consul's own or Folkmoot's, with instances of one service. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import { serverProgram } from '../../test/support/machine/peer-records.ts';
import { freePort } from '../../test/support/machine/ports.ts';
import { launchFolkmootAgent } from '../../test/support/agents/folkmoot-agent.ts';
import { builds } from '../harness/builds.ts';
import type { Build } from '../harness/builds.ts';
import { until } from '../harness/pause.ts';

export interface AskedAgent extends AsyncDisposable {
  /** `ip:port` */
  readonly http: string;
  readonly dns: string;
  readonly gossip: string;
  readonly child: Child;
}

export interface BuildAgent extends AskedAgent {
  readonly rpc: string;
}

export const service = 'web';
/** That of both agents. */
export const nodeName = 'bench';

const program = fileURLToPath(new URL('consul-process.mjs', import.meta.url));
const deadlineMs = 60_000;
/** Registrations under way at once. */
const registeringMax = 20;

export async function startAskedAgent(
  kind: 'go' | 'folkmoot',
  instances: number,
): Promise<AskedAgent> {
  const agent = await (kind === 'go' ? startConsul() : startFolkmoot());
  try {
    await register(agent, instances);
    return agent;
  } catch (error) {
    await agent[Symbol.asyncDispose]();
    throw error;
  }
}

/** Starts `consul agent -dev`. It may not answer yet. */
export async function startConsul(ownFlags: readonly string[] = []): Promise<AskedAgent> {
  const consul = serverProgram('consul');
  if ('reason' in consul) throw new Error(`there is no Consul: ${consul.reason}`);
  const home = await mkdtemp(join(tmpdir(), 'folkmoot-consul-'));
  const names = ['http', 'dns', 'serf-lan', 'serf-wan', 'server'] as const;
  const ports = new Map<string, number>();
  for (const name of names) ports.set(name, await freePort('127.0.0.1'));
  const flags = names.map((name) => `-${name}-port=${ports.get(name)}`);
  const own = ['-bind=127.0.0.1', '-client=127.0.0.1', '-grpc-port=-1', '-log-level=err'];
  const args = ['agent', '-dev', `-node=${nodeName}`, `-config-dir=${home}`, ...own, ...flags];
  const child = new Child({ command: consul.binary, args: [...args, ...ownFlags] });
  const addressOf = (name: string): string => `127.0.0.1:${ports.get(name)}`;
  return {
    http: addressOf('http'),
    dns: addressOf('dns'),
    gossip: addressOf('serf-lan'),
    child,
    [Symbol.asyncDispose]: async () => {
      await child.kill();
      await rm(home, { recursive: true, force: true });
    },
  };
}

/** Starts the `folkmoot agent` of a build. It may not answer yet. */
export async function startBuild(
  build: Build,
  ownFlags: readonly string[] = [],
): Promise<BuildAgent> {
  const http = `127.0.0.1:${await freePort('127.0.0.1')}`;
  const dns = `127.0.0.1:${await freePort('127.0.0.1')}`;
  const agent = await launchFolkmootAgent({
    name: nodeName,
    script: join(builds[build], 'dist/agent/main.js'),
    flags: [
      '-log-level=err',
      `-http-addr=${http}`,
      `-dns-addr=${dns}`,
      '-dns-domain=consul',
      ...ownFlags,
    ],
  });
  const { address: gossip, rpcAddress: rpc, child } = agent;
  const dispose = (): PromiseLike<void> => agent[Symbol.asyncDispose]();
  return { http, dns, gossip, rpc, child, [Symbol.asyncDispose]: dispose };
}

async function startFolkmoot(): Promise<AskedAgent> {
  const child = new Child({ command: process.execPath, args: [program, nodeName] });
  const isSaid = await until(() => child.lines.length > 0 || child.hasEnded, deadlineMs);
  const [line = ''] = child.lines;
  if (!isSaid || !line.startsWith('{')) throw new Error(`no node came to run\n${child.text()}`);
  const addresses = JSON.parse(line) as Pick<AskedAgent, 'http' | 'dns' | 'gossip'>;
  return { ...addresses, child, [Symbol.asyncDispose]: () => child.kill() };
}

export async function whenAnswering({ http, child }: AskedAgent): Promise<void> {
  const isReady = async (): Promise<boolean> => {
    const leader = await fetch(`http://${http}/v1/status/leader`).then(
      (response) => response.text(),
      () => '',
    );
    return leader.length > '""'.length;
  };
  if (!(await until(isReady, deadlineMs, 50))) throw new Error(`it does not run\n${child.text()}`);
}

/** Registers the instances as clients do, and waits until all are found. */
async function register(agent: AskedAgent, count: number): Promise<void> {
  const { http } = agent;
  await whenAnswering(agent);
  const indexes = Array.from({ length: count }, (_, index) => index).values();
  const client = async (): Promise<void> => {
    for (const index of indexes) {
      const body = JSON.stringify({
        ID: `${service}-${index}`,
        Name: service,
        Tags: ['v1', 'eu'],
        Meta: { build: '1' },
        Port: 8_000 + index,
        Check: { TTL: '1h', Status: 'passing' },
      });
      const path = `http://${http}/v1/agent/service/register`;
      const response = await fetch(path, { method: 'PUT', body });
      if (!response.ok) throw new Error(await response.text());
    }
  };
  await Promise.all(Array.from({ length: registeringMax }, client));
  const areFound = async (): Promise<boolean> => {
    const response = await fetch(`http://${http}/v1/health/service/${service}?passing`);
    return ((await response.json()) as readonly unknown[]).length === count;
  };
  if (!(await until(areFound, deadlineMs, 50))) throw new Error('not all instances are found');
}
