/** Mirrors under the checker: two of them copy what is in etcd to an agent that has hardly any room to spare. */

import { fileURLToPath } from 'node:url';

import { createObserver } from 'folkmoot/observer';

import { Child } from '../../support/processes/child.ts';
import { etcdLogin, EtcdServer } from '../../support/servers/etcd-server.ts';
import { etcdFixture } from '../../support/servers/server-fixtures.ts';
import { TcpGate } from '../../support/network/tcp-gate.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { View } from '../history.ts';
import { ownerOf } from '../program.mjs';
import { pauseChild } from '../subject.ts';
import type { Repair, Fixture, Subject, Witness } from '../subject.ts';
import { etcd } from './etcd.ts';
import { GatedAgent } from './gated-agent.ts';

const script = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));
const env = {
  ETCDCTL_USER: `${etcdLogin.user}:${etcdLogin.password}`,
  ETCDCTL_CACERT: fileURLToPath(new URL('../../support/tls/ca.pem', import.meta.url)),
};

const owners = ['a', 'b'];
const instancesEach = 8;
const ttlMs = 6_000;
/** All copies, both mirrors, one that was killed, and the one free place that the manual asks for. */
const places = owners.length * instancesEach + 2 + 1 + 1;

interface Sides {
  readonly source: EtcdServer;
  /** The mirrors' way to the source. */
  readonly gate: TcpGate;
  readonly target: GatedAgent;
}

class MirrorFixture implements Fixture {
  readonly sides: Sides;
  readonly #witness: Witness;
  readonly #mirrors = new Set<Child>();

  private constructor(witness: Witness, sides: Sides) {
    this.#witness = witness;
    this.sides = sides;
  }

  static async open(witness: Witness): Promise<MirrorFixture> {
    const source = witness.keep(await EtcdServer.start());
    const store = witness.keep(await etcdFixture(source));
    for (const name of owners) {
      witness.born(name, ownerOf(witness.keep(await store.open(name, { ttlMs }))));
    }
    const gate = witness.keep(await TcpGate.inFrontOf(source.port));
    const config = { registry: true, registry_services_per_node_max: places };
    const target = await GatedAgent.start(witness, { name: 'target', config });
    const fixture = witness.keep(new MirrorFixture(witness, { source, gate, target }));
    witness.watch(() => ({
      source: source.child,
      ...Object.fromEntries(
        [...fixture.#mirrors].map((child, index) => [`mirror ${index + 1}`, child]),
      ),
    }));
    const observer = witness.keep(await createObserver({ address: target.address, logger: false }));
    witness.read('the reader of the copies', observer.registry);
    await Promise.all([fixture.#start(), fixture.#start()]);
    return fixture;
  }

  async inspect(): Promise<Record<string, View>> {
    return { 'a new reader of the copies': await this.sides.target.view() };
  }

  /** Ends the mirror that works, or the one that stands by. The repair starts another. */
  async end(role: string, signal: NodeJS.Signals): Promise<Repair> {
    const mirror = await this.#find(role);
    this.#mirrors.delete(mirror);
    this.#witness.keep(mirror).signal(signal);
    await waitFor(() => mirror.hasEnded, {
      describe: `a mirror ends at ${signal}`,
      deadlineMs: 60_000,
    });
    return () => this.#start();
  }

  async pause(role: string): Promise<Repair> {
    return pauseChild(await this.#find(role));
  }

  async killSource(keepData: boolean): Promise<Repair> {
    const { source } = this.sides;
    await source.kill();
    return () => source.start({ keepData });
  }

  async cutSource(): Promise<Repair> {
    await this.sides.gate.shut();
    return () => this.sides.gate.open();
  }

  cutTarget(): Promise<Repair> {
    this.#witness.excuse('', 'all mirrors were cut off from their target');
    return this.sides.target.cut();
  }

  silenceTarget(): void {
    this.#witness.excuse('', 'all mirrors were cut off from their target');
    this.sides.target.silence();
  }

  killTarget(): Promise<Repair> {
    this.#witness.excuse('', 'the agent that had the copies was killed');
    return this.sides.target.end('SIGKILL');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const mirrors = [...this.#mirrors];
    this.#mirrors.clear();
    await Promise.all(mirrors.map((mirror) => mirror.kill()));
  }

  /** Waits until one mirror works and the other stands by for it: the manual promises no more than that. */
  #find(role: string): Promise<Child> {
    return waitFor(
      () => {
        const mirrors = [...this.#mirrors].map((child) => ({ child, ...stateOf(child) }));
        const working = mirrors.find(({ name, chosen }) => name !== undefined && name === chosen);
        const other = mirrors.find((one) => one !== working && one.chosen === working?.name);
        return working && other && (role === 'working' ? working : other).child;
      },
      { describe: 'one mirror works, and the other stands by', deadlineMs: 60_000 },
    );
  }

  async #start(): Promise<void> {
    const { gate, target } = this.sides;
    const sides = [`-from=etcd://127.0.0.1:${gate.port}?tls=true`, '-to=gossip'];
    const mirror = startMirror(sides, ttlMs, target);
    this.#mirrors.add(mirror);
    void mirror.ended.then(() => {
      if (this.#mirrors.has(mirror))
        this.#witness.violated(`a mirror has ended by itself (${mirror.ending})`);
    });
    await waitFor(() => stateOf(mirror).chosen, {
      describe: 'a mirror starts',
      deadlineMs: 60_000,
    });
  }
}

export function startMirror(sides: readonly string[], ttl: number, agent: GatedAgent): Child {
  const args = [script, 'mirror', ...sides, `-ttl=${ttl}ms`, `-rpc-addr=${agent.gatedAddress}`];
  return new Child({ command: process.execPath, args, env });
}

/** The name of a mirror, and that of the one which works as far as it knows. */
function stateOf({ lines }: Child): Record<'name' | 'chosen', string | undefined> {
  const line = lines.findLast((one) => one.startsWith('Mirror ')) ?? '';
  return { name: line.split(' ')[1], chosen: /(\w+) works/.exec(line)?.[1] };
}

export const mirror: Subject<MirrorFixture> = {
  missing: etcd.missing,
  owners,
  instancesEach,
  ttlMs,
  faults: {
    kill: { lasts: true, strike: (fixture) => fixture.end('working', 'SIGKILL') },
    stop: { lasts: true, strike: (fixture) => fixture.end('working', 'SIGINT') },
    'kill-standby': { lasts: true, strike: (fixture) => fixture.end('standby', 'SIGKILL') },
    pause: {
      lasts: true,
      targets: ['working', 'standby'],
      strike: (fixture, role) => fixture.pause(role),
    },
    'kill-source': { lasts: true, strike: (fixture) => fixture.killSource(true) },
    'wipe-source': { lasts: true, strike: (fixture) => fixture.killSource(false) },
    'pause-source': { lasts: true, strike: ({ sides }) => pauseChild(sides.source.child) },
    'cut-source': { lasts: true, strike: (fixture) => fixture.cutSource() },
    'silence-source': { strike: ({ sides }) => void sides.gate.silence() },
    'silence-target': { strike: (fixture) => fixture.silenceTarget() },
    'kill-target': { lasts: true, strike: (fixture) => fixture.killTarget() },
    'cut-target': { lasts: true, strike: (fixture) => fixture.cutTarget() },
  },
  open: (witness) => MirrorFixture.open(witness),
};
