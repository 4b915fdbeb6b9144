/** Two clusters of the same shape, of Go agents and of Folkmoot agents, and both commands asking both the same. */

import { writeFile } from 'node:fs/promises';

import type { Resources } from '../processes/resources.ts';
import { startGoAgent } from '../agents/go-agent.ts';
import type { GoAgent } from '../agents/go-agent.ts';
import { startFolkmootAgent } from '../agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../agents/folkmoot-agent.ts';
import type { Peer } from '../machine/peers.ts';
import { temporaryFolder } from '../machine/temporary-folder.ts';
import { runGoSubcommand, runFolkmootSubcommand } from './run-subcommand.ts';
import type { SubcommandOutcome } from './run-subcommand.ts';
import { waitFor } from '../results/wait-for.ts';

export const firstKey = 'A3eSqH/PmQTjS8mmep8IJ3bFQZxsiW12+kxDMfNIl6U=';
export const secondKey = 'ZNiJaW13SqmHI02RIUDYJOqTpMG8XuWRTI50ppcywVw=';
export const authKey = 'sekret';

/** Stands for the address of the second agent of a side. */
export const secondAddress = '%second';

/** Of three: `a` is asked, `b` answers the query `load`, `c` is there to be killed. */
export type Side<Agent = GoAgent | FolkmootAgent> = readonly [a: Agent, b: Agent, c: Agent];

/** What one command said of one side, in words that do not depend on the run. */
export interface Said extends SubcommandOutcome {
  readonly who: string;
  /** Standard output and error together: Go writes its errors among the results. */
  readonly exactText: string;
  /** The same with its lines sorted: much has no order in Go. */
  readonly text: string;
}

/** How often a row is asked anew that a lost packet can fail. */
const triesMax = 4;
const tags = { a: { role: 'web', html: '<&>' }, b: { role: 'lb', dc: 'east' } } as const;
const plain = { rpc_auth: authKey };
const answering = { ...plain, event_handlers: ['query:load=printf "two\\nlines\\n"'] };

export class SubcommandMatrix {
  readonly #peer: Peer;
  readonly go: Side<GoAgent>;
  readonly folkmoot: Side<FolkmootAgent>;

  constructor(peer: Peer, go: Side<GoAgent>, folkmoot: Side<FolkmootAgent>) {
    this.#peer = peer;
    this.go = go;
    this.folkmoot = folkmoot;
  }

  static async start(resources: Resources, peer: Peer): Promise<SubcommandMatrix> {
    const [go, folkmoot] = await Promise.all([
      startGoSide(resources, peer),
      startFolkmootSide(resources),
    ]);
    const matrix = new SubcommandMatrix(peer, go, folkmoot);
    await matrix.lists(3, '-status=alive');
    // By then each has been probed, and `rtt` knows where it is.
    for (const name of ['b', 'c']) {
      await waitFor(
        async () => (await matrix.ask(['rtt', 'a', name])).every(({ exitCode }) => exitCode === 0),
        { describe: `both sides know where ${name} is` },
      );
    }
    return matrix;
  }

  /** Waits until both sides list so many members by these flags. */
  async lists(count: number, ...flags: readonly string[]): Promise<void> {
    await waitFor(
      async () => {
        const said = await this.ask(['members', '-format=json', ...flags]);
        return said.every(({ stdout }) => stdout.split('"name"').length - 1 === count);
      },
      { describe: `members ${flags.join(' ')} lists ${count} on both sides` },
    );
  }

