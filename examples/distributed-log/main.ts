/** The command line of the example. It runs a server, a producer, or a demo with a whole cluster. */

import { appendFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';

import { createNode, stopOnSignals } from 'folkmoot';

import { demo } from './demo.ts';
import { Producer } from './producer.ts';
import { openRegistry } from './registry.ts';
import { startServer } from './server.ts';

const help = `A distributed log without a coordinator: its servers find each other by Folkmoot.

npm run example:log                           three servers and a producer in this terminal
npm run example:log -- --chaos                … and every few seconds one is killed and started again
npm run example:log -- server --name log-4 --join 127.0.0.1:7101 --data /tmp/log-4
npm run example:log -- producer --join 127.0.0.1:7101

  --servers <n>      demo: how many servers                       default 3
  --chaos            demo: kill -9 a server every few seconds
  --seconds <n>      demo, producer: end by itself                default: at an interrupt
  --name <name>      server, producer: unique in the cluster      default log-<pid>, producer-<pid>
  --bind <ip:port>   server, producer: where to gossip            default 127.0.0.1:0, a free port
                     beyond loopback, set FOLKMOOT_ENCRYPT_KEY
  --join <ip:port>   server, producer: who is there; repeatable   default: begin a cluster
  --http <port>      server: where to serve                       default 0, a free port
  --data <folder>    server: where its files are                  default .cache/log/<name>
  --acks <n>         server, demo: servers that must have a record
                     before it is acknowledged                    default 2
  --every <ms>       producer, demo: pause between records        default 20
  --writers <n>      producer: how many write at once             default 1
  --journal <file>   producer: a line for each acknowledged record
  --help

An interrupt (Ctrl-C) ends it in good order.`;

process.once('uncaughtException', (error) => {
  // An unknown flag is a usage error, so print no stack trace.
  console.error(error.message);
  process.exit(1);
});

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    servers: { type: 'string', default: '3' },
    chaos: { type: 'boolean', default: false },
    seconds: { type: 'string', default: 'Infinity' },
    name: { type: 'string' },
    bind: { type: 'string', default: '127.0.0.1:0' },
    join: { type: 'string', multiple: true, default: [] },
    http: { type: 'string', default: '0' },
    data: { type: 'string' },
    acks: { type: 'string', default: '2' },
    every: { type: 'string', default: '20' },
    writers: { type: 'string', default: '1' },
    journal: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});

const [role = 'demo'] = positionals;
const roles: ReadonlyMap<string, () => Promise<void>> = new Map([
  ['server', runServer],
  ['producer', runProducer],
  ['demo', runDemo],
]);
const run = roles.get(role);

if (values.help || run === undefined) {
  console.log(help);
  process.exitCode = values.help ? 0 : 1;
} else {
  await run();
}

/** Parses the value of a numeric flag. */
function numberOf(flag: 'servers' | 'seconds' | 'http' | 'acks' | 'every' | 'writers'): number {
  const value = Number(values[flag]);
  if (value >= 0) return value;
  throw new Error(`--${flag} is a number, not ${values[flag]}`);
}

async function runServer(): Promise<void> {
  const { name = `log-${process.pid}`, bind, join, data = `.cache/log/${name}` } = values;
  const server = await startServer({
    name,
    bind,
    seeds: join,
    directory: data,
    httpPort: numberOf('http'),
    acks: numberOf('acks'),
  });
  stopOnSignals(server);
  console.log(`${name} serves at ${server.url}; join it by --join ${server.address}`);
  // If this is a child process, tell the parent the server's addresses.
  process.send?.({ url: server.url, address: server.address });
  process.once('disconnect', () => void server.stop());
}

async function runProducer(): Promise<void> {
  const { name = `producer-${process.pid}`, bind, join } = values;
  const encryptKey = process.env['FOLKMOOT_ENCRYPT_KEY'];
  await using node = await createNode({ name, bind, seeds: join, encryptKey, profile: 'local' });
  await using registry = await openRegistry(node);
  const stop = new AbortController();
  void ended(numberOf('seconds') * 1_000).then(() => stop.abort());
  const counts = new Map<string, number>();
  const report = setInterval(() => console.log(summary(counts)), 1_000);
  // Each writer is a separate producer, with its own sequence numbers.
  const producers = Array.from({ length: numberOf('writers') }, () => new Producer(registry, name));
  await Promise.all(producers.map((producer) => writeOn(producer, counts, stop.signal)));
  clearInterval(report);
  console.log(summary(counts));
  process.disconnect?.();
}

/**
 * Writes records one at a time until `signal` aborts. `counts` holds the number of acknowledgements from each server.
 */
async function writeOn(
  producer: Producer,
  counts: Map<string, number>,
  signal: AbortSignal,
): Promise<void> {
  const { journal } = values;
  for (let written = 0; !signal.aborted; written += 1) {
    try {
      const record = await producer.write(`record ${written}`, signal);
      counts.set(record.server, (counts.get(record.server) ?? 0) + 1);
      if (journal !== undefined) {
        appendFileSync(journal, `${JSON.stringify({ producer: producer.id, ...record })}\n`);
      }
      await pause(numberOf('every'), undefined, { signal });
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}

async function runDemo(): Promise<void> {
  const { chaos, acks, every } = values;
  await demo({
    program: process.argv[1] ?? '',
    servers: numberOf('servers'),
    isChaotic: chaos,
    acks,
    every,
    seconds: numberOf('seconds'),
    ended,
  });
}

function summary(counts: ReadonlyMap<string, number>): string {
  const total = [...counts.values()].reduce((sum, count) => sum + count, 0);
  const parts = [...counts].sort(([a], [b]) => a.localeCompare(b));
  return `${total} records acknowledged: ${parts.map(([name, count]) => `${name} ${count}`).join(', ')}`;
}

/** Resolves on a stop signal, when the parent process exits, or after `ms`. */
function ended(ms = Infinity): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => resolve());
    process.once('disconnect', () => resolve());
    if (Number.isFinite(ms)) setTimeout(resolve, ms);
  });
}
