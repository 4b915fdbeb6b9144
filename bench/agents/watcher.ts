/**
 * What one agent says about members, read from outside: the INFO lines of its log over RPC. They come as
 * it happens, with both kinds; the streams of both gather member events for a second and more.
 */

import type { Subscription } from 'rxjs';
import type { RpcClient } from '../../src/ports/rpc/index.ts';
import { whenReady } from './agent.ts';
import type { Agent } from './agent.ts';

export type MemberWord = 'Join' | 'Leave' | 'Failed' | 'Update';

const memberLine = /EventMember(?<word>Join|Leave|Failed|Update)(?: \(forced\))?: (?<name>\S+)/;

export class Watcher {
  readonly agent: Agent;
  readonly client: RpcClient;
  readonly #seenAtMs = new Map<string, number>();
  #lines: Subscription | undefined;

  constructor(agent: Agent, client: RpcClient) {
    this.agent = agent;
    this.client = client;
  }

  /** Begins to read; what the agent still holds of its log is told first. */
  watch(): void {
    this.#lines ??= this.client.monitor('INFO').subscribe({
      next: (line) => this.#take(line),
      // It was killed, or left.
      error: () => undefined,
    });
  }

  /** Ends it: an agent that is measured at rest has nobody to tell. */
  unwatch(): void {
    this.#lines?.unsubscribe();
    this.#lines = undefined;
  }

  /** When it was first said since {@link forget}, on this process's monotonic clock. */
  seenAtMs(word: MemberWord, name: string): number | undefined {
    return this.#seenAtMs.get(`${word} ${name}`);
  }

  forget(): void {
    this.#seenAtMs.clear();
  }

  async aliveCount(): Promise<number> {
    const members = await this.client.members();
    return members.filter(({ status }) => status === 'alive').length;
  }

  async close(): Promise<void> {
    this.unwatch();
    await this.client.close();
  }

  #take(line: string): void {
    const { word, name } = memberLine.exec(line)?.groups ?? {};
    if (word === undefined) return;
    const key = `${word} ${name}`;
    if (!this.#seenAtMs.has(key)) this.#seenAtMs.set(key, performance.now());
  }
}

/** Waits until the agent answers. */
export async function observe(agent: Agent): Promise<Watcher> {
  return new Watcher(agent, await whenReady(agent));
}
