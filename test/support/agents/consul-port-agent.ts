/** A Folkmoot agent in the place of a Consul agent, with the same name and token as `ConsulServer`. */

import { ConsulApi, consulToken } from '../servers/consul-server.ts';
import { startFolkmootAgent } from './folkmoot-agent.ts';
import type { FolkmootAgent } from './folkmoot-agent.ts';
import { freePort } from '../machine/ports.ts';
import { waitFor } from '../results/wait-for.ts';

export class ConsulPortAgent extends ConsulApi implements AsyncDisposable {
  readonly #agent: FolkmootAgent;

  private constructor(port: number, agent: FolkmootAgent) {
    super(port);
    this.#agent = agent;
  }

  static async start(): Promise<ConsulPortAgent> {
    const port = await freePort('127.0.0.1');
    const config = { http_addr: `127.0.0.1:${port}`, http_read_token: consulToken };
    const agent = await startFolkmootAgent({ name: 'consul-1', config, logLevel: 'file' });
    return new ConsulPortAgent(port, agent);
  }

  async start(): Promise<void> {
    this.#agent.start();
    await waitFor(async () => (await fetch(`${this.url}/ready`)).ok, { deadlineMs: 60_000 });
  }

  /** Ends it at once. It has no data folder, so it loses all that it knew. */
  kill(): Promise<void> {
    return this.#agent.kill();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#agent[Symbol.asyncDispose]();
  }
}
