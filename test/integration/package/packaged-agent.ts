/** The agent as the files in `packaging` start it, with the places of a test in the place of the system's. */

import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { connectRpc } from '../../../src/ports/rpc/index.ts';
import type { RpcClient } from '../../../src/ports/rpc/index.ts';
import { Child } from '../../support/processes/child.ts';
import { freePort } from '../../support/machine/ports.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

export const root = fileURLToPath(new URL('../../../', import.meta.url));
const script = join(root, 'dist', 'agent', 'main.js');

/** `command` is `folkmoot` and its arguments, as a unit or an image has them. */
export async function startPackaged(
  command: readonly string[],
  main = script,
): Promise<PackagedAgent> {
  const state = makeFolder();
  const config = join(state, 'config');
  await cp(join(root, 'packaging', 'config'), config, { recursive: true });
  const ip = '127.0.0.1';
  const address = `${ip}:${await freePort(ip)}`;
  const rpcAddress = `${ip}:${await freePort(ip)}`;
  const given = command
    .slice(1)
    .map((part) => part.replace('/etc/folkmoot', config).replace('/var/lib/folkmoot', state));
  const args = [...given, `-bind=${address}`, `-rpc-addr=${rpcAddress}`];
  const child = new Child({ command: process.execPath, args: [main, ...args] });
  return new PackagedAgent(child, state, rpcAddress);
}

export class PackagedAgent implements AsyncDisposable {
  readonly child: Child;
  /** Where its snapshot is, and its configuration below it. */
  readonly state: string;
  readonly #rpcAddress: string;

  constructor(child: Child, state: string, rpcAddress: string) {
    this.child = child;
    this.state = state;
    this.#rpcAddress = rpcAddress;
  }

  /** A subcommand against this agent; resolves when it is over. */
  async subcommand(...args: readonly string[]): Promise<Child> {
    const env = { FOLKMOOT_RPC_ADDR: this.#rpcAddress };
    const child = new Child({ command: process.execPath, args: [script, ...args], env });
    await child.ended;
    return child;
  }

  /** Resolves when it answers. */
  async client(): Promise<RpcClient> {
    return waitFor(
      async () => {
        if (this.child.hasEnded) throw new Error(`the agent ended:\n${this.child.text()}`);
        return connectRpc({ address: this.#rpcAddress }).catch(() => undefined);
      },
      { describe: 'the agent answers' },
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.child.kill();
    await removeFolder(this.state);
  }
}
