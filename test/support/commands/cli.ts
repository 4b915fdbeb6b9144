/** The command line against a Folkmoot RPC server with a backend that is told what to answer. */

import type { Terminal } from '../../../src/agent/commands/command-context.ts';
import { runProgram } from '../../../src/agent/program.ts';
import type { ProgramHost } from '../../../src/agent/program-host.ts';
import { formatAddress } from '../../../src/model/addresses/address.ts';
import { connectRpc } from '../../../src/ports/rpc/client/rpc-client.ts';
import type { RpcExtensions } from '../../../src/ports/rpc/server/extensions.ts';
import { RpcServer } from '../../../src/ports/rpc/server/rpc-server.ts';
import { ScriptedBackend } from '../fakes/scripted-backend.ts';

export interface Run {
  readonly exitCode: number;
  readonly out: string;
  readonly err: string;
}

export interface CliOptions {
  readonly authKey?: string;
  readonly extensions?: RpcExtensions;
  readonly environment?: Readonly<Record<string, string>>;
  readonly terminal?: Terminal;
  readonly isErrTerminal?: boolean;
}

/** A server for a test, and the command line that finds it by its environment. */
export async function openCli(options: CliOptions = {}): Promise<Cli> {
  const backend = new ScriptedBackend();
  const { authKey = '', extensions = new Map() } = options;
  const server = new RpcServer(backend, {
    listen: { ip: '127.0.0.1', port: 0 },
    authKey,
    extensions,
  });
  await server.open();
  return new Cli(backend, server, options);
}

export class Cli implements AsyncDisposable {
  readonly backend: ScriptedBackend;
  readonly address: string;
  readonly server: RpcServer;
  readonly #options: CliOptions;
  #interrupted = new AbortController();
  #out = '';
  #err = '';

  constructor(backend: ScriptedBackend, server: RpcServer, options: CliOptions) {
    this.backend = backend;
    this.server = server;
    this.address = formatAddress(server.address);
    this.#options = options;
  }

  /** Words between blanks, or the words themselves. */
  async run(line: string | readonly string[]): Promise<Run> {
    this.#out = '';
    this.#err = '';
    this.#interrupted = new AbortController();
    const words = typeof line === 'string' ? line.split(' ') : line;
    const exitCode = await runProgram(words, this.#host());
    return { exitCode, out: this.#out, err: this.#err };
  }

  /** What the run that goes on has written so far. */
  get out(): string {
    return this.#out;
  }

  get err(): string {
    return this.#err;
  }

  /** Ctrl-C. */
  interrupt(): void {
    this.#interrupted.abort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server.close();
  }

  #host(): ProgramHost {
    const { environment, terminal, isErrTerminal = false } = this.#options;
    return {
      ...noHost,
      out: (text) => {
        this.#out += typeof text === 'string' ? text : Buffer.from(text).toString('latin1');
      },
      err: (text) => {
        this.#err += text;
      },
      terminal,
      isErrTerminal,
      environment: environment ?? { FOLKMOOT_RPC_ADDR: this.address },
      interrupts: () => this.#interrupted.signal,
      connect: connectRpc,
    };
  }
}

/** A host where nothing works. */
export const noHost: ProgramHost = {
  out: () => undefined,
  err: () => undefined,
  terminal: undefined,
  isErrTerminal: false,
  environment: {},
  argumentBytes: (argument) => Buffer.from(argument),
  version: '1.2.3',
  interrupts: () => new AbortController().signal,
  connect: () => Promise.reject(new Error('there is no agent')),
  start: async () => 0,
  agent: async () => 0,
};
