/** The Go `serf` command against a Folkmoot node: it prints what it prints of a Go agent. */
// @module-tag long

import { createNode } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveRpc } from 'folkmoot/rpc';
import { ReplaySubject } from 'rxjs';
import { expect, it } from 'vitest';

import { Child } from '../support/processes/child.ts';
import { release } from '../../src/model/release.ts';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { runSerf } from '../support/commands/serf-command.ts';
import type { CommandOutcome } from '../support/commands/serf-command.ts';
import { waitFor } from '../support/results/wait-for.ts';

const firstKey = 'A3eSqH/PmQTjS8mmep8IJ3bFQZxsiW12+kxDMfNIl6U=';
const secondKey = 'ZNiJaW13SqmHI02RIUDYJOqTpMG8XuWRTI50ppcywVw=';

/** How often a subcommand is asked that a lost packet can fail. */
const triesMax = 3;

/** Answers to the query `load`, by a script as Go agents have it. */
const answering = { event_handlers: ['query:load=printf "load of %s" "$SERF_SELF_NAME"'] };

/** A cluster of three, whose first member is asked. */
interface Side {
  readonly address: string;
  /** Addresses of members by their names, for comparing. */
  readonly places: ReadonlyMap<string, string>;
  readonly second: GoAgent;
  readonly third: GoAgent;
}

type Others = readonly [second: GoAgent, third: GoAgent];

async function startGoSide(resources: Resources, peer: Peer): Promise<Side> {
  const options = { peer, encrypt: firstKey, config: answering };
  const a = resources.add(await startGoAgent({ ...options, name: 'a', tags: { role: 'web' } }));
  const others = await startOthers(resources, peer, a.address);
  return sideOf(a.rpcAddress, a, others);
}

async function startFolkmootSide(resources: Resources, peer: Peer): Promise<Side> {
  const node = resources.add(
    await createNode({
      name: 'a',
      bind: '127.0.0.1:0',
      // Two transmissions, as the local profile has, do not reach all of three each time.
      profile: 'lan',
      tags: { role: 'web' },
      encryptKey: firstKey,
      logger: false,
    }),
  );
  node.answer('load', () => 'load of a');
  const lines = new ReplaySubject<string>(1);
  lines.next('2026/11/22 12:00:00 [INFO] agent: Serf agent starting');
  const server = resources.add(
    await serveRpc(node, {
      listen: { ip: '127.0.0.1', port: 0 },
      monitor: () => lines,
    }),
  );
  const others = await startOthers(resources, peer, addressOf(node));
  const rpc = `127.0.0.1:${server.address.port}`;
  return sideOf(rpc, { name: 'a', address: addressOf(node) }, others);
}

async function startOthers(resources: Resources, peer: Peer, join: string): Promise<Others> {
  const options = { peer, encrypt: firstKey, config: answering, join: [join] };
  const b = await startGoAgent({ ...options, name: 'b', tags: { role: 'lb', dc: 'east' } });
  resources.add(b);
  return [b, resources.add(await startGoAgent({ ...options, name: 'c' }))];
}

function sideOf(
  address: string,
  first: { readonly name: string; readonly address: string },
  [second, third]: Others,
): Side {
  const places = new Map([first, second, third].map((member) => [member.address, member.name]));
  return { address, places, second, third };
}

function addressOf({ address }: FolkmootNode): string {
  return `${address.ip}:${address.port}`;
}

/** Runs a subcommand on a side; what differs from run to run is put into words. */
async function ask(peer: Peer, side: Side, ...args: string[]): Promise<string> {
  const outcome = await runSerf({ binary: peer.binary, address: side.address, args });
  return inWords(side, outcome);
}

function inWords(side: Side, { exitCode, stdout }: CommandOutcome): string {
  let text = stdout;
  for (const [index, [address, name]] of [...side.places].entries()) {
    const port = address.slice(address.lastIndexOf(':') + 1);
    text = text.replaceAll(address, `<${name}>`).replaceAll(port, `${index}`);
  }
  text = text
    .replaceAll(/\d+\.\d+ (?=ms|sec)/g, '<time> ')
    // Newer Go agents write it small, as we do.
    .replaceAll('Removing the primary key', 'removing the primary key')
    // Go's maps have no order, nor have its members.
    .replaceAll(/\S+=\S+(?:,\S+=\S+)+/g, (tags) => tags.split(',').toSorted().join(','));
  return `${text.includes('{') ? text : sorted(text)}exit ${exitCode}`;
}

/** Lines in an order, without the blanks by which columns are filled. */
function sorted(text: string): string {
  return text
    .split('\n')
    .map((line) => line.replaceAll(/ {2,}/g, '  ').trimEnd())
    .toSorted()
    .join('\n');
}

/** Members of a JSON answer in the order of their names. */
function membersInOrder(answer: string): unknown {
  const { members } = JSON.parse(answer.slice(0, answer.lastIndexOf('exit'))) as {
    members: readonly { name: string }[] | null;
  };
  return members?.toSorted((one, other) => (one.name < other.name ? -1 : 1)) ?? null;
}

