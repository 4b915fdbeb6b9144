/**
 * Go agents and Folkmoot nodes on hosts of their own (network namespaces), whose network breaks at random: in
 * two, or some lose their cable. After each time everybody has to see everybody alive again, nobody lost and
 * nobody too many, whether the other side was suspected, failed or forgotten meanwhile.
 */

import { pause } from '../bench/harness/pause.ts';
import { Resources } from '../test/support/processes/resources.ts';
import { startGoAgent } from '../test/support/agents/go-agent.ts';
import { createNetwork } from '../test/support/machine/namespaces.ts';
import type { Network } from '../test/support/machine/namespaces.ts';
import { startHostedNode } from '../test/support/nodes/folkmoot-host.ts';
import { newestPeer } from '../test/support/machine/peer-records.ts';
import type { Observer } from '../test/support/agents/view.ts';
import { Dice } from '../test/support/runner/dice.ts';
import { stressScenario, tableLines } from './support/scenario.ts';
import type { Result } from './support/scenario.ts';
import { untilAllSee } from './support/views.ts';
import type { Agreement, Seer } from './support/views.ts';

const port = 7_946;
const agreementDeadlineMs = 240_000;
/** Often: by itself a member looks for a failed one each 30 s, and few breaks would fit into the time. */
const reconnectMs = 5_000;

interface Break {
  readonly how: 'split' | 'unplugged';
  /** How many are on the smaller side, or without a cable. */
  readonly cut: number;
  readonly forMs: number;
  /** At the end of it: members that somebody saw as failed. */
  readonly failed: number;
  readonly agreement: Agreement;
}

export default stressScenario({
  about: 'the network breaks at random, in namespaces: do all see all again after each time?',
  options: { nodes: 8, minutes: 10, breakMsMax: 60_000, seed: 1 },
  async run(options) {
    const network = await createNetwork(options.nodes);
    const resources = new Resources();
    try {
      return await breakAndMend(network, resources, options);
    } finally {
      await resources[Symbol.asyncDispose]();
      await network[Symbol.asyncDispose]();
    }
  },
});

interface Plan {
  readonly nodes: number;
  readonly minutes: number;
  readonly breakMsMax: number;
  readonly seed: number;
}

async function breakAndMend(network: Network, resources: Resources, plan: Plan): Promise<Result> {
  const { nodes, minutes, breakMsMax, seed } = plan;
  const observers = await startMembers(network, resources);
  const seers = observers.map(seerOf);
  const expected = new Map(observers.map(({ name, address }) => [name, `${address} alive`]));
  const first = await untilAllSee(seers, expected, agreementDeadlineMs);
  if (first.differences.length > 0) return { ok: false, ran: 0, lines: first.differences };
  console.log(`${nodes} members see each other`);

  const dice = new Dice(seed);
  const breaks: Break[] = [];
  const endMs = performance.now() + minutes * 60_000;
  while (performance.now() < endMs && !breaks.some(isBad)) {
    const hosts = dice.some(network.hosts, Math.ceil(dice.between(0, nodes / 2)));
    const how = dice.next() < 0.7 ? 'split' : 'unplugged';
    const forMs = Math.round(dice.between(1_000, breakMsMax));
    await (how === 'split' ? network.split(hosts) : network.setLinks(hosts, 'down'));
    await pause(forMs);
    const failed = await failedNow(seers);
    await (how === 'split' ? network.heal(hosts) : network.setLinks(hosts, 'up'));
    const agreement = await untilAllSee(seers, expected, agreementDeadlineMs);
    const one = { how, cut: hosts.length, forMs, failed, agreement } as const;
    console.log(JSON.stringify(one));
    breaks.push(one);
  }
  return { ok: !breaks.some(isBad), ran: breaks.length, lines: table(breaks) };
}

function isBad({ agreement }: Break): boolean {
  return agreement.differences.length > 0;
}

/** Every other one is Go's. */
async function startMembers(network: Network, resources: Resources): Promise<readonly Observer[]> {
  const peer = newestPeer();
  if (peer === undefined) throw new Error('There is no Go agent: npm run setup says why.');
  const members: (Observer & { join(address: string): Promise<unknown> })[] = [];
  for (const [place, host] of network.hosts.entries()) {
    const config = { reconnect_interval: `${reconnectMs}ms` };
    const limits = { reconnectIntervalMs: reconnectMs };
    const [profile, name] = ['lan', `${place % 2 === 0 ? 'go' : 'moot'}-${place}`] as const;
    const member =
      place % 2 === 0
        ? await startGoAgent({ ...host, peer, port, name, profile, config })
        : await startHostedNode({ ip: host.ip, port, name, profile, limits }, host);
    members.push(resources.add(member));
    if (members[0] !== undefined && place > 0) await member.join(members[0].address);
  }
  return members;
}

function seerOf(observer: Observer): Seer {
  return {
    name: observer.name,
    view: async () => {
      const members = Object.entries(await observer.view());
      return new Map(members.map(([name, seen]) => [name, `${seen.address} ${seen.status}`]));
    },
  };
}

async function failedNow(seers: readonly Seer[]): Promise<number> {
  const views = await Promise.all(seers.map((seer) => seer.view()));
  const failed = views.flatMap((view) =>
    [...view].filter(([, seen]) => seen.endsWith(' failed')).map(([name]) => name),
  );
  return new Set(failed).size;
}

function table(breaks: readonly Break[]): readonly string[] {
  const rows = breaks.map(({ how, cut, forMs, failed, agreement }) => [
    how,
    cut,
    `${(forMs / 1_000).toFixed(0)} s`,
    failed,
    isBad({ agreement } as Break) ? 'never' : `${(agreement.afterMs / 1_000).toFixed(1)} s`,
  ]);
  return [
    ...tableLines(['break', 'cut off', 'for', 'failed meanwhile', 'all see all after'], rows),
    ...breaks.flatMap(({ agreement }) => agreement.differences.map((line) => `BAD ${line}`)),
  ];
}
