/**
 * A cluster of Go agents and Folkmoot agents whose members are killed with SIGKILL and started again, all the time and
 * in no order: by joining somebody, or by what their snapshot remembers. Afterwards all have to see the same:
 * everybody who lives, everybody who does not, and nobody else. Some are never touched; nobody may ever see
 * one of these failed.
 */

import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { launch, whenReady } from '../bench/agents/agent.ts';
import type { Agent } from '../bench/agents/agent.ts';
import { pause } from '../bench/harness/pause.ts';
import { newestPeer } from '../test/support/machine/peer-records.ts';
import { Dice } from '../test/support/runner/dice.ts';
import { stressScenario, tableLines } from './support/scenario.ts';
import { rpcView, untilAllSee } from './support/views.ts';
import type { Seer } from './support/views.ts';

/** Processes that start at once. */
const startsMax = 4;
const agreementDeadlineMs = 300_000;
/** Killed at the very end: they have to be seen as failed, and neither forgotten nor alive. */
const leftDead = 2;

export default stressScenario({
  about: 'kill -9 and restarts of random members of a mixed cluster: do all agree afterwards?',
  options: { nodes: 20, untouched: 4, minutes: 10, everyMs: 4_000, profile: 'lan', seed: 1 },
  async run({ nodes, untouched, minutes, everyMs, profile, seed }) {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'folkmoot-kills-'));
    const members: Member[] = [];
    try {
      for (let place = 0; place < nodes; place += 1) {
        members.push(
          await Member.launch(place, folder.path, profile === 'local' ? 'local' : 'lan'),
        );
        if (place % startsMax === startsMax - 1)
          await Promise.all(members.map((each) => each.ready()));
      }
      const [first, ...others] = members;
      if (first === undefined) throw new Error('--nodes 0: there is nobody to kill.');
      for (const other of others) await other.join(first);
      const expected = expectedOf(members);
      const together = await untilAllSee(members, expected, agreementDeadlineMs);
      if (together.differences.length > 0)
        return { ok: false, ran: 0, lines: together.differences };
      console.log(`${nodes} agents see each other`);

      const dice = new Dice(seed);
      const mortals = members.slice(untouched);
      const counts = await havoc({ mortals, members, dice, everyMs, forMs: minutes * 60_000 });
      for (const member of mortals.filter(({ isDead }) => isDead)) {
        await member.comeBack(dice.one(members.filter(({ isDead }) => !isDead)));
      }
      const whole = await untilAllSee(members, expectedOf(members), agreementDeadlineMs);
      // Known to all before: who comes later is not told of the dead, by Serf's protocol.
      for (const member of mortals.slice(-leftDead)) await member.kill();
      const alive = members.filter(({ isDead }) => !isDead);
      const last = await untilAllSee(alive, expectedOf(members), agreementDeadlineMs);
      const differences = [...whole.differences, ...last.differences];
      const wronged = falselyFailed(alive, members.slice(0, untouched));
      return {
        ok: differences.length === 0 && wronged.length === 0,
        ran: counts.kills,
        lines: [
          ...tableLines(
            [
              'members',
              'minutes',
              'kills',
              'by join',
              'by snapshot',
              'all see all',
              'all see the last dead',
            ],
            [
              [
                nodes,
                minutes,
                counts.kills,
                counts.joins,
                counts.rejoins,
                `after ${whole.afterMs} ms`,
                `after ${last.afterMs} ms`,
              ],
            ],
          ),
          ...[...differences, ...wronged].map((line) => `BAD ${line}`),
        ],
      };
    } finally {
      await Promise.all(members.map((member) => member.end()));
    }
  },
});

class Member implements Seer {
  readonly name: string;
  isDead = false;
  readonly #agent: Agent;

  constructor(agent: Agent) {
    this.#agent = agent;
    this.name = agent.name;
  }

  /** Every other one is Go's. */
  static async launch(place: number, folder: string, profile: 'lan' | 'local'): Promise<Member> {
    const peer = newestPeer();
    if (peer === undefined) throw new Error('There is no Go agent: npm run setup says why.');
    const kind = place % 2 === 0 ? 'go' : 'folkmoot';
    const name = `${kind}-${place}`;
    const flags = [`-snapshot=${join(folder, name)}`];
    return new Member(await launch({ kind, peer, name, profile, flags }));
  }

  get address(): string {
    return this.#agent.address;
  }

  get log(): string {
    return this.#agent.child.text();
  }

  view(): ReturnType<Seer['view']> {
    return rpcView(this.#agent.rpcAddress);
  }

  async ready(): Promise<void> {
    await (await whenReady(this.#agent)).close();
  }

  async join(other: Member): Promise<void> {
    const client = await whenReady(this.#agent);
    await client.join([other.address]);
    await client.close();
  }

  async kill(): Promise<void> {
    this.isDead = true;
    await this.#agent.kill();
  }

  /** Started again; without `host` it finds the others by its snapshot. */
  async comeBack(host?: Member): Promise<void> {
    await this.#agent.restart();
    this.isDead = false;
    if (host !== undefined) await this.join(host);
  }

  async end(): Promise<void> {
    await this.#agent[Symbol.asyncDispose]();
  }
}

interface Havoc {
  readonly members: readonly Member[];
  readonly mortals: readonly Member[];
  readonly dice: Dice;
  readonly everyMs: number;
  readonly forMs: number;
}

/** At each turn one is killed, or one of the dead comes back. */
async function havoc({ members, mortals, dice, everyMs, forMs }: Havoc) {
  const counts = { kills: 0, joins: 0, rejoins: 0 };
  const endMs = performance.now() + forMs;
  while (performance.now() < endMs) {
    const dead = mortals.filter(({ isDead }) => isDead);
    if (dice.next() < dead.length / mortals.length + 0.25 && dead.length > 0) {
      const isJoining = dice.next() < 0.5;
      const host = dice.one(members.filter(({ isDead }) => !isDead));
      await dice.one(dead).comeBack(isJoining ? host : undefined);
      counts[isJoining ? 'joins' : 'rejoins'] += 1;
    } else {
      await dice.one(mortals.filter(({ isDead }) => !isDead)).kill();
      counts.kills += 1;
    }
    await pause(dice.between(0, 2 * everyMs));
  }
  return counts;
}

function expectedOf(members: readonly Member[]): Awaited<ReturnType<Seer['view']>> {
  return new Map(
    members.map(({ name, address, isDead }) => [name, `${address} ${isDead ? 'failed' : 'alive'}`]),
  );
}

function falselyFailed(seers: readonly Member[], untouched: readonly Member[]): readonly string[] {
  return seers.flatMap((seer) =>
    untouched
      .filter(({ name }) => seer.log.includes(`EventMemberFailed: ${name} `))
      .map(({ name }) => `${seer.name} saw ${name} failed, who was never killed`),
  );
}
