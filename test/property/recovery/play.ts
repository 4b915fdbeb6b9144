/**
 * Plays a scenario, and then requires that its harm ends. This follows the liveness mode of TigerBeetle's simulator: draw
 * faults, end them, and give the cluster a fixed time to recover.
 */

import { profiles } from '../../../src/node/options/profiles.ts';
import { Faults } from './faults.ts';
import { Fleet } from './fleet.ts';
import type { App } from './fleet.ts';
import { checkRest, conductOf, liveThrough } from './past.ts';
import type { Conduct } from './past.ts';
import type { Past, Scenario } from './scenarios.ts';
import { flawOf, groupsOf, ownersAt } from './whole.ts';

const minuteMs = 60_000;

/** The time in which a cluster must be whole again, if all its members have a running seed. */
export const wholeWithinMs = {
  lan: 5 * minuteMs,
  local: 5 * minuteMs,
  wan: 15 * minuteMs,
} as const;

/**
 * Without a running seed, the only way back can be Serf's reconnect, which tries a random failed member every 30 s. So
 * the time grows by this much for each server that the scenario has used.
 */
const reconnectMsPerServer = 10 * minuteMs;

/** A cluster counts as whole once it has stayed whole for this long. */
const steadyMs = 30_000;

/** The kinds of steps that make the network lose no packet. */
const lossless: ReadonlySet<string> = new Set(['stop', 'leave', 'emit', 'call']);

export interface Outcome {
  /** The virtual time from the end of the faults until the cluster was whole. */
  readonly tookMs: number;
  readonly hasSeed: boolean;
  /** The number of events that had to arrive, summed over their receivers. */
  readonly events: number;
  readonly hadFirewall: boolean;
}

/** Rejects with a `SimulationError` if the cluster does not recover. */
export async function playScenario(scenario: Scenario): Promise<Outcome> {
  const fleet = await Fleet.start(scenario);
  const { cluster } = fleet;
  const faults = new Faults(fleet);
  await untilOne(fleet, 0);
  if (scenario.past !== undefined) await compareWithFresh(fleet, scenario.past);
  await cluster.run(scenario.seed % 10_000);
  await faults.play();
  const running = fleet.names.filter((name) => fleet.isMember(name));
  await cluster.until(() => running.every((name) => cluster.apps.has(name)));
  const groups = groupsOf(fleet, faults);
  const tookMs = await untilWhole(fleet, groups);
  const events = scenario.steps.every(({ kind }) => lossless.has(kind))
    ? checkEvents(fleet, faults)
    : 0;
  const [largest = []] = groups().toSorted((a, b) => b.length - a.length);
  await checkCalls(fleet, largest.slice(0, 2), largest);
  const hadFirewall = scenario.firewall !== 'none' && largest.length >= 4;
  if (hadFirewall) {
    await checkFirewall(fleet, largest);
    await untilWhole(fleet, groups);
  }
  if (fleet.revivals[0] !== undefined) cluster.fail(fleet.revivals[0]);
  for (const name of cluster.apps.keys()) cluster.crash(name);
  return { tookMs, hasSeed: hasSeed(fleet, running), events, hadFirewall };
}

/** Ages a fleet, and requires that it then behaves like one with the same servers and no departed members. */
async function compareWithFresh(fleet: Fleet, past: Past): Promise<void> {
  const twin = await Fleet.start(fleet.scenario);
  await untilOne(twin, 0);
  const fresh = await conductAfter(twin, { ...past, departed: 0 });
  for (const name of twin.apps.keys()) twin.cluster.crash(name);
  const old = await conductAfter(fleet, past);
  const { cluster, scenario } = fleet;
  if (old.choices !== fresh.choices) cluster.fail('the old fleet chooses other instances');
  // Chance decides whether news takes a few rounds of gossip more, or waits for a digest or two.
  const roundsMore = { join: 5, service: 25, failure: 5 };
  for (const what of ['join', 'service', 'failure'] as const) {
    const lateMs = Math.round(old.tookMs[what] - fresh.tookMs[what]);
    if (lateMs > roundsMore[what] * profiles[scenario.profile].gossipIntervalMs) {
      cluster.fail(`the old fleet knows of a ${what} ${lateMs} ms later than a fresh one`);
    }
  }
}

async function conductAfter(fleet: Fleet, past: Past): Promise<Conduct> {
  await liveThrough(fleet, past);
  await untilOne(fleet, steadyMs);
  if (past.departed > 0) await checkRest(fleet);
  return conductOf(fleet, past);
}

