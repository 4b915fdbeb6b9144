/** Applies the steps of a scenario to a fleet, and ends each fault when its time is over. */

import { seededRandom, shuffle } from '../../../src/utils/random.ts';
import type { Random } from '../../../src/utils/random.ts';
import type { LinkConditions } from '../../../src/testing/index.ts';
import type { App, Fleet } from './fleet.ts';
import type { Step } from './scenarios.ts';

/** A flapping link is down for 10 s and up for 2 s, at most five times. */
const flap = { downMs: 10_000, periodMs: 12_000, timesMax: 5 } as const;

/** A node shuts down on purpose if its worker thread crashes more often within a minute. */
const threadCrashesMax = 5;

interface Link {
  readonly from: readonly string[] | undefined;
  readonly to: readonly string[] | undefined;
  readonly conditions: Partial<LinkConditions>;
}

/** Events whose `emit` has resolved, and the processes that the sender listed as alive at that time. */
export interface Emitted {
  readonly names: string[];
  readonly hearers: readonly App[];
}

export class Faults {
  readonly emitted: Emitted[] = [];
  /** For each restarted server, the addresses that its snapshot must hold, keyed by member name. */
  readonly remembered = new Map<string, ReadonlyMap<string, string>>();
  /** The servers that have ever stopped gracefully. The others may have stopped looking for them. */
  readonly everStopped = new Set<string>();
  readonly #fleet: Fleet;
  readonly #random: Random;
  readonly #links = new Set<Link>();
  #planned: { readonly at: number; readonly run: () => unknown }[] = [];
  #moves = 0;
  #threadCrashes = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.#random = seededRandom(fleet.scenario.seed);
  }

  /** Resolves when all faults have ended, and all servers that return have been started. */
  async play(): Promise<void> {
    let at = this.#fleet.cluster.now;
    for (const step of this.#fleet.scenario.steps) {
      this.#planned.push({ at, run: () => this.#begin(step) });
      at += step.thenMs;
    }
    const { cluster } = this.#fleet;
    while (this.#planned.length > 0) {
      this.#planned = this.#planned.toSorted((a, b) => a.at - b.at);
      const next = this.#planned.shift()!;
      await cluster.run(Math.max(0, next.at - cluster.now));
      await next.run();
    }
  }

  #after(afterMs: number, run: () => unknown): void {
    this.#planned.push({ at: this.#fleet.cluster.now + afterMs, run });
  }

  async #begin(step: Step): Promise<void> {
    const { cluster } = this.#fleet;
    const able = [...this.#fleet.apps.keys()].filter((name) => !cluster.isPaused(name));
    const count = Math.min(able.length, Math.max(1, Math.floor(step.share * able.length)));
    const victims = Array.from(
      { length: count },
      (_, at) => able[(step.first + at) % able.length]!,
    );
    const others = this.#fleet.names.filter((name) => !victims.includes(name));
    const blocked = { isBlocked: true };
    const cut = [
      { from: victims, to: others, conditions: blocked },
      { from: others, to: victims, conditions: blocked },
    ];
    switch (step.kind) {
      case 'kill':
      case 'power':
      case 'stop':
      case 'leave':
        return this.#end(victims, step);
      case 'suspend':
        this.#disturb(step.forMs, [
          { from: victims, to: undefined, conditions: blocked },
          { from: undefined, to: victims, conditions: blocked },
        ]);
        return this.#pause(victims, step.forMs);
      case 'pause':
        return this.#pause(victims, step.forMs);
      case 'cut':
        return this.#disturb(step.forMs, cut);
      case 'reject': {
        // A firewall stands between the victims and half of the others. The rest reach everybody.
        const walled = others.slice(0, Math.ceil(others.length / 2));
        const conditions = { isBlocked: true, isRejected: true };
        return this.#disturb(step.forMs, [
          { from: victims, to: walled, conditions },
          { from: walled, to: victims, conditions },
        ]);
      }
      case 'one-way':
        return this.#disturb(step.forMs, [cut[step.first % 2]!]);
      case 'flap':
        for (let time = 0; time < Math.min(flap.timesMax, step.forMs / flap.periodMs); time += 1) {
          this.#after(time * flap.periodMs, () => this.#disturb(flap.downMs, cut));
        }
        return;
      case 'loss':
        return this.#disturb(step.forMs, [
          { from: victims, to: undefined, conditions: { lossRate: 0.5 } },
        ]);
      case 'thread':
        this.#threadCrashes += 1;
        if (this.#threadCrashes > threadCrashesMax) return;
        for (const name of victims) cluster.crash(name, { thread: true });
        await cluster.run(1);
        return cluster.until(() => victims.every((name) => cluster.node(name).state === 'alive'));
      case 'emit':
        return victims[0] === undefined ? undefined : this.#emitAndStop(victims[0], step);
      case 'call':
        for (const name of victims.slice(0, 2)) await this.#call(name);
        return;
    }
  }

  #disturb(forMs: number, links: readonly Link[]): void {
    const { faults } = this.#fleet.cluster;
    const apply = (): void => {
      faults.clearLinks();
      for (const { from, to, conditions } of this.#links) faults.link(from, to, conditions);
    };
    for (const link of links) this.#links.add(link);
    apply();
    this.#after(forMs, () => {
      for (const link of links) this.#links.delete(link);
      apply();
    });
  }

  #pause(victims: readonly string[], forMs: number): void {
    const { faults } = this.#fleet.cluster;
    for (const name of victims) faults.pause(name);
    this.#after(forMs, () => {
      for (const name of victims) faults.resume(name);
    });
  }

  async #call(name: string): Promise<void> {
    const { cluster } = this.#fleet;
    await cluster.call(name, (app) => app.call(Math.min(this.#fleet.names.length, 10)));
  }

  async #emitAndStop(name: string, step: Step): Promise<void> {
    const { cluster } = this.#fleet;
    const { members } = cluster.node(name);
    const hearers = [...this.#fleet.apps.values()].filter(({ node }) => {
      const member = members.get(node.name);
      const isListed = member?.status === 'alive' && member.ip === node.address.ip;
      return isListed && node.members.get(name)?.status === 'alive';
    });
    const names: string[] = [];
    const count = [1, 10, 60][step.first % 3]!;
    const prefix = `${this.emitted.push({ names, hearers })}`;
    await cluster.call(name, async (_app, node) => {
      for (let at = 0; at < count; at += 1) {
        await node.emit(`${prefix}-${at}`, 'x'.repeat(400));
        names.push(`${prefix}-${at}`);
      }
    });
    await this.#end([name], { ...step, kind: 'stop' });
  }

  async #end(victims: readonly string[], { kind, forMs, back, apartMs }: Step): Promise<void> {
    const { cluster, stopped, outside } = this.#fleet;
    const isGraceful = kind === 'stop' || kind === 'leave';
    const ips = new Map(victims.map((name) => [name, cluster.node(name).address.ip]));
    for (const name of victims) {
      this.remembered.set(name, isGraceful ? new Map() : this.#written(name));
      if (kind === 'leave') outside.add(name);
      if (isGraceful) {
        stopped.set(name, cluster.node(name).local);
        this.everStopped.add(name);
      } else cluster.crash(name, { host: kind === 'power' });
    }
    if (kind === 'stop') await Promise.all(victims.map((name) => cluster.stop(name)));
    if (kind === 'leave')
      await Promise.all(victims.map((name) => cluster.call(name, (_app, node) => node.leave())));
    for (const [at, name] of shuffle([...victims], this.#random).entries()) {
      this.#after(forMs + at * apartMs, () => this.#return(name, back, ips.get(name)));
    }
  }

  /** The members that have been alive for so long that a server's snapshot must hold them. */
  #written(name: string): ReadonlyMap<string, string> {
    const { cluster, scenario } = this.#fleet;
    if (!scenario.hasSnapshot) return new Map();
    const { node, joinedAt } = cluster.apps.get(name)!;
    const old = [...node.members.values()].filter(
      (member) => member.status === 'alive' && joinedAt.get(member.name)! < cluster.now - 2_000,
    );
    return new Map(old.map((member) => [member.name, member.ip]));
  }

  #return(name: string, back: Step['back'], ip: string | undefined): void {
    const { cluster, stopped, outside } = this.#fleet;
    if (back !== 'never' && back !== 'replaced' && outside.delete(name)) cluster.crash(name);
    if (back === 'renamed') cluster.add(undefined, { ip });
    if (back === 'replaced') cluster.add();
    if (back !== 'same' && back !== 'moved') return;
    stopped.delete(name);
    this.#moves += 1;
    cluster.restart(name, back === 'moved' ? { ip: `10.9.0.${this.#moves}` } : {});
  }
}
