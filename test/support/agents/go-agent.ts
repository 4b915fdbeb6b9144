/** Real Go Serf agents, started and driven as an operator would: by flags, config files and `serf`. */

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { formatAddress } from 'folkmoot';
import { connectRpc } from 'folkmoot/rpc';
import type { RpcClient } from 'folkmoot/rpc';
import { Child } from '../processes/child.ts';
import type { Peer } from '../machine/peer-records.ts';
import { freePort } from '../machine/ports.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import type { Observer, View } from './view.ts';
import { waitFor } from '../results/wait-for.ts';

export interface GoAgentOptions {
  readonly peer: Peer;
  readonly name: string;
  /** IP to listen on; default `127.0.0.1`. */
  readonly ip?: string;
  /** Default: a free one. A restarted agent gives its old one. */
  readonly port?: number;
  /**
   * Default `lan`. The local one gives up a join after a second, which a busy machine needs, and sends news twice
   * only.
   */
  readonly profile?: 'lan' | 'wan' | 'local';
  readonly tags?: Readonly<Record<string, string>>;
  /** Base64 key. */
  readonly encrypt?: string;
  readonly join?: readonly string[];
  /** Keys of the configuration file, such as `reconnect_interval`. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** Command before the agent and the CLI, such as what enters a network namespace. */
  readonly prefix?: readonly string[];
  /** After the others: the last of a flag counts. */
  readonly flags?: readonly string[];
}

const run = promisify(execFile);

/** Starts an agent, and resolves when it says that it runs (after its joins). */
export async function startGoAgent(options: GoAgentOptions): Promise<GoAgent> {
  const agent = await launchGoAgent(options);
  try {
    await agent.runs();
    return agent;
  } catch (error) {
    await agent[Symbol.asyncDispose]();
    throw error;
  }
}

/** Starts an agent that may not come to run, and waits for nothing. */
export async function launchGoAgent(options: GoAgentOptions): Promise<GoAgent> {
  const ip = options.ip ?? '127.0.0.1';
  const port = options.port ?? (await freePort(ip));
  const rpcPort = await freePort('127.0.0.1');
  const home = makeFolder();
  const agent = new GoAgent(options, { ip, port, rpcPort, home });
  await agent.launch();
  return agent;
}

interface Place {
  readonly ip: string;
  readonly port: number;
  readonly rpcPort: number;
  /** A directory of its own, removed at the end. */
  readonly home: string;
}

export class GoAgent implements Observer, AsyncDisposable {
  readonly name: string;
  readonly address: string;
  readonly port: number;
  tags: Readonly<Record<string, string>>;
  readonly #options: GoAgentOptions;
  readonly #place: Place;
  #child: Child | undefined;
  #rpc: RpcClient | undefined;

  constructor(options: GoAgentOptions, place: Place) {
    this.#options = options;
    this.#place = place;
    this.name = options.name;
    this.port = place.port;
    this.address = hostPort(place.ip, place.port);
    this.tags = options.tags ?? {};
  }

  /** Starts it, again after a kill or leave: same name, address, tags. */
  async start(): Promise<void> {
    await this.launch();
    await this.runs();
  }

