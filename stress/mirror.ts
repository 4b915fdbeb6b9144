/**
 * A cluster and Consul with two mirrors in each direction, while services change and everything fails in turn: Consul
 * and the agent start again, their connections are cut, mirrors are killed. At the end both sides have to be the same.
 */

import { fileURLToPath } from 'node:url';

import { pause } from '../bench/harness/pause.ts';
import { connectConsul } from '../src/backends/consul/connect-consul.ts';
import type { Registry } from '../src/registry/api.ts';
import { Child } from '../test/support/processes/child.ts';
import {
  consulPeer,
  ConsulServer,
  consulToken as token,
} from '../test/support/servers/consul-server.ts';
import { Resources } from '../test/support/processes/resources.ts';
import { startFolkmootAgent } from '../test/support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../test/support/agents/folkmoot-agent.ts';
import { TcpGate } from '../test/support/network/tcp-gate.ts';
import { Dice } from '../test/support/runner/dice.ts';
import { stressScenario, tableLines } from './support/scenario.ts';
import type { Result } from './support/scenario.ts';

const script = fileURLToPath(new URL('../dist/agent/main.js', import.meta.url));
const cutMs = 5_000;
/** How often a service changes, and all of them are looked for. */
const lookMs = 500;
/** The mirrors of one direction. */
const mirrorsEach = 2;

export default stressScenario({
  about:
    'mirrors between a cluster and Consul while all of them fail: are both sides the same at the end?',
  options: { services: 10, minutes: 10, everyMs: 15_000, seed: 1 },
  async run({ services, minutes, everyMs, seed }) {
    if (consulPeer?.status !== 'ready') throw new Error('Consul is missing: npm run setup');
    const resources = new Resources();
    try {
      return await play(await Fixture.open(resources, services), { minutes, everyMs, seed });
    } finally {
      await resources[Symbol.asyncDispose]();
    }
  },
});

type Fault = readonly [name: string, strike: () => Promise<void>];

interface Course {
  readonly minutes: number;
  readonly everyMs: number;
  readonly seed: number;
}

async function play(fixture: Fixture, { minutes, everyMs, seed }: Course): Promise<Result> {
  const dice = new Dice(seed);
  const counts = new Map<string, number>();
  const end = Date.now() + minutes * 60_000;
  let nextFault = Date.now() + everyMs;
  let fault = Promise.resolve();
  /** Each fault comes once in a round. */
  let due: Fault[] = [];
  while (Date.now() < end) {
    await pause(lookMs);
    fixture.look();
    await fixture.change(dice.one(fixture.names));
    if (Date.now() < nextFault) continue;
    nextFault += everyMs;
    if (due.length === 0) due = [...dice.some(fixture.faults, fixture.faults.length)];
    const [name, strike] = due.pop() ?? dice.one(fixture.faults);
    counts.set(name, (counts.get(name) ?? 0) + 1);
    console.log(`${new Date().toISOString()} ${name}`);
    fault = fault.then(strike);
  }
  await fault;
  const { exitCode, text } = await fixture.compare();
  return {
    ok: exitCode === 0,
    ran: counts.size,
    lines: [
      ...tableLines(['fault', 'times'], [...counts]),
      `The longest that a service was missing on the other side: ${fixture.longestGapMs} ms.`,
      text,
    ],
  };
}

class Fixture {
  longestGapMs = 0;
  readonly names: readonly string[];
  readonly #resources: Resources;
  readonly #consul: ConsulServer;
  readonly #agent: FolkmootAgent;
  readonly #gates: { readonly consul: TcpGate; readonly agent: TcpGate };
  /** It has services on Consul, and reads there what the cluster has. */
  readonly #program: Registry;
  readonly #mirrors: { child: Child; readonly way: readonly string[] }[] = [];
  readonly #seenAt = new Map<string, number>();
  #changes = 0;

  private constructor(
    resources: Resources,
    names: readonly string[],
    parts: { consul: ConsulServer; agent: FolkmootAgent; program: Registry },
    gates: { consul: TcpGate; agent: TcpGate },
  ) {
    this.#resources = resources;
    this.names = names;
    this.#consul = parts.consul;
    this.#agent = parts.agent;
    this.#program = parts.program;
    this.#gates = gates;
  }

