/** A socket by name emits the same events in the same order, and carries the same bytes, as a socket by address. */
// @module-tag io

import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { createServer, Socket } from 'node:net';
import type { AddressInfo } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as tls from 'node:tls';

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { createSocket } from '../../../src/clients/net/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { FakeRegistry, instanceAt } from '../../support/fakes/fake-registry.ts';
import { freePort } from '../../support/machine/ports.ts';
import { slowAcceptor } from '../../support/network/slow-acceptor.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const ip = '127.0.0.1';
const context = new AsyncLocalStorage<string>();
const refusingPort = await freePort(ip);
/** More than the kernel buffers. */
const huge = Buffer.alloc(16e6);

type Done = (error?: Error | null) => void;

const calls = {
  write: (socket, done) => socket.write('wörd ', done),
  writeMore: (socket, done) => socket.write(Buffer.alloc(20_000, 'abc'), done),
  cork: (socket) => socket.cork(),
  uncork: (socket) => socket.uncork(),
  end: (socket, done) => socket.end(done),
  endWithData: (socket, done) => socket.end('last', done),
  destroy: (socket) => socket.destroy(),
  destroyWithError: (socket) => socket.destroy(new Error('given up')),
  destroySoon: (socket) => socket.destroySoon(),
  pause: (socket) => socket.pause(),
  resume: (socket) => socket.resume(),
  setTimeout: (socket) => socket.setTimeout(60_000),
  setKeepAlive: (socket) => socket.setKeepAlive(true, 30_000),
  allowHalfOpen: (socket) => (socket.allowHalfOpen = true),
  ref: (socket) => socket.ref(),
  unref: (socket) => socket.unref(),
} satisfies Record<string, (socket: Socket, done: Done) => unknown>;

type Call = keyof typeof calls;
const names = Object.keys(calls) as Call[];
const mild = names.filter((name) => !/^(?:end|destroy)/.test(name));
const batches = fc.array(fc.constantFrom(...names, ...mild, 'write', 'write'), { maxLength: 4 });

const openings = {
  /** Whether the socket by name first tries an instance that refuses. */
  failsOver: fc.boolean(),
  layer: fc.constantFrom('none', 'none', 'TLS at once', 'TLS after connect', 'untrusted TLS'),
  early: batches,
};

const scenarios = fc.record({
  ...openings,
  server: fc.constantFrom('reads', 'reads', 'reads', 'stalls', 'refuses'),
  atConnect: batches,
  steps: fc.array(
    fc.oneof(batches, fc.constantFrom('sends', 'half-closes', 'resets', 'times out', 'floods')),
    { maxLength: 6 },
  ),
});

type Scenario = typeof scenarios extends fc.Arbitrary<infer Value> ? Value : never;
type Opening = Pick<Scenario, keyof typeof openings | 'atConnect'>;

function open({ failsOver }: Opening, port: number, isByName: boolean): Socket {
  if (!isByName) return new Socket().connect(port, ip);
  const fake = new FakeRegistry();
  fake.set([...(failsOver ? [refusingPort] : []), port].map((one) => instanceAt({ port: one })));
  return createSocket(fake.asRegistry(), 'log').connect(5432, 'ignored');
}

/** A program that uses a socket, and notes all that it sees. */
class Client {
  readonly log: unknown[] = [];
  readonly raw: Socket;
  top: Socket;
  received = '';

  constructor(opening: Opening, port: number, isByName: boolean) {
    const { layer, early, atConnect } = opening;
    this.raw = this.top = open(opening, port, isByName);
    this.#follow(this.raw, 'tcp');
    this.raw.setNoDelay();
    const secure = (): void => {
      const ca = layer === 'untrusted TLS' ? [] : certificates.ca;
      this.top = tls.connect({ socket: this.raw, ca });
      this.#follow(this.top, 'tls');
      this.#read();
    };
    if (layer === 'TLS after connect') this.raw.once('connect', secure);
    else if (layer === 'none') this.#read();
    else secure();
    this.raw.once('connect', () => this.call(atConnect));
    // Nobody may write clear text before the handshake.
    if (layer !== 'TLS after connect') this.call(early);
  }

  call(batch: readonly Call[]): void {
    for (const name of batch) {
      const result = calls[name](this.top, (error) => this.#note(`${name} is done`, error));
      this.#note(name, result === this.top || result);
    }
  }

  #read(): void {
    this.top.on('data', (chunk: Buffer) => (this.received += chunk.toString('latin1')));
  }

  #follow(socket: Socket, name: string): void {
    const events = 'connect ready secureConnect drain finish end timeout error close'.split(' ');
    for (const event of events) socket.on(event, (value) => this.#note(`${name} ${event}`, value));
  }

