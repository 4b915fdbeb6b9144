/** Runs a whole cluster in one terminal. At the end, checks that each server has each acknowledged record once. */

import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { Bell } from './bell.ts';
import { parseObject, parseRecords } from './record.ts';

export interface DemoOptions {
  /** The path of this example's `main`, which runs the servers and the producer. */
  readonly program: string;
  readonly servers: number;
  readonly isChaotic: boolean;
  readonly acks: string;
  readonly every: string;
  /** How long to run, unless the user interrupts the demo. */
  readonly seconds: number;
  /** Resolves when the user interrupts the demo, or after `ms`. */
  readonly ended: (ms?: number) => Promise<void>;
}

/** The time between two kills, and the time until a killed server restarts. */
const killEveryMs = 10_000;
const awayMs = 4_000;
const checkMs = 15_000;

interface RunningServer {
  readonly name: string;
  readonly child: ChildProcess;
  readonly url: string;
  readonly address: string;
}

export async function demo(options: DemoOptions): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), 'folkmoot-log-'));
  const cluster = new Cluster(options, home);
  const interrupted = options.ended();
  try {
    for (let index = 1; index <= options.servers; index += 1) await cluster.start(`log-${index}`);
    const producer = cluster.startProducer();
    for (const { name, child } of cluster.servers) {
      print('demo', `${name} is process ${child.pid}: kill -9 ${child.pid} if you like`);
    }
    print('demo', 'press Ctrl+C to end the demo, and to check that no record is lost');
    await Promise.race([interrupted, cluster.firstRecord()]);
    const chaos = options.isChaotic ? cluster.chaos() : undefined;
    await Promise.race([interrupted, options.ended(options.seconds * 1_000)]);
    cluster.end();
    await Promise.all([chaos, endOf(producer)]);
    await cluster.check();
    await Promise.all(cluster.servers.map(({ child }) => endOf(child)));
  } finally {
    cluster.kill();
    rmSync(home, { recursive: true, force: true });
  }
}

class Cluster {
  readonly #options: DemoOptions;
  readonly #home: string;
  readonly #servers = new Map<string, RunningServer>();
  readonly #children = new Set<ChildProcess>();
  readonly #ending = new Bell();
  #isEnding = false;

  constructor(options: DemoOptions, home: string) {
    this.#options = options;
    this.#home = home;
  }

  get servers(): readonly RunningServer[] {
    return [...this.#servers.values()];
  }

  /** Starts a server. A restarted server gets its previous address as `bind`. */
  async start(name: string, bind = '127.0.0.1:0'): Promise<void> {
    const data = ['--data', join(this.#home, name), '--acks', this.#options.acks];
    const args = ['server', '--name', name, '--bind', bind, ...data, ...this.#join()];
    const child = this.#fork(name, args);
    const ready = once(child, 'message') as Promise<[{ url: string; address: string }]>;
    const died = once(child, 'exit').then(() => undefined);
    const told = await Promise.race([ready, died]);
    if (told === undefined) throw new Error(`${name} did not start; what it said is above`);
    this.#servers.set(name, { name, child, ...told[0] });
    child.once('exit', () => this.#servers.delete(name));
  }

  startProducer(): ChildProcess {
    const journal = ['--journal', this.#journal];
    const every = ['--every', this.#options.every];
    const name = 'producer';
    return this.#fork(name, [name, '--name', name, ...journal, ...every, ...this.#join()]);
  }

  /** Waits for the first acknowledgement, so that a slow start does not use up the time of the demonstration. */
  async firstRecord(): Promise<void> {
    const deadline = performance.now() + checkMs;
    while (!this.#isEnding && !existsSync(this.#journal) && performance.now() < deadline) {
      await this.#ending.next(100);
    }
  }

  /** Kills and restarts the servers, one at a time. */
  async chaos(): Promise<void> {
    const isEnding = (): boolean => this.#isEnding;
    while (!(await this.#ending.until(isEnding, killEveryMs))) {
      const victim = this.servers[Math.floor(Math.random() * this.#servers.size)];
      if (victim === undefined) continue;
      print('demo', `kill -9 ${victim.name}`);
      const exited = once(victim.child, 'exit');
      victim.child.kill('SIGKILL');
      await exited;
      await this.#ending.until(isEnding, awayMs);
      print('demo', `starts ${victim.name} again`);
      await this.start(victim.name, victim.address);
    }
  }

  end(): void {
    this.#isEnding = true;
    this.#ending.ring();
  }

  kill(): void {
    for (const child of this.#children) child.kill('SIGKILL');
  }

  /** Checks that each running server has each acknowledged record exactly once. */
  async check(): Promise<void> {
    const wanted = acknowledged(this.#journal);
    const deadline = performance.now() + checkMs;
    for (const { name, url } of this.servers) {
      let found = await keysAt(url);
      while (!wanted.every((key) => found.includes(key)) && performance.now() < deadline) {
        await this.#ending.next(100);
        found = await keysAt(url);
      }
      const missing = wanted.filter((key) => !found.includes(key)).length;
      const doubled = found.length - new Set(found).size;
      print(
        'demo',
        `${name}: ${wanted.length} acknowledged, ${missing} missing, ${doubled} doubled`,
      );
      if (missing + doubled > 0) process.exitCode = 1;
    }
  }

  get #journal(): string {
    return join(this.#home, 'acknowledged');
  }

  #join(): readonly string[] {
    return this.servers.flatMap(({ address }) => ['--join', address]);
  }

  #fork(name: string, args: readonly string[]): ChildProcess {
    // The child gets its own process group, so that Ctrl+C reaches only this process, which then stops the children in
    // order.
    const child = fork(this.#options.program, args, { silent: true, detached: true });
    this.#children.add(child);
    child.once('exit', () => this.#children.delete(child));
    for (const stream of [child.stdout, child.stderr]) {
      if (stream) createInterface(stream).on('line', (line) => print(name, line));
    }
    return child;
  }
}

async function endOf(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  child.kill('SIGTERM');
  await exited;
}

function acknowledged(journal: string): readonly string[] {
  if (!existsSync(journal)) return [];
  const lines = readFileSync(journal, 'utf8').trim().split('\n');
  return lines.map((line) => {
    const { producer, sequence } = parseObject(line) ?? {};
    return `${String(producer)} ${String(sequence)}`;
  });
}

async function keysAt(url: string): Promise<readonly string[]> {
  const response = await fetch(`${url}/records`);
  const records = parseRecords(await response.text());
  return records.map(({ producer, sequence }) => `${producer} ${sequence}`);
}

function print(name: string, text: string): void {
  console.log(`${new Date().toTimeString().slice(0, 8)}  ${name.padEnd(10)}${text}`);
}