  /** All four, `serf` at the Go agent first. What changes a side is asked one after the other there. */
  async ask(args: readonly string[]): Promise<readonly Said[]> {
    const sides = await Promise.all([this.#askSide('Go', args), this.#askSide('Folkmoot', args)]);
    return sides.flat();
  }

  /** The same, asked again while they differ in what may be for want of a packet. */
  async askUntil(
    args: readonly string[],
    isGood: (said: readonly Said[]) => boolean,
  ): Promise<readonly Said[]> {
    const isChancy = ['keys', 'query', 'reachability'].includes(args[0] ?? '');
    const tries = isChancy ? triesMax : 1;
    let said = await this.ask(args);
    for (let tried = 1; tried < tries && !isGood(said); tried += 1) said = await this.ask(args);
    return said;
  }

  async #askSide(which: 'Go' | 'Folkmoot', args: readonly string[]): Promise<readonly Said[]> {
    const side: Side = which === 'Go' ? this.go : this.folkmoot;
    const [a, b] = side;
    const all = args.map((arg) => (arg === secondAddress ? b.address : arg));
    const environment = { SERF_RPC_ADDR: a.rpcAddress, SERF_RPC_AUTH: authKey };
    const asked = runGoSubcommand(this.#peer.binary, all, environment);
    if (!isReading(args)) await asked;
    const folkmoot = await runFolkmootSubcommand(all, environment);
    const theirs = await asked;
    return [
      inWords(`serf at ${which}`, theirs, side),
      inWords(`folkmoot at ${which}`, folkmoot, side),
    ];
  }
}

/** Whether a subcommand leaves things as they are, so that it can be asked beside others. */
export function isReading([subcommand = '']: readonly string[]): boolean {
  return ['members', 'query', 'reachability', 'rtt', 'info'].includes(subcommand);
}

async function startGoSide(resources: Resources, peer: Peer): Promise<Side<GoAgent>> {
  const options = { peer, encrypt: firstKey, profile: 'lan' } as const;
  const a = resources.add(
    await startGoAgent({ ...options, name: 'a', tags: tags.a, config: plain }),
  );
  const later = { ...options, join: [a.address] };
  const b = resources.add(
    await startGoAgent({ ...later, name: 'b', tags: tags.b, config: answering }),
  );
  return [a, b, resources.add(await startGoAgent({ ...later, name: 'c', config: plain }))];
}

async function startFolkmootSide(resources: Resources): Promise<Side<FolkmootAgent>> {
  const folder = resources.add(temporaryFolder()).path;
  const start = async (
    name: string,
    flags: readonly string[],
    config: Readonly<Record<string, unknown>>,
  ): Promise<FolkmootAgent> => {
    // Unlike Serf, Folkmoot refuses a change of keys that a restart would undo.
    const keyring = `${folder}/${name}.json`;
    await writeFile(keyring, JSON.stringify([firstKey]));
    const all = ['-profile=lan', `-keyring-file=${keyring}`, ...flags];
    return resources.add(await startFolkmootAgent({ name, flags: all, config }));
  };
  const tagged = (of: Readonly<Record<string, string>>): readonly string[] =>
    Object.entries(of).map(([key, value]) => `-tag=${key}=${value}`);
  const a = await start('a', tagged(tags.a), plain);
  const join = `-join=${a.address}`;
  const b = await start('b', [...tagged(tags.b), join], answering);
  return [a, b, await start('c', [join], plain)];
}

/** Only Folkmoot warns of an unknown member, tag or key. Both commands ask one agent, so the other may have removed it. */
const unknownName =
  /^(?:The agent knows no member|The agent has no tag|No member has listed) .*\n/gm;

function inWords(who: string, whole: SubcommandOutcome, side: Side): Said {
  const outcome = { ...whole, stderr: whole.stderr.replaceAll(unknownName, '') };
  let text = outcome.stdout + outcome.stderr;
  // Ports have five digits on both sides, so that columns are as wide.
  for (const { port, name } of side) text = text.replaceAll(String(port), name.repeat(5));
  text = text
    .replaceAll(/\d+\.\d+(?= ?(?:ms|sec))/g, '<time>')
    // Newer Go agents write it small, as we do.
    .replaceAll(/\b(Removing the primary|Requested key)/g, (words) => words.toLowerCase())
    // Go's maps have no order, nor have its members.
    .replaceAll(/\S+=\S+(?:,\S+=\S+)+/g, (pairs) => pairs.split(',').toSorted().join(','));
  const lines = text.split('\n').map(trimmed);
  return { ...outcome, who, exactText: text, text: lines.toSorted().join('\n').trim() };
}

/** What pads the last column of all but the last line, whichever that is. */
function trimmed(line: string): string {
  return line.trimEnd();
}
