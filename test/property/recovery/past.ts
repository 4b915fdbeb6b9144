/** Gives a fleet a past, and measures what its age must not change. */

import { longGoneMs } from '../../../src/model/members/long-gone.ts';
import { randomInteger, seededRandom } from '../../../src/utils/random.ts';
import type { App, Fleet } from './fleet.ts';
import type { Past } from './scenarios.ts';
import { ownersAt } from './whole.ts';

/** The catalogue notices the age of a failure within this time. */
const marginMs = 60_000;

/** Pods come and go. Then younger servers start, which never hear of them, and time passes. */
export async function liveThrough(fleet: Fleet, past: Past): Promise<void> {
  const { cluster } = fleet;
  const random = seededRandom(fleet.scenario.seed);
  const ips: string[] = [];
  for (let at = 0; at < past.departed; at += 1) {
    const name = `pod-${at}`;
    await fleet.startGuest(name, { via: 'n1' });
    await cluster.run(1_000);
    ips.push(cluster.node(name).address.ip);
    const ending = past.endings[randomInteger(random, past.endings.length)];
    if (ending === 'stop') await cluster.stop(name);
    else cluster.crash(name, { host: ending === 'power' });
    // Machines vanish a few at a time. Otherwise the dead would soon outnumber the living.
    if (ending === 'power' && at % 4 === 0) await untilGone(fleet, name);
  }
  for (const at of ips.keys()) await untilGone(fleet, `pod-${at}`);
  if (past.departed > 0) await cluster.run(marginMs + longGoneMs);
  if (past.hasNeighbours && past.departed > 0) {
    // Another cluster, without a key or a label, has two of the names and two of the addresses.
    await fleet.startGuest('pod-1', { ip: ips[2] });
    await fleet.startGuest('pod-2', { ip: ips[1], via: 'pod-1' });
  }
  for (let at = 0; at < past.young; at += 1) {
    const name = cluster.add(`young-${at}`, { ip: ips[3 + at] });
    await cluster.until(() => cluster.apps.has(name));
  }
}

function untilGone(fleet: Fleet, name: string): Promise<number> {
  return msUntil(fleet, `the end of ${name}`, ({ node }) =>
    ['failed', 'left', undefined].includes(node.members.get(name)?.status),
  );
}

async function msUntil(fleet: Fleet, what: string, isDone: (app: App) => boolean): Promise<number> {
  const { cluster } = fleet;
  const [began, apps] = [cluster.now, [...fleet.apps.values()]];
  await cluster.until(() => apps.every(isDone), { what, withinMs: 900_000 });
  return cluster.now - began;
}

/** Requires that nothing happens for two minutes. */
export async function checkRest(fleet: Fleet): Promise<void> {
  const read = async (): Promise<ReadonlyMap<string, number>> => {
    const counts = new Map<string, number>();
    for (const [name, { node, emissions }] of fleet.apps) {
      const { catalogue, snapshot } = await fleet.cluster.call(name, () => node.stats());
      counts.set(`facts at ${name}`, node.history().at(-1)!.index);
      counts.set(`values on the streams of ${name}`, emissions());
      counts.set(`log lines at ${name}`, fleet.logLines.get(name) ?? 0);
      counts.set(`writes to the disk of ${name}`, snapshot?.appendMs.count ?? 0);
      counts.set(
        `repairs of the catalogue at ${name}`,
        catalogue!.packetsSent - catalogue!.digests,
      );
    }
    return counts;
  };
  const before = await read();
  await fleet.cluster.run(120_000);
  for (const [what, count] of await read()) {
    const more = count - before.get(what)!;
    if (more > 0) fleet.cluster.fail(`at rest, there were ${more} ${what}`);
  }
}

export interface Conduct {
  /** The owners of keys, and the instances that `minHealthy` falls back on, at each server. */
  readonly choices: string;
  /** The virtual time until all servers know of a pod's join, of its service, and of its death. */
  readonly tookMs: Readonly<Record<'join' | 'service' | 'failure', number>>;
}

/** A pod joins through the youngest server, and is killed. An old fleet has known its name before. */
export async function conductOf(fleet: Fleet, { isMoved }: Past): Promise<Conduct> {
  const { cluster, apps } = fleet;
  const choices = Array.from(apps.values(), (app) => {
    const instances = app.registry.resolve('work', { minHealthy: 100, key: 'any' });
    return `${ownersAt(app)} of ${instances.map(({ node }) => node).join(' ')}`;
  }).join('\n');
  const name = 'pod-0';
  await fleet.startGuest(name, {
    via: [...apps.keys()].at(-1),
    ip: isMoved ? '10.8.0.1' : undefined,
  });
  const join = await msUntil(
    fleet,
    'the join',
    ({ node }) => node.members.get(name)?.status === 'alive',
  );
  const service = await msUntil(fleet, 'the service', ({ registry }) =>
    registry.resolve('work').some(({ node }) => node === name),
  );
  await cluster.run(20_000);
  cluster.crash(name);
  return { choices, tookMs: { join, service, failure: await untilGone(fleet, name) } };
}
