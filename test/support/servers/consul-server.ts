/** A real Consul in development mode: one server that keeps everything in memory, on free ports of loopback. */

import { Child } from '../processes/child.ts';
import { peerRecords } from '../machine/peer-records.ts';
import { freePort } from '../machine/ports.ts';
import { waitFor } from '../results/wait-for.ts';

const ip = '127.0.0.1';

/** The token without which it shows and takes nothing. */
export const consulToken = 'b1gs33cr3t-0000-4000-8000-000000000000';

const tokens = `tokens { master = "${consulToken}" agent = "${consulToken}" }`;
const access = `acl { enabled = true default_policy = "deny" ${tokens} }`;
const headers = { 'X-Consul-Token': consulToken };

/** What `scripts/setup.mjs` found. */
export const consulPeer = peerRecords.find(({ id }) => id === 'consul');

/** Consul's HTTP API at a port of loopback. */
export class ConsulApi {
  readonly port: number;

  constructor(port: number) {
    this.port = port;
  }

  get url(): string {
    return `http://${ip}:${this.port}`;
  }

  async get(path: string): Promise<unknown> {
    const response = await fetch(`${this.url}/v1/${path}`, { headers });
    return response.json();
  }

  async put(path: string, body?: object): Promise<number> {
    const sent = body === undefined ? {} : { body: JSON.stringify(body) };
    const response = await fetch(`${this.url}/v1/${path}`, { method: 'PUT', headers, ...sent });
    await response.text();
    return response.status;
  }
}

export class ConsulServer extends ConsulApi implements AsyncDisposable {
  /** The gossip of its LAN pool. */
  readonly lanPort: number;
  readonly #args: readonly string[];
  #child: Child | undefined;

  private constructor(port: number, lanPort: number, args: readonly string[]) {
    super(port);
    this.lanPort = lanPort;
    this.#args = args;
  }

  /**
   * `open`: without access control, and with its web interface. `gossipKey`: encrypts its gossip. `wanPort`: the
   * gossip of its WAN pool. `flags`: further ones, which win.
   */
  static async start({
    name = 'consul-1',
    open = false,
    gossipKey = '',
    wanPort = -1,
    flags = [] as readonly string[],
  } = {}): Promise<ConsulServer> {
    const port = await freePort(ip);
    const lanPort = await freePort(ip);
    const ports = [`-http-port=${port}`, `-serf-lan-port=${lanPort}`, `-serf-wan-port=${wanPort}`];
    const off = ['-grpc-port=-1', '-dns-port=-1'];
    const server = `-server-port=${await freePort(ip)}`;
    const names = [
      `-bind=${ip}`,
      `-node=${name}`,
      '-log-level=warn',
      open ? '-ui' : `-hcl=${access}`,
      ...(gossipKey === '' ? [] : [`-encrypt=${gossipKey}`]),
    ];
    const args = ['agent', '-dev', ...ports, ...off, server, ...names, ...flags];
    const consul = new ConsulServer(port, lanPort, args);
    await consul.start();
    return consul;
  }

  get child(): Child | undefined {
    return this.#child;
  }

  /** Resolves when it has a leader. */
  async start(): Promise<void> {
    const child = new Child({ command: consulPeer?.binary ?? 'consul', args: this.#args });
    this.#child = child;
    await waitFor(
      async () => {
        if (child.hasEnded) throw new Error(`Consul ended\n${child.text()}`);
        // Access control begins a moment after the first election.
        const self = await fetch(`${this.url}/v1/health/service/consul?passing`, { headers });
        return self.ok && ((await self.json()) as readonly unknown[]).length === 1;
      },
      { describe: 'Consul has a leader', deadlineMs: 60_000 },
    );
  }

  /** Ends it at once: it loses all that it knew. */
  async kill(): Promise<void> {
    await this.#child?.kill();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}
