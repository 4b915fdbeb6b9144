/** The servers and the producer of examples/distributed-log as processes, as its reader would start them. */

import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { parseRecords } from '../../../examples/distributed-log/record.ts';
import type { LogRecord } from '../../../examples/distributed-log/record.ts';
import { Child } from '../processes/child.ts';
import { freePort } from '../machine/ports.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import { waitFor } from '../results/wait-for.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const main = join(root, 'examples', 'distributed-log', 'main.ts');
const ip = '127.0.0.1';

/** A line of the producer's journal. */
export interface Acknowledged {
  readonly producer: string;
  readonly sequence: number;
  readonly origin: string;
  readonly offset: number;
  readonly server: string;
  readonly attempts: number;
}

/** Makes a copy of the example in which one line is changed, to open another registry. Returns its program. */
export function moveLogExample(to: {
  readonly module: string;
  readonly open: string;
  readonly options: object;
}): string {
  // Only inside the repository does the copy find the package by its name.
  const folder = join(root, '.cache', 'examples', `distributed-log-${to.open}`);
  cpSync(dirname(main), folder, { recursive: true });
  const file = join(folder, 'registry.ts');
  const line = `return (await import('${to.module}')).${to.open}({ ...${JSON.stringify(to.options)}, name: node.name });`;
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replace('return createRegistry(node);', () => line),
  );
  return join(folder, 'main.ts');
}

/** Runs the example with any arguments. */
export function runExample(...args: readonly string[]): Child {
  return new Child({ command: process.execPath, args: [main, ...args] });
}

/** A place for servers on this machine: their files, and who is there to be joined. */
export class LogCluster implements AsyncDisposable {
  readonly home: string = makeFolder();
  readonly #acks: number;
  readonly #moved: string | undefined;
  readonly #servers = new Map<string, LogServer>();
  readonly #children: Child[] = [];

  /** `moved`: what {@link moveLogExample} returned. Its servers join nobody, so gossip cannot help them. */
  constructor(acks: number, moved?: string) {
    this.#moved = moved;
    this.#acks = acks;
  }

  /** Those that were started and not ended. */
  get servers(): readonly LogServer[] {
    return [...this.#servers.values()].filter(({ child }) => !child.hasEnded);
  }

  /** Starts a server, with the files that one of this name left. Resolves when it serves. */
  async start(name: string): Promise<LogServer> {
    const httpPort = await freePort(ip);
    // At another address its name would be taken until the others know that it was killed.
    const address = this.#servers.get(name)?.address ?? `${ip}:${await freePort(ip)}`;
    const http = ['--http', String(httpPort), '--acks', String(this.#acks)];
    const args = ['--name', name, '--bind', address, '--data', this.folderOf(name), ...http];
    const child = this.#run('server', ...args, ...this.#join());
    const server = new LogServer(name, child, address, `http://${ip}:${httpPort}`);
    this.#servers.set(name, server);
    await server.says(`${name} serves at`);
    return server;
  }

  /** Starts a process in which several write at once, each one record after the other, with a pause of `everyMs`. */
  startProducer(name: string, everyMs = 20): LogProducer {
    const journal = join(this.home, `${name}.journal`);
    const writes = ['--journal', journal, '--every', `${everyMs}`, '--writers', '4'];
    const args = ['--name', name, ...writes, ...this.#join()];
    return new LogProducer(this.#run('producer', ...args), journal);
  }

  folderOf(name: string): string {
    return join(this.home, name);
  }

  /** What everybody wrote, for a message that explains. */
  get output(): string {
    return this.#children.map((child) => child.text()).join('\n--\n');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child.kill()));
    await removeFolder(this.home);
  }

  #join(): readonly string[] {
    if (this.#moved !== undefined) return [];
    return this.servers.flatMap(({ address }) => ['--join', address]);
  }

  #run(...args: readonly string[]): Child {
    const child = new Child({ command: process.execPath, args: [this.#moved ?? main, ...args] });
    this.#children.push(child);
    return child;
  }
}

export class LogServer {
  readonly name: string;
  readonly child: Child;
  readonly address: string;
  readonly url: string;

  constructor(name: string, child: Child, address: string, url: string) {
    this.name = name;
    this.child = child;
    this.address = address;
    this.url = url;
  }

  /** Every record once, as a reader gets them. */
  async records(): Promise<readonly LogRecord[]> {
    return parseRecords(await this.#get('/records'));
  }

  async offsets(): Promise<Readonly<Record<string, number>>> {
    const { offsets } = JSON.parse(await this.#get('/offsets')) as {
      offsets: Record<string, number>;
    };
    return offsets;
  }

  async origin(): Promise<string> {
    return (JSON.parse(await this.#get('/offsets')) as { origin: string }).origin;
  }

  /** The log of one origin, from the first offset on. */
  async log(origin: string): Promise<readonly LogRecord[]> {
    const log: LogRecord[] = [];
    for (;;) {
      const page = parseRecords(await this.#get(`/records?origin=${origin}&from=${log.length}`));
      if (page.length === 0) return log;
      log.push(...page);
    }
  }

  async says(text: string): Promise<void> {
    const isSaid = (): boolean => {
      if (this.child.hasEnded) throw new Error(`${this.name} ended\n${this.child.text()}`);
      return this.child.lines.some((line) => line.includes(text));
    };
    // A process on a busy machine takes its time to begin.
    await waitFor(isSaid, { describe: `${this.name} says "${text}"`, deadlineMs: 120_000 });
  }

  async #get(path: string): Promise<string> {
    const response = await fetch(`${this.url}${path}`);
    if (!response.ok) throw new Error(`${this.name} answers ${response.status} to ${path}`);
    return response.text();
  }
}

export class LogProducer {
  readonly child: Child;
  readonly #journal: string;

  constructor(child: Child, journal: string) {
    this.child = child;
    this.#journal = journal;
  }

  /** What was acknowledged so far. */
  get acknowledged(): readonly Acknowledged[] {
    if (!existsSync(this.#journal)) return [];
    const lines = readFileSync(this.#journal, 'utf8').split('\n');
    // The last one is empty, or not yet whole.
    return lines.slice(0, -1).map((line) => JSON.parse(line) as Acknowledged);
  }

  /** Waits until so many more records are acknowledged, as long as there is one after the other. */
  async writes(more: number): Promise<void> {
    const wanted = this.acknowledged.length + more;
    for (let count = wanted - more; count < wanted; count = this.acknowledged.length) {
      const isMore = (): boolean => {
        if (this.child.hasEnded) throw new Error(`the producer ended\n${this.child.text()}`);
        return this.acknowledged.length > count;
      };
      // How many a second depends on the machine.
      const describe = `a record is acknowledged after ${count} of ${wanted}`;
      await waitFor(isMore, { describe, deadlineMs: 60_000 });
    }
  }

  /** Ends it in good order. */
  async stop(): Promise<void> {
    this.child.signal('SIGTERM');
    await this.child.ended;
  }
}
