/** Decides which servers have a way to find each other, and whether these form one whole cluster. */

import type { Faults } from './faults.ts';
import type { App, Fleet } from './fleet.ts';

const keys = Array.from({ length: 24 }, (_, at) => `key-${at}`);

export function ownersAt({ registry }: App): string {
  return keys.map((key) => registry.pick('work', { key })?.node).join(' ');
}

/** Whether `app` lists the current address of `other`, as a member that it probes or tries to reconnect to. */
function lists(app: App, { node: other }: App): boolean {
  const member = app.node.members.get(other.name);
  return member !== undefined && member.status !== 'left' && member.ip === other.address.ip;
}

/**
 * Returns a function that splits the running servers into groups, each of which must become one cluster. Call this when
 * the faults end. A server that lists another one at that time must not forget it, unless that one has left before.
 */
export function groupsOf(
  { apps: running, scenario }: Fleet,
  faults: Faults,
): () => readonly App[][] {
  const apps = [...running.values()];
  const knew = new Map(
    apps.map((app) => [
      app,
      apps.filter((other) => lists(app, other) && !faults.everStopped.has(other.node.name)),
    ]),
  );
  const finds = (app: App, other: App): boolean => {
    const { name, address } = other.node;
    if (scenario.seeds === 'all' || (scenario.seeds === 'one' && name === 'n1')) return true;
    if (lists(app, other) || knew.get(app)!.includes(other)) return true;
    const isRemembered = faults.remembered.get(app.node.name)?.get(name) === address.ip;
    return isRemembered && !app.node.members.has(name);
  };
  return () => {
    const rest = new Set(apps);
    const groups: App[][] = [];
    for (const first of rest) {
      rest.delete(first);
      const group = [first];
      for (const app of group) {
        for (const other of rest) {
          if ((finds(app, other) || finds(other, app)) && rest.delete(other)) group.push(other);
        }
      }
      groups.push(group);
    }
    return groups;
  };
}

/** Describes one way in which the servers of `group` are not a whole cluster. */
export async function flawOf(fleet: Fleet, group: readonly App[]): Promise<string | undefined> {
  const describe = (entries: readonly string[]): string => entries.toSorted().join(', ');
  const expected = describe(group.map(({ node }) => `${node.name} alive at ${node.address.ip}`));
  const owners = ownersAt(group[0]!);
  for (const app of group) {
    const { node, registry } = app;
    const members = [...node.members.values()]
      .filter(({ status }) => status !== 'failed' && status !== 'left')
      .map(({ name, status, ip }) => `${name} ${status} at ${ip}`);
    const instances = registry
      .resolve('work')
      .map((one) => `${one.node} ${one.isStale ? 'stale' : one.nodeStatus} at ${one.address}`);
    if (node.state !== 'alive') return `${node.name} is ${node.state}`;
    if (describe(members) !== expected)
      return `${node.name} lists ${describe(members)}, not ${expected}`;
    if (describe(instances) !== expected)
      return `${node.name} resolves ${describe(instances)}, not ${expected}`;
    if (ownersAt(app) !== owners)
      return `${node.name} picks other owners than ${group[0]!.node.name}`;
    if (!node.isReady || !registry.isReady) return `${node.name} is not ready`;
    if (registry.freeze.isFrozen) return `${node.name} is frozen`;
  }
  for (const { node } of group) {
    const { isCutOff } = await fleet.cluster.call(node.name, () => node.stats());
    if (isCutOff === true) return `${node.name} is cut off`;
  }
  return undefined;
}