/** Both sides, asked the same. */
class Pair {
  readonly peer: Peer;
  readonly go: Side;
  readonly folkmoot: Side;

  constructor(peer: Peer, go: Side, folkmoot: Side) {
    this.peer = peer;
    this.go = go;
    this.folkmoot = folkmoot;
  }

  static async start(resources: Resources, peer: Peer): Promise<Pair> {
    const [go, folkmoot] = await Promise.all([
      startGoSide(resources, peer),
      startFolkmootSide(resources, peer),
    ]);
    const pair = new Pair(peer, go, folkmoot);
    for (const side of [go, folkmoot]) await pair.sees(side, '-status=alive', 3);
    return pair;
  }

  /** Waits until a side lists so many members by a filter. */
  async sees(side: Side, filter: string, count: number): Promise<void> {
    const describe = `serf members ${filter} lists ${count}`;
    await waitFor(
      async () => {
        const answer = await ask(this.peer, side, 'members', '-format=json', filter);
        const members = membersInOrder(answer) as readonly unknown[] | null;
        return (members?.length ?? 0) === count;
      },
      { describe },
    );
  }

  async #both(
    args: readonly string[],
  ): Promise<{ readonly go: string; readonly folkmoot: string }> {
    const [go, folkmoot] = await Promise.all([
      ask(this.peer, this.go, ...args),
      ask(this.peer, this.folkmoot, ...args),
    ]);
    return { go, folkmoot };
  }

  /** Asks both sides each of the subcommands, one after the other: what differs is told by its subcommand. */
  async differences(...subcommands: readonly (readonly string[])[]): Promise<readonly unknown[]> {
    const differences: unknown[] = [];
    for (const args of subcommands) {
      let said = await this.#both(args);
      // What needs an answer of every member by UDP fails now and then, in clusters of Go agents too.
      const isChancy = ['keys', 'query', 'reachability'].includes(args[0] ?? '');
      const tries = isChancy ? triesMax : 1;
      for (let tried = 1; tried < tries && said.go !== said.folkmoot; tried += 1) {
        said = await this.#both(args);
      }
      if (said.go !== said.folkmoot) differences.push({ subcommand: args.join(' '), ...said });
    }
    return differences;
  }
}

