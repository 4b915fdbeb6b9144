/** Drives the process that sends junk: in portions that a socket buffer holds, so that all of it is read. */

import { fileURLToPath } from 'node:url';
import { OrderedChild } from '../processes/ordered-child.ts';
import type { HostedNode } from '../nodes/folkmoot-host.ts';
import { waitFor } from '../results/wait-for.ts';

const program = fileURLToPath(new URL('junk-process.mjs', import.meta.url));

/** What the smallest common receive buffer holds. */
const portion = 100;

export interface JunkOptions {
  readonly ip: string;
  readonly seed: number;
  /** The key of the target, if it has one. */
  readonly key?: string;
  /** What enters the network namespace of the target. */
  readonly prefix: readonly string[];
}

export class JunkSender implements AsyncDisposable {
  readonly #child: OrderedChild;
  readonly #target: HostedNode;

  constructor(target: HostedNode, { ip, seed, key, prefix }: JunkOptions) {
    this.#target = target;
    const args = [program, ip, String(target.port), String(seed), ...(key ? [key] : [])];
    this.#child = new OrderedChild({ args, prefix });
  }

  /** Sends damaged packets, and waits until the target has read them. */
  async sendPackets(count: number): Promise<void> {
    const before = (await this.#target.stats()).packetsReceived;
    for (let sent = portion; sent <= count; sent += portion) {
      await this.#child.order('packets', portion);
      await waitFor(async () => (await this.#target.stats()).packetsReceived >= before + sent, {
        describe: `${this.#target.name} reads ${sent} packets`,
        deadlineMs: 10_000,
        everyMs: 2,
      });
    }
  }

  /** Sends damaged messages, each on a connection of its own. */
  async sendStreams(count: number): Promise<void> {
    await this.#child.order('streams', count);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.kill();
  }
}