  static async open(resources: Resources, services: number): Promise<Fixture> {
    const names = Array.from({ length: services }, (_, index) => `service-${index}`);
    const declared = names.map((service, index) => ({ service, port: 1_000 + index }));
    const consul = resources.add(await ConsulServer.start());
    const agent = resources.add(
      await startFolkmootAgent({ name: 'a', logLevel: 'file', config: { services: declared } }),
    );
    const program = resources.add(await connectConsul({ url: consul.url, token, logger: false }));
    for (const [index, service] of names.entries()) {
      await program.register({ service, address: '127.0.0.1', port: 2_000 + index });
    }
    const gates = {
      consul: resources.add(await TcpGate.inFrontOf(consul.port)),
      agent: resources.add(await TcpGate.inFrontOf(Number(agent.rpcAddress.split(':')[1]))),
    };
    const fixture = new Fixture(resources, names, { consul, agent, program }, gates);
    const url = `consul://127.0.0.1:${gates.consul.port}`;
    for (const way of [
      ['-from=gossip', `-to=${url}`],
      [`-from=${url}`, '-to=gossip'],
    ]) {
      for (let count = 0; count < mirrorsEach; count += 1) {
        fixture.#mirrors.push({ way, child: fixture.#run('mirror', way) });
      }
    }
    return fixture;
  }

  get faults(): readonly Fault[] {
    const cut = async (gate: TcpGate): Promise<void> => {
      await gate.shut();
      await pause(cutMs);
      await gate.open();
    };
    return [
      ['Consul starts again', () => this.#consul.kill().then(() => this.#consul.start())],
      ['the agent starts again', () => this.#restartAgent()],
      ['Consul is cut off', () => cut(this.#gates.consul)],
      ['the agent is cut off', () => cut(this.#gates.agent)],
      ['the working mirrors are killed', () => this.#killMirrors()],
    ];
  }

  /** Notes for how long each service of the cluster has been missing in Consul. */
  look(): void {
    const now = Date.now();
    for (const name of this.names) {
      const isThere = this.#program.resolve(name).some(({ port }) => port < 2_000);
      const seenAt = this.#seenAt.get(name);
      if (seenAt !== undefined)
        this.longestGapMs = Math.max(this.longestGapMs, now - seenAt - lookMs);
      if (isThere) this.#seenAt.set(name, now);
    }
  }

  async change(name: string): Promise<void> {
    this.#changes += 1;
    const tags = [`v${this.#changes}`];
    await this.#program.registrations.get(name)?.update({ tags });
  }

  async compare(): Promise<{ readonly exitCode: number | null; readonly text: string }> {
    const to = `-to=consul://127.0.0.1:${this.#consul.port}`;
    const child = this.#run('compare', ['-from=gossip', to, '-settle=20s']);
    await child.ended;
    const { exitCode } = child.process;
    const logs = this.#mirrors.flatMap((one) => [one.way.join(' '), ...one.child.lines.slice(-10)]);
    return { exitCode, text: [child.text(), ...(exitCode === 0 ? [] : logs)].join('\n') };
  }

  #run(subcommand: string, args: readonly string[]): Child {
    const env = {
      FOLKMOOT_RPC_ADDR: `127.0.0.1:${this.#gates.agent.port}`,
      CONSUL_HTTP_TOKEN: token,
    };
    const command = { command: process.execPath, args: [script, subcommand, ...args], env };
    return this.#resources.add(new Child(command));
  }

  async #restartAgent(): Promise<void> {
    await this.#agent.kill();
    this.#agent.start();
    await this.#agent.says('Log data will now stream');
  }

  async #killMirrors(): Promise<void> {
    for (const mirror of this.#mirrors) {
      const last = mirror.child.text().trim().split('\n').at(-1) ?? '';
      if (!last.includes('Copies:')) continue;
      await mirror.child.kill();
      mirror.child = this.#run('mirror', mirror.way);
    }
  }
}