describeWithPeers('the serf command', (peer) => {
  it('shows the members, coordinates and statistics of a Folkmoot node as those of a Go agent', async () => {
    await using resources = new Resources();
    const pair = await Pair.start(resources, peer);
    expect(
      await pair.differences(
        ['members'],
        ['members', '-detailed'],
        ['members', '-status=failed'],
        ['members', '-name=b'],
        ['members', '-name=b|c'],
        ['members', '-name=x|b'],
        ['members', '-tag', 'role=w.*'],
        ['members', '-tag', 'role=.+'],
        ['members', '-tag', 'dc=.*'],
        ['members', '-role=web'],
        ['members', '-format=xml'],
        ['members', '-status=('],
        ['rtt'],
        ['rtt', 'a', 'nope'],
        ['reachability'],
        ['reachability', '-verbose'],
        ['monitor', '-log-level=bogus'],
        ['info', '-format=xml'],
      ),
    ).toEqual([]);
    const [goMembers, folkmootMembers] = await Promise.all(
      [pair.go, pair.folkmoot].map(async (side) =>
        membersInOrder(await ask(peer, side, 'members', '-format=json')),
      ),
    );
    expect(folkmootMembers).toEqual(goMembers);
    const none = await ask(peer, pair.folkmoot, 'members', '-format=json', '-name=nobody');
    expect(none).toBe(await ask(peer, pair.go, 'members', '-format=json', '-name=nobody'));
  });

  it('prints round-trip times and statistics in the same words', async () => {
    await using resources = new Resources();
    const pair = await Pair.start(resources, peer);
    for (const side of [pair.go, pair.folkmoot]) {
      for (const name of ['b', 'c']) {
        await waitFor(async () => (await ask(peer, side, 'rtt', name, 'a')).includes('exit 0'), {
          describe: `the place of ${name} is known`,
        });
      }
    }
    expect(await pair.differences(['rtt', 'b'], ['rtt', 'b', 'c'])).toEqual([]);
    const info = async (side: Side): Promise<Record<string, Record<string, string>>> => {
      const answer = await ask(peer, side, 'info', '-format=json');
      return JSON.parse(answer.slice(0, answer.lastIndexOf('exit'))) as never;
    };
    const [go, folkmoot] = await Promise.all([info(pair.go), info(pair.folkmoot)]);
    // The one line that Folkmoot adds.
    go['agent'] = { ...go['agent'], release };
    expect(Object.keys(folkmoot)).toEqual(Object.keys(go));
    for (const section of ['agent', 'runtime', 'serf', 'tags']) {
      expect(Object.keys(folkmoot[section] ?? {}), section).toEqual(Object.keys(go[section] ?? {}));
    }
    for (const key of ['encrypted', 'members', 'failed', 'left', 'health_score']) {
      expect(folkmoot['serf']?.[key], key).toBe(go['serf']?.[key]);
    }
    expect([folkmoot['agent'], folkmoot['tags']]).toEqual([go['agent'], go['tags']]);
    for (const key of ['arch', 'os', 'cpu_count', 'max_procs']) {
      expect(folkmoot['runtime']?.[key], key).toBe(go['runtime']?.[key]);
    }
  });

  it('asks queries and sends events through a Folkmoot node as through a Go agent', async () => {
    await using resources = new Resources();
    const pair = await Pair.start(resources, peer);
    expect(
      await pair.differences(
        ['query', '-no-ack', 'load'],
        ['query', '-timeout=4s', 'load', 'payload'],
        ['query', '-node=b', '-timeout=4s', 'load'],
        ['query', '-tag', 'role=lb', '-timeout=4s', 'load'],
        ['query', '-relay-factor=1', '-timeout=4s', 'load'],
        ['query', '-timeout=1s', 'nobody-answers'],
        ['query', '_serf_foo'],
        ['event', 'deploy', 'abc123'],
        ['event', '-coalesce=false', 'deploy'],
      ),
    ).toEqual([]);
    const json = async (side: Side): Promise<unknown> => {
      const answer = await ask(peer, side, 'query', '-format=json', '-timeout=4s', 'load');
      const { Acks, Responses } = JSON.parse(answer.slice(0, answer.lastIndexOf('exit'))) as {
        Acks: readonly string[];
        Responses: unknown;
      };
      return { acks: Acks.toSorted(), Responses };
    };
    expect(await json(pair.folkmoot)).toEqual(await json(pair.go));
    const large = ['event', 'large', 'x'.repeat(9_300)];
    for (const side of [pair.go, pair.folkmoot]) {
      const answer = await ask(peer, side, ...large);
      expect(answer).toMatch(/^\n?.*Error sending event: .*exit 1$/s);
    }
  });

  it('changes tags, keys and membership through a Folkmoot node as through a Go agent', async () => {
    await using resources = new Resources();
    const pair = await Pair.start(resources, peer);
    expect(
      await pair.differences(
        ['tags', '-set', 'ver=2', '-set', 'dc=west'],
        ['members', '-name=a', '-tag', 'ver=2'],
        ['tags', '-delete', 'dc', '-set', 'ver=3'],
        ['members', '-name=a', '-format=json'],
        ['tags', '-set', 'nonsense'],
        ['keys', '-list'],
        ['keys', '-install', secondKey],
        ['keys', '-list'],
        ['keys', '-use', secondKey],
        ['keys', '-remove', secondKey],
        ['keys', '-remove', firstKey],
        ['keys', '-remove', firstKey],
        ['keys', '-list'],
        ['force-leave', 'nobody'],
      ),
    ).toEqual([]);
    for (const side of [pair.go, pair.folkmoot]) {
      const bad = await ask(peer, side, 'keys', '-install', 'not-base64');
      expect(bad).toMatch(/Error installing key: .*exit 1$/s);
      const nobody = await ask(peer, side, 'join', '127.0.0.1:1');
      expect(nobody).toMatch(/Error joining the cluster: .*exit 1$/s);
      await side.third.kill();
    }
    for (const side of [pair.go, pair.folkmoot]) await pair.sees(side, '-status=failed', 1);
    expect(await pair.differences(['members'], ['force-leave', 'c'])).toEqual([]);
    for (const side of [pair.go, pair.folkmoot]) await pair.sees(side, '-status=left', 1);
    expect(await pair.differences(['force-leave', '-prune', 'c'])).toEqual([]);
    for (const side of [pair.go, pair.folkmoot]) await pair.sees(side, '-name=.*', 2);
    const again = await Promise.all(
      [pair.go, pair.folkmoot].map((side) =>
        ask(peer, side, 'join', '-replay', side.second.address),
      ),
    );
    expect(again[1]).toBe(again[0]);
  });

  it('follows the log and the events of a Folkmoot node, until that node has left', async () => {
    await using resources = new Resources();
    const pair = await Pair.start(resources, peer);
    const watching = [pair.go, pair.folkmoot].map((side) =>
      resources.add(
        new Child({ command: peer.binary, args: ['monitor', `-rpc-addr=${side.address}`] }),
      ),
    );
    for (const child of watching) {
      await waitFor(() => child.text().includes('agent: Serf agent starting'), {
        describe: 'the log is shown',
      });
    }
    expect(await pair.differences(['event', '-coalesce=false', 'watched', 'now'])).toEqual([]);
    for (const child of watching) {
      await waitFor(() => /Name: "watched"/.test(child.text()), {
        describe: 'the event is shown',
      });
    }
    expect(await pair.differences(['leave'])).toEqual([]);
    const codes = watching.map(async (child) => {
      await child.ended;
      expect(child.text()).toContain('Remote side ended the monitor!');
      return child.process.exitCode;
    });
    expect(await Promise.all(codes)).toEqual([1, 1]);
  });
});
