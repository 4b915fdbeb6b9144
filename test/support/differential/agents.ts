/** Two Consul agents and two Folkmoot agents of the same names, which keep their data over a restart. */

import { Child } from '../processes/child.ts';
import { consulPeer } from '../servers/consul-server.ts';
import { startHttpAgent } from '../agents/http-agent.ts';
import type { Ports } from '../agents/http-agent.ts';
import { freePort } from '../machine/ports.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import { waitFor } from '../results/wait-for.ts';

const ip = '127.0.0.1';

export const agentNames = ['First-1', 'second-2'] as const;

/** Which of the two agents. */
export type Side = 0 | 1;

export interface Restartable extends Ports, AsyncDisposable {
  /** Kills it, starts it again, and resolves when it answers for its cluster. */
  restart(): Promise<void>;
}

export type Pair = readonly [Restartable, Restartable];

/** `started` gets each agent at once, so that it is ended even if a later one fails to start. */
export async function startFolkmoot(started: (agent: AsyncDisposable) => void): Promise<Pair> {
  const first = await startHttpAgent({ name: agentNames[0] });
  started(first);
  const second = await startHttpAgent({ name: agentNames[1], seed: first });
  started(second);
  return [first, second];
}

/** As {@link startFolkmoot}. The first agent is the server. */
export async function startConsul(started: (agent: AsyncDisposable) => void): Promise<Pair> {
  const lanPorts = [await freePort(ip), await freePort(ip)] as const;
  const server = await ConsulAgent.launch(0, lanPorts);
  started(server);
  const client = await ConsulAgent.launch(1, lanPorts);
  started(client);
  await Promise.all([server.isUp(), client.isUp()]);
  return [server, client];
}

/** Outputs are published at once, and elections are quick. */
const consulSettings = [
  'check_update_interval = "0s"',
  'disable_update_check = true',
  'performance { raft_multiplier = 1 }',
  'limits { http_max_conns_per_client = 10000 }',
];

class ConsulAgent implements Restartable {
  readonly httpPort: number;
  readonly dnsPort: number;
  readonly #name: string;
  readonly #home: string;
  readonly #args: readonly string[];
  #child: Child;

  private constructor(name: string, ports: Ports, home: string, args: readonly string[]) {
    this.httpPort = ports.httpPort;
    this.dnsPort = ports.dnsPort;
    this.#name = name;
    this.#home = home;
    this.#args = args;
    this.#child = this.#spawn();
  }

  static async launch(side: Side, lanPorts: readonly [number, number]): Promise<ConsulAgent> {
    const ports = { httpPort: await freePort(ip), dnsPort: await freePort(ip) };
    const home = makeFolder();
    const role =
      side === 0
        ? ['-server', '-bootstrap', `-server-port=${await freePort(ip)}`, '-serf-wan-port=-1']
        : [];
    return new ConsulAgent(agentNames[side], ports, home, [
      'agent',
      ...role,
      `-node=${agentNames[side]}`,
      `-data-dir=${home}`,
      `-bind=${ip}`,
      `-http-port=${ports.httpPort}`,
      `-dns-port=${ports.dnsPort}`,
      `-serf-lan-port=${lanPorts[side]}`,
      `-retry-join=${ip}:${lanPorts[1 - side]}`,
      '-retry-interval=200ms',
      '-log-level=info',
      ...consulSettings.map((setting) => `-hcl=${setting}`),
    ]);
  }

  /** Resolves when the catalogue has what this agent knows. */
  async isUp(): Promise<void> {
    await waitFor(
      async () => {
        if (this.#child.hasEnded) throw new Error(`Consul ended\n${this.#child.text()}`);
        const url = `http://${ip}:${this.httpPort}/v1/health/node/${this.#name}`;
        const checks = await (await fetch(url)).text();
        return checks.includes('Agent alive') && this.#child.text().includes('Synced node info');
      },
      { describe: `Consul's agent ${this.#name} is in the catalogue`, deadlineMs: 90_000 },
    );
  }

  async restart(): Promise<void> {
    await this.#child.kill();
    this.#child = this.#spawn();
    await this.isUp();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.kill();
    await removeFolder(this.#home);
  }

  #spawn(): Child {
    return new Child({ command: consulPeer?.binary ?? 'consul', args: this.#args });
  }
}