function untilOne(fleet: Fleet, forMs: number): Promise<number> {
  return untilWhole(fleet, () => [[...fleet.apps.values()]], forMs);
}

function hasSeed({ scenario }: Fleet, running: readonly string[]): boolean {
  return scenario.seeds === 'all' || (scenario.seeds === 'one' && running.includes('n1'));
}

/** Lets time pass until each group is whole, and stays so. Resolves to the virtual ms until it became whole. */
async function untilWhole(fleet: Fleet, groups: () => readonly App[][], forMs = steadyMs) {
  const { cluster, scenario } = fleet;
  const began = cluster.now;
  const servers = hasSeed(fleet, [...cluster.apps.keys()]) ? 0 : fleet.names.length;
  const withinMs = wholeWithinMs[scenario.profile] + servers * reconnectMsPerServer;
  let wholeAt: number | undefined;
  for (;;) {
    let flaw: string | undefined;
    for (const group of groups()) flaw ??= await flawOf(fleet, group);
    wholeAt = flaw === undefined ? (wholeAt ?? cluster.now) : undefined;
    if (wholeAt !== undefined && cluster.now >= wholeAt + forMs) return wholeAt - began;
    const isFinal = flaw?.endsWith('is shutdown') === true;
    if (flaw !== undefined && (isFinal || cluster.now > began + withinMs)) {
      cluster.fail(`${Math.round((cluster.now - began) / 1_000)} s after the faults, ${flaw}`);
    }
    await cluster.run(wholeAt === undefined ? 1_000 + (cluster.now - began) / 20 : forMs / 3);
  }
}

function checkEvents({ cluster }: Fleet, { emitted }: Faults): number {
  let count = 0;
  for (const { names, hearers } of emitted) {
    for (const app of hearers.filter((one) => cluster.apps.get(one.node.name) === one)) {
      const missing = names.filter((name) => !app.events.has(name));
      if (missing.length > 0)
        cluster.fail(`${app.node.name} lacks ${missing.length} of ${names.length} events`);
      count += names.length;
    }
  }
  return count;
}

/** Requires that within two minutes, each caller calls every one of `servers`. */
async function checkCalls(fleet: Fleet, callers: readonly App[], servers: readonly App[]) {
  const { cluster } = fleet;
  for (const { node, registry } of callers) {
    const unused = new Set(servers.map((server) => server.node.name));
    for (const end = cluster.now + 2 * minuteMs; unused.size > 0; await cluster.run(1_000)) {
      if (cluster.now > end) cluster.fail(`${node.name} never calls ${[...unused].join(', ')}`);
      const count = 3 * servers.length;
      const used = await cluster.call(
        node.name,
        async (app) =>
          fleet.hasCalls
            ? app.call(count)
            : Array.from({ length: count }, () => registry.pick('work')?.node),
        { withinMs: count * 2_100 },
      );
      for (const name of used) unused.delete(name ?? '');
    }
  }
}

/**
 * Behind a firewall that stays up, the healthy members must agree on the owners of keys, and call whomever they reach.
 * With `gateways`, a quarter of the servers reach all, and the others reach only those. A `half-connected` server
 * reaches only one other.
 */
async function checkFirewall(fleet: Fleet, group: readonly App[]): Promise<void> {
  const { cluster, scenario } = fleet;
  const namesOf = (apps: readonly App[]): string[] => apps.map(({ node }) => node.name);
  const hasGateways = scenario.firewall === 'gateways';
  const healthy = group.slice(0, hasGateways ? Math.max(2, group.length / 4) : -1);
  const sick = group.slice(healthy.length);
  cluster.faults.partition(namesOf(sick), namesOf(hasGateways ? sick : healthy.slice(1)));
  await cluster.run(30_000);
  for (let sample = 0; sample < 60; sample += 1) {
    await cluster.run(1_000);
    const owners = ownersAt(healthy[0]!);
    const other = healthy.find((app) => ownersAt(app) !== owners);
    if (other !== undefined)
      cluster.fail(`behind the firewall, ${other.node.name} picks other owners`);
  }
  await checkCalls(fleet, healthy.slice(0, 1), group);
  await checkCalls(fleet, sick.slice(0, 1), hasGateways ? healthy : healthy.slice(0, 1));
  cluster.faults.heal();
}