  /** Starts it, and waits for nothing. */
  async launch(): Promise<void> {
    const { peer, prefix, config } = this.#options;
    const configFile = join(this.#place.home, 'agent.json');
    await writeFile(configFile, JSON.stringify(config ?? {}));
    const args = ['agent', `-config-file=${configFile}`, ...this.#flags()];
    this.#child = new Child({ command: peer.binary, args, prefix: prefix ?? [] });
  }

  /** Waits until it says that it runs. */
  async runs(): Promise<void> {
    const child = this.#running;
    await waitFor(
      () => {
        if (child.text().includes('Log data will now stream')) return true;
        if (child.hasEnded) throw new Error('it ended');
        return false;
      },
      { describe: `the Go agent ${this.name} runs`, deadlineMs: 60_000, everyMs: 30 },
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${child.text()}`, { cause: error });
    });
  }

  /** Where its RPC port is. */
  get rpcAddress(): string {
    return `127.0.0.1:${this.#place.rpcPort}`;
  }

  /** Whether the process is gone: killed, left, or by its own decision. */
  get hasEnded(): boolean {
    return this.#running.hasEnded;
  }

  get log(): string {
    return this.#running.text();
  }

  get child(): Child {
    return this.#running;
  }

  /**
   * What it sees of its cluster. Tests ask for it several times a second: over one connection, for a process each
   * time would keep a core busy.
   */
  async view(): Promise<View> {
    if (this.#options.prefix !== undefined) return this.#viewByCommand();
    const rpc = await this.#connected();
    const members = await rpc.members();
    const entries = members.map(
      ({ name, status, tags, ...address }) =>
        [
          name,
          { address: formatAddress(address), status, tags: Object.fromEntries(tags) },
        ] as const,
    );
    return Object.fromEntries(entries);
  }

  /** For an agent in a network of its own. */
  async #viewByCommand(): Promise<View> {
    const { members } = JSON.parse(await this.serf('members', '-format=json')) as {
      members: readonly MemberLine[] | null;
    };
    const entries = (members ?? []).map(
      ({ name, addr, status, tags }) => [name, { address: addr, status, tags }] as const,
    );
    return Object.fromEntries(entries);
  }

  /** Tells all members a user event, which is not merged with others of its name unless it may be. */
  async emit(name: string, payload = '', { coalesce = false } = {}): Promise<void> {
    const rpc = await this.#connected();
    await rpc.emit(name, Buffer.from(payload), { coalesce });
  }

  /** What it tells its handlers of user events from now on, as `name payload`. */
  async hear(): Promise<() => readonly string[]> {
    const rpc = await this.#connected();
    const lines: string[] = [];
    rpc.stream('user').subscribe((event) => {
      if (event.kind !== 'user') return;
      lines.push(`${event.name} ${Buffer.from(event.payload).toString()}`);
    });
    // An agent serves the requests of a connection in turn: once it answers, the stream runs.
    await rpc.members();
    return () => lines;
  }

  async join(...addresses: readonly string[]): Promise<void> {
    await this.serf('join', ...addresses);
  }

  async setTags(tags: Readonly<Record<string, string>>): Promise<void> {
    const gone = Object.keys(this.tags).filter((key) => !(key in tags));
    const set = Object.entries(tags).map(([key, value]) => `-set=${key}=${value}`);
    await this.serf('tags', ...set, ...gone.map((key) => `-delete=${key}`));
    this.tags = tags;
  }

  async forceLeave(name: string, { prune = false } = {}): Promise<void> {
    await this.serf('force-leave', ...(prune ? ['-prune'] : []), name);
  }

  /** Leaves gracefully and waits for the end of the process. */
  async leave(): Promise<void> {
    await this.serf('leave');
    await this.#running.ended;
  }

  /** Ends it at once, without leave. */
  async kill(): Promise<void> {
    await this.#running.kill();
  }

  /** The exit code, when it has ended. */
  async exitCode(): Promise<number | null> {
    await this.#running.ended;
    return this.#running.process.exitCode;
  }

  signal(signal: NodeJS.Signals): void {
    this.#running.signal(signal);
  }

  /** Runs a command of the `serf` CLI against this agent. */
  async serf(command: string, ...args: readonly string[]): Promise<string> {
    const [first, ...rest] = [
      ...(this.#options.prefix ?? []),
      this.#options.peer.binary,
      command,
      `-rpc-addr=${this.rpcAddress}`,
      ...args,
    ];
    try {
      const { stdout } = await run(first ?? '', rest, { timeout: 20_000 });
      return stdout;
    } catch (error) {
      // The CLI writes its errors to standard output.
      const { stdout = '' } = error as { stdout?: string };
      throw new Error(`serf ${command}: ${stdout.trim() || String(error)}`, { cause: error });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#rpc?.[Symbol.asyncDispose]();
    await this.#child?.kill();
    await removeFolder(this.#place.home);
  }

  async #connected(): Promise<RpcClient> {
    this.#rpc ??= await connectRpc({ address: this.rpcAddress, reconnect: true });
    return this.#rpc;
  }

  get #running(): Child {
    if (this.#child === undefined) throw new Error(`${this.name} was not started`);
    return this.#child;
  }

  #flags(): readonly string[] {
    const { profile = 'lan', encrypt, join: peers = [] } = this.#options;
    const { rpcPort } = this.#place;
    return [
      `-node=${this.name}`,
      `-bind=${this.address}`,
      `-rpc-addr=127.0.0.1:${rpcPort}`,
      `-profile=${profile}`,
      '-log-level=debug',
      ...Object.entries(this.tags).map(([key, value]) => `-tag=${key}=${value}`),
      ...peers.map((address) => `-join=${address}`),
      ...(encrypt === undefined ? [] : [`-encrypt=${encrypt}`]),
      ...(this.#options.flags ?? []),
    ];
  }
}

interface MemberLine {
  readonly name: string;
  readonly addr: string;
  readonly status: string;
  readonly tags: Readonly<Record<string, string>>;
}

function hostPort(ip: string, port: number): string {
  return ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`;
}

/** The warnings and errors of a Go agent, except those about a late probe: a busy machine causes them too. */
export function complaintsIn(lines: readonly string[]): readonly string[] {
  const lateProbe =
    /Failed fallback (?:TCP )?ping.*timeout|Was able to connect to .* probes failed/;
  return lines.filter((line) => /\[(?:WARN|ERR|ERROR)\]/.test(line) && !lateProbe.test(line));
}
