/** Folkmoot agents as processes, started and driven as an operator would: by flags, files, signals and RPC. */

import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { connectRpc } from '../../../src/ports/rpc/index.ts';
import type { RpcClient } from '../../../src/ports/rpc/index.ts';
import { Child } from '../processes/child.ts';
import { freePort } from '../machine/ports.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import type { Observer, View } from './view.ts';
import { waitFor } from '../results/wait-for.ts';

const ownScript = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));

export interface FolkmootAgentOptions {
  readonly name?: string;
  /** Default: a free one. */
  readonly port?: number;
  readonly flags?: readonly string[];
  /** Keys of its configuration file. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** `file`: what its configuration says. Default: debug, by flag. */
  readonly logLevel?: 'debug' | 'file';
  readonly environment?: Readonly<Record<string, string>>;
  /** Command before it, such as what takes permissions away. */
  readonly prefix?: readonly string[];
  /** The script of another version's command. */
  readonly script?: string;
}

/** Starts one, and resolves when it says that it runs (after its joins). */
export async function startFolkmootAgent(
  options: FolkmootAgentOptions = {},
): Promise<FolkmootAgent> {
  const agent = await launchFolkmootAgent(options);
  try {
    await agent.says('Log data will now stream');
    return agent;
  } catch (error) {
    await agent[Symbol.asyncDispose]();
    throw error;
  }
}

/** Starts one that may not come to run. */
export async function launchFolkmootAgent(options: FolkmootAgentOptions): Promise<FolkmootAgent> {
  const ip = '127.0.0.1';
  const place = {
    port: options.port ?? (await freePort(ip)),
    rpcPort: await freePort(ip),
    home: makeFolder(),
  };
  // It may run as somebody else.
  await chmod(place.home, 0o755);
  const agent = new FolkmootAgent(options, place);
  await agent.configure(options.config ?? {});
  agent.start();
  return agent;
}

interface Place {
  readonly port: number;
  readonly rpcPort: number;
  readonly home: string;
}

export class FolkmootAgent implements Observer, AsyncDisposable {
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly rpcAddress: string;
  readonly tags: Readonly<Record<string, string>> = {};
  readonly #options: FolkmootAgentOptions;
  readonly #home: string;
  #child: Child | undefined;

  constructor(options: FolkmootAgentOptions, { port, rpcPort, home }: Place) {
    this.#options = options;
    this.#home = home;
    this.name = options.name ?? `moot-${port}`;
    this.port = port;
    this.address = `127.0.0.1:${port}`;
    this.rpcAddress = `127.0.0.1:${rpcPort}`;
  }

  /** Writes its configuration file, for the next start or reload. */
  async configure(config: Readonly<Record<string, unknown>>): Promise<void> {
    await this.configureText(JSON.stringify(config));
  }

  async configureText(text: string): Promise<void> {
    await writeFile(this.#configFile, text);
  }

  start(): void {
    const { flags = [], environment = {}, prefix = [], logLevel = 'debug' } = this.#options;
    const { script = ownScript } = this.#options;
    const defaults = [
      `-node=${this.name}`,
      `-bind=${this.address}`,
      `-rpc-addr=${this.rpcAddress}`,
      '-profile=lan',
      ...(logLevel === 'debug' ? ['-log-level=debug'] : []),
    ].filter((text) => !flags.some((flag) => flag.split('=')[0] === text.split('=')[0]));
    const args = [script, 'agent', `-config-file=${this.#configFile}`, ...defaults, ...flags];
    this.#child = new Child({ command: process.execPath, args, env: environment, prefix });
  }

  /** Everything that it has said so far, on either stream. */
  get text(): string {
    return this.#running.text();
  }

  get child(): Child {
    return this.#running;
  }

  /** Waits until it has said this. */
  async says(what: string | RegExp): Promise<void> {
    const isSaid = (): boolean =>
      typeof what === 'string' ? this.text.includes(what) : what.test(this.text);
    await waitFor(
      () => {
        if (isSaid()) return true;
        if (this.#running.hasEnded) throw new Error('it ended');
        return false;
      },
      { describe: `${this.name} says ${what}`, deadlineMs: 60_000, everyMs: 20 },
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${this.text}`, { cause: error });
    });
  }

  get pid(): number | undefined {
    return this.#running.process.pid;
  }

  /** Whether the process is gone: killed, left, or by its own decision. */
  get hasEnded(): boolean {
    return this.#running.hasEnded;
  }

  signal(signal: NodeJS.Signals): void {
    this.#running.signal(signal);
  }

  /** The exit code, when it has ended. */
  async exitCode(): Promise<number | null> {
    await this.#running.ended;
    return this.#running.process.exitCode;
  }

  async kill(): Promise<void> {
    await this.#running.kill();
  }

  /** A client of its RPC port for as long as `use` takes. */
  async rpc<T>(use: (client: RpcClient) => Promise<T>): Promise<T> {
    const client = await connectRpc({ address: this.rpcAddress });
    try {
      return await use(client);
    } finally {
      await client.close();
    }
  }

  async view(): Promise<View> {
    const members = await this.rpc((client) => client.members());
    const entries = members.map(
      ({ name, ip, port, status, tags }) =>
        [name, { address: `${ip}:${port}`, status, tags: Object.fromEntries(tags) }] as const,
    );
    return Object.fromEntries(entries);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child?.kill();
    await removeFolder(this.#home);
  }

  get #configFile(): string {
    return join(this.#home, 'agent.json');
  }

  get #running(): Child {
    if (this.#child === undefined) throw new Error(`${this.name} was not started`);
    return this.#child;
  }
}
