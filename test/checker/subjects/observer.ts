/** Observers under the checker: two members offer, two agents pass that on, and three observers read it from them. */

import { createNode } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { createObserver } from 'folkmoot/observer';
import { createRegistry } from 'folkmoot/registry';

import { freePort } from '../../support/machine/ports.ts';
import type { View } from '../history.ts';
import { ownerOf } from '../program.mjs';
import { pauseChild } from '../subject.ts';
import type { Repair, Fixture, Subject, Witness } from '../subject.ts';
import { GatedAgent } from './gated-agent.ts';

const ip = '127.0.0.1';
const agents = ['1', '2'];

class ObserverFixture implements Fixture {
  readonly #witness: Witness;
  readonly #owners = new Map<string, FolkmootNode>();
  readonly #agents = new Map<string, GatedAgent>();
  /** The address of `a`, which never fails, so that an agent that restarts finds its cluster. */
  readonly #seed: string;

  private constructor(witness: Witness, seed: string) {
    this.#witness = witness;
    this.#seed = seed;
  }

  static async open(witness: Witness): Promise<ObserverFixture> {
    const seed = `${ip}:${await freePort(ip)}`;
    const fixture = witness.keep(new ObserverFixture(witness, seed));
    await fixture.#startOwner('a', seed);
    await fixture.#startOwner('b', `${ip}:${await freePort(ip)}`);
    await Promise.all(
      agents.map(async (name) => {
        const options = { name: `agent-${name}`, flags: ['-registry', `-retry-join=${seed}`] };
        fixture.#agents.set(name, await GatedAgent.start(witness, options));
      }),
    );
    for (const names of [['1'], ['1', '2'], ['2', '1']]) {
      const address = names.map((name) => fixture.agent(name).gatedAddress);
      const observer = witness.keep(await createObserver({ address, logger: false }));
      witness.read(`the observer of ${names.join(' or ')}`, observer.registry);
    }
    return fixture;
  }

  async inspect(): Promise<Record<string, View>> {
    const views: Record<string, View> = {};
    for (const [name, agent] of this.#agents) {
      views[`a new observer of ${name}`] = await agent.view();
    }
    return views;
  }

  agent(name: string): GatedAgent {
    const agent = this.#agents.get(name);
    if (agent === undefined) throw new Error(`there is no agent '${name}'`);
    return agent;
  }

  async killAgents(): Promise<Repair> {
    const repairs = await Promise.all(agents.map((name) => this.agent(name).end('SIGKILL')));
    return async () => void (await Promise.all(repairs.map(async (repair) => repair())));
  }

  /** `b` ends without a word, and comes back at the same address. */
  async killOwner(): Promise<Repair> {
    const node = this.#owners.get('b') as FolkmootNode; // Each repair starts it again.
    this.#witness.died('b');
    await node.shutdown();
    return () => this.#startOwner('b', `${ip}:${node.address.port}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#owners.values()].map((node) => node.shutdown()));
  }

  async #startOwner(name: string, bind: string): Promise<void> {
    const seeds = bind === this.#seed ? [] : [this.#seed];
    const node = await createNode({ name, bind, seeds, runtime: 'inline', logger: false });
    this.#owners.set(name, node);
    this.#witness.born(name, ownerOf(await createRegistry(node)));
  }
}

export const observer: Subject<ObserverFixture> = {
  missing: undefined,
  owners: ['a', 'b'],
  instancesEach: 3,
  // The shortest suspicion of the profile `lan`.
  ttlMs: 4_000,
  faults: {
    kill: {
      lasts: true,
      targets: agents,
      strike: (fixture, name) => fixture.agent(name).end('SIGKILL'),
    },
    stop: {
      lasts: true,
      targets: agents,
      strike: (fixture, name) => fixture.agent(name).end('SIGINT'),
    },
    'kill-both': { lasts: true, strike: (fixture) => fixture.killAgents() },
    pause: {
      lasts: true,
      targets: agents,
      strike: (fixture, name) => pauseChild(fixture.agent(name).child),
    },
    cut: { lasts: true, targets: agents, strike: (fixture, name) => fixture.agent(name).cut() },
    'kill-owner': { lasts: true, strike: (fixture) => fixture.killOwner() },
  },
  open: (witness) => ObserverFixture.open(witness),
};
