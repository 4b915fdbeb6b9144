/** What happens to many members at once, and what has to hold. Each scenario throws if it does not. */

import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation } from '../../../src/testing/index.ts';

/** Virtual milliseconds, by what took them. */
export type Times = Readonly<Record<string, number>>;

const startMs = 5_000;
const everyMs = 500;

export class Fleet {
  readonly sim: Simulation;
  readonly ids: readonly string[];
  /** A third of the fleet, and the others, among whom is the seed. */
  readonly zone: readonly string[];
  readonly rest: readonly string[];
  /** The members with a registry. The others offer and keep no services, like Go agents. */
  readonly #owners: ReadonlySet<string>;

  constructor(nodes: number, seed: number, owners = nodes) {
    this.sim = createSimulation({
      seed,
      checks: 'none',
      trace: 'off',
      eventsKept: 0,
    });
    this.ids = Array.from({ length: nodes }, (_, index) => `n${index + 1}`);
    this.zone = this.ids.filter((_, index) => index % 3 === 2);
    this.rest = this.ids.filter((_, index) => index % 3 !== 2);
    this.#owners = new Set(this.ids.slice(0, owners));
  }

  /** All start within five seconds, each with two services; then one of the first changes a service. */
  start(): Times {
    const { sim, ids } = this;
    for (const id of ids) {
      sim.start({ id, registry: this.#owners.has(id), ...(id !== 'n1' && { via: ['n1'] }) });
      this.offer(id);
      sim.run(startMs / ids.length);
    }
    const change = this.change('n2', 5_000);
    return { 'a change at all': change, 'all agree': change + this.agree(120_000) };
  }

  /** Starts a fleet whose members know each other already. */
  startSettled(): Times {
    this.sim.startSettled(this.ids.length);
    for (const id of this.#owners) {
      this.sim.openRegistry(id);
      this.offer(id);
    }
    return { 'all agree': this.agree(120_000) };
  }

  offer(id: string): void {
    if (!this.#owners.has(id)) return;
    const record = `${id} at ${this.sim.now}`.padEnd(100, '.');
    this.sim.register(id, { web: record, metrics: record });
  }

  /** Changes the services of a member, and waits until all have them. */
  change(owner: string, withinMs: number): number {
    const { sim } = this;
    this.offer(owner);
    const version = sim.node(owner).catalogue?.self.version;
    const isKnown = () =>
      sim.liveNodes.every(
        ({ id, catalogue }) => !this.#owners.has(id) || catalogue?.head(owner)?.version === version,
      );
    return sim.runUntil(isKnown, { withinMs, what: `a change of ${owner} known to all` });
  }

  /** Waits until all have the same members and services. */
  agree(withinMs: number): number {
    const tookMs = this.sim.runUntilConverged({ withinMs, everyMs });
    return tookMs + this.sim.runUntilCataloguesConverged({ withinMs: withinMs - tookMs, everyMs });
  }

  /** Runs a scenario in which none of `ids` may see another of them fail. */
  sparing(ids: readonly string[], scenario: () => Times): Times {
    const spared = new Set(ids);
    const failures: string[] = [];
    const stops = ids.map((id) =>
      this.sim.node(id).onEvent(({ kind, name }) => {
        if (kind !== 'member-failed' || !spared.has(name)) return;
        // As in Serf, a leave also counts as a failure where its intent comes late.
        if (this.sim.node(id).members.get(name)?.nodeState !== 'left')
          failures.push(`${name} at ${id}`);
      }),
    );
    const times = scenario();
    for (const stop of stops) stop();
    if (failures.length > 0)
      this.sim.fail(`${failures.length} false failures, first of ${failures[0]}`);
    return times;
  }
}

/** Each scenario takes a fleet that has started, and leaves it whole. */
export const massEvents = {
  /** At one moment five processes die, five machines vanish, five members leave and five change a tag. Then all return. */
  churn(fleet: Fleet): Times {
    const { sim, zone, rest } = fleet;
    const [killed, vanished, leaving] = [zone.slice(0, 5), zone.slice(-5), rest.slice(-5)];
    const gone = [...killed, ...vanished, ...leaving];
    return fleet.sparing(
      fleet.ids.filter((id) => !gone.includes(id)),
      () => {
        for (const id of killed) sim.crash(id);
        for (const id of vanished) sim.crash(id, { host: true });
        for (const id of leaving) sim.leave(id);
        for (const id of rest.slice(0, 5)) sim.setTags(id, { role: 'changed' });
        const lost = fleet.agree(180_000);
        for (const id of gone) {
          sim.restart(id, { via: ['n1'] });
          fleet.offer(id);
        }
        return { lost, back: fleet.agree(60_000) };
      },
    );
  },

  /** The machines of a zone lose power, come back, and lose it again. */
  zone(fleet: Fleet): Times {
    const { sim, zone, rest } = fleet;
    const lose = (): number => {
      for (const id of zone) sim.crash(id, { host: true });
      return fleet.agree(180_000);
    };
    const restore = (): number => {
      for (const id of zone) {
        sim.restart(id, { via: ['n1'] });
        fleet.offer(id);
        sim.run(startMs / zone.length);
      }
      return fleet.agree(180_000);
    };
    return fleet.sparing(rest, () => ({
      lost: lose(),
      back: restore(),
      'lost again': lose(),
      'back again': restore(),
    }));
  },

  /** Five members a second leave, and start anew: 3,000 in ten minutes. */
  deployment(fleet: Fleet): Times {
    const { sim, ids } = fleet;
    const comeBack = (id: string): void => {
      if (sim.node(id).isUp) return sim.at(everyMs, () => comeBack(id));
      sim.restart(id, { via: ['n1'] });
      return fleet.offer(id);
    };
    return fleet.sparing(ids, () => {
      for (const id of ids.slice(1)) {
        sim.leave(id);
        sim.at(2_000, () => comeBack(id));
        sim.run(200);
      }
      sim.runUntil(() => sim.liveNodes.length === ids.length);
      return { 'all agree': fleet.agree(180_000) };
    });
  },

  /** Half of all machines vanish, and their names come back at new addresses. */
  addresses(fleet: Fleet): Times {
    const { sim, ids } = fleet;
    const moved = ids.filter((_, index) => index % 2 === 1);
    const stayed = ids.filter((_, index) => index % 2 === 0);
    return fleet.sparing(stayed, () => {
      for (const id of moved) sim.crash(id, { host: true });
      for (const [index, id] of moved.entries()) {
        sim.restart(id, { ip: `10.200.${index >> 7}.${(index & 127) + 1}` });
        joinUntilItWorks(sim, id);
        fleet.offer(id);
        sim.run(startMs / moved.length);
      }
      return { 'all agree': fleet.agree(300_000) };
    });
  },

  /** A fifth of all packets is lost for a minute. */
  loss(fleet: Fleet): Times {
    const { sim, ids } = fleet;
    return fleet.sparing(ids, () => {
      sim.faults.network({ lossRate: 0.2 });
      sim.run(60_000);
      const change = fleet.change('n2', 5_000);
      sim.faults.network({ lossRate: 0 });
      return { 'a change at all': change, 'all agree': fleet.agree(60_000) };
    });
  },

  /** The switch of a rack of up to forty machines goes down or up every 30 s, three times each. */
  switch(fleet: Fleet): Times {
    const { sim, ids, zone } = fleet;
    const rack = zone.slice(0, 40);
    const others = ids.filter((id) => !rack.includes(id));
    for (let flap = 0; flap < 3; flap += 1) {
      if (flap > 0) sim.run(30_000);
      sim.faults.partition(rack, others);
      sim.run(30_000);
      sim.faults.heal();
    }
    return { 'all agree': fleet.agree(300_000) };
  },
} as const;

/** As the agent's `retry_join` does. */
function joinUntilItWorks(sim: Simulation, id: string): void {
  const pending = sim.join(id, ['n1']);
  sim.at(30_000, () => {
    const { result } = pending;
    const hasJoined =
      result?.ok === true && result.value.kind === 'join' && result.value.joined.length > 0;
    if (!hasJoined && sim.node(id).isUp) joinUntilItWorks(sim, id);
  });
}
