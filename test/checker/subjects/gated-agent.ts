/** An agent whose RPC port can be cut off, and which starts again after it has ended. */

import { createObserver } from 'folkmoot/observer';

import type { Child } from '../../support/processes/child.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent, FolkmootAgentOptions } from '../../support/agents/folkmoot-agent.ts';
import { TcpGate } from '../../support/network/tcp-gate.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { View } from '../history.ts';
import { viewOf } from '../program.mjs';
import type { Repair, Witness } from '../subject.ts';

export class GatedAgent {
  readonly #agent: FolkmootAgent;
  readonly #gate: TcpGate;

  private constructor(agent: FolkmootAgent, gate: TcpGate) {
    this.#agent = agent;
    this.#gate = gate;
  }

  static async start(witness: Witness, options: FolkmootAgentOptions): Promise<GatedAgent> {
    const agent = witness.keep(await startFolkmootAgent({ ...options, logLevel: 'file' }));
    witness.watch(() => ({ [agent.name]: agent.child }));
    const gate = witness.keep(await TcpGate.inFrontOf(Number(agent.rpcAddress.split(':')[1])));
    return new GatedAgent(agent, gate);
  }

  get child(): Child {
    return this.#agent.child;
  }

  /** Its RPC port, which no cut affects. */
  get address(): string {
    return this.#agent.rpcAddress;
  }

  get gatedAddress(): string {
    return `127.0.0.1:${this.#gate.port}`;
  }

  /** What a new observer of it finds. */
  async view(): Promise<View> {
    await using observer = await createObserver({ address: this.address, logger: false });
    return viewOf(observer.registry);
  }

  async cut(): Promise<Repair> {
    await this.#gate.shut();
    return () => this.#gate.open();
  }

  silence(): void {
    this.#gate.silence();
  }

  async end(signal: NodeJS.Signals): Promise<Repair> {
    this.#agent.signal(signal);
    await waitFor(() => this.#agent.hasEnded, {
      describe: `the agent ends at ${signal}`,
      deadlineMs: 60_000,
    });
    return async () => {
      this.#agent.start();
      await this.#agent.says('Log data will now stream');
    };
  }
}