  #note(what: string, value: unknown): void {
    const { top, raw } = this;
    const error = value as NodeJS.ErrnoException;
    const state = [top.readyState, top.pending, top.writableLength, top.writableEnded, top.timeout];
    const { _handle: handle } = raw as { _handle?: { hasRef(): boolean } };
    this.log.push([
      what,
      value instanceof Error ? (error.code ?? error.message) : value,
      [...state, top.remoteAddress, handle?.hasRef(), context.getStore()].join(),
    ]);
  }
}

async function observe(scenario: Scenario, isByName: boolean) {
  const accepted: { raw: Socket; top: Socket; received: string }[] = [];
  const options = { allowHalfOpen: true, noDelay: true, pauseOnConnect: true };
  await using server = createServer(options, (raw) => {
    const isTls = scenario.layer !== 'none' && scenario.server === 'reads';
    const top = isTls ? new tls.TLSSocket(raw, { isServer: true, ...certificates.server }) : raw;
    const peer = { raw, top, received: '' };
    accepted.push(peer);
    for (const socket of [raw, top]) socket.on('error', () => undefined);
    if (scenario.server === 'stalls') return;
    top.on('data', (chunk: Buffer) => (peer.received += chunk.toString('latin1'))).resume();
  });
  await once(server.listen(0, ip), 'listening');
  const port =
    scenario.server === 'refuses' ? refusingPort : (server.address() as AddressInfo).port;
  const client = new Client(scenario, port, isByName);
  // On loopback, what is sent in one turn of the event loop can be read in the next.
  const settle = async (): Promise<void> => {
    for (let quiet = 0, before = 0; quiet < 10; quiet += 1) {
      await nextTurn();
      const now = client.log.length + client.raw.bytesRead + (accepted.at(-1)?.raw.bytesRead ?? 0);
      if (now !== before || client.raw.connecting) [quiet, before] = [0, now];
    }
  };
  try {
    await settle();
    for (const step of scenario.steps) {
      const peer = accepted.at(-1);
      client.log.push(step);
      if (typeof step !== 'string') client.call(step);
      else if (step === 'sends') peer?.top.write('answer ');
      else if (step === 'half-closes') peer?.top.end();
      else if (step === 'resets') peer?.raw.resetAndDestroy();
      else if (step === 'floods' && scenario.server === 'stalls') client.top.write(huge);
      else if (step === 'times out' && !client.top.destroyed) await timeOut(client.top);
      await settle();
    }
    const { log, received, top } = client;
    const sent = accepted.at(-1)?.received;
    return { log: [...log], received, sent, bytesRead: top.bytesRead };
  } finally {
    for (const { top, raw } of [client, ...accepted]) [top, raw].forEach((one) => one.destroy());
  }
}

function timeOut(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    socket.setTimeout(1, () => resolve(void socket.setTimeout(0)));
  });
}

it('a socket behaves the same by name as by address when the server reads, stalls, refuses, resets or half-closes', async () => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(scenarios, async (scenario) => {
      const plain = await context.run('caller', observe, scenario, false);
      expect(await context.run('caller', observe, scenario, true)).toEqual(plain);
      for (const entry of plain.log as string[][]) seen.add(`${entry[0]}`).add(`${entry[1]}`);
    }),
    { numRuns: cases(300) },
  );
  const wanted = ['ECONNREFUSED', 'ECONNRESET', 'tls secureConnect', 'tcp end', 'tls timeout'];
  expectOverall(() => expect([...seen]).toEqual(expect.arrayContaining(wanted)));
});

async function observeSlowly(opening: Opening, isByName: boolean) {
  await using server = await slowAcceptor(opening.layer !== 'none');
  const client = new Client(opening, server.port, isByName);
  if (!client.top.destroyed) await timeOut(client.top);
  server.release();
  await waitFor(() => !client.raw.connecting);
  if (client.top instanceof tls.TLSSocket) {
    const { top } = client;
    await waitFor(() => top.authorized || top.destroyed);
  }
  client.call(['resume', 'end']);
  await waitFor(() => client.log.some((entry) => (entry as string[])[0] === 'tcp close'));
  return { log: client.log, received: client.received };
}

it(
  'a socket behaves the same by name as by address when the server is slow to accept',
  { tags: 'long' },
  async ({ skip }) => {
    skip(process.platform !== 'linux', 'it needs Linux');
    const slowScenarios = fc.record({
      ...openings,
      early: fc.array(fc.constantFrom<Call>(...mild, 'write', 'destroy'), { maxLength: 4 }),
      atConnect: fc.constant<Call[]>([]),
    });
    await fc.assert(
      fc.property(slowScenarios, async (opening) => {
        const both = [observeSlowly(opening, false), observeSlowly(opening, true)];
        const [plain, named] = await Promise.all(both);
        expect(named).toEqual(plain);
      }),
      { numRuns: cases(15) },
    );
  },
);
