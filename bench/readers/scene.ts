/** One real process among simulated members. Each member offers one instance of `web`, at a loopback address of its own. */

import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { capabilityKey, capabilityOf } from '../../src/catalogue/capability.ts';
import type { OwnerDelta } from '../../src/model/catalogue-message.ts';
import { codec } from '../../src/wire/codec.ts';
import { encodeServiceRecord } from '../../src/wire/service-record.ts';
import { Child } from '../../test/support/child.ts';
import { recordOf } from '../../test/support/service-record.ts';
import { pause } from '../harness/pause.ts';
import { crowdName, sendOnStream, startCrowd } from '../rpc/crowd.ts';
import type { Crowd } from '../rpc/crowd.ts';
import { threadCpuMs } from '../harness/usage.ts';
import type { Requests } from './subject.ts';

const loader = new URL('../load-typescript.mjs', import.meta.url).href;
const program = fileURLToPath(new URL('subject.ts', import.meta.url));
const epoch = 1_700_000_000_000;
const ownersPerStream = 500;

const servers = {
  http: createHttpServer({ keepAliveTimeout: 120_000 }, (_, response) => response.end()),
  grpc: createHttp2Server((call, response) => {
    call.resume();
    response.setHeader('content-type', 'application/grpc');
    response.addTrailers({ 'grpc-status': 0 });
    response.end(Buffer.alloc(5));
  }),
};

export class Scene implements AsyncDisposable {
  /** What the instances speak on new connections. */
  protocol: keyof typeof servers = 'http';
  addresses = { gossip: '', dns: 0, http: 0 };
  readonly #child = new Child({
    command: process.execPath,
    args: ['--expose-gc', '--import', loader, program],
    ipc: true,
  });
  /** Only a wildcard lets one listener serve thousands of loopback addresses. */
  readonly #listener = createServer({ noDelay: true }, (socket) => {
    if (socket.localAddress?.startsWith('127.')) servers[this.protocol].emit('connection', socket);
    else socket.destroy();
  });
  readonly #versions: number[];
  #crowd: Crowd | undefined;
  #changes = 0;

  constructor(size: number) {
    this.#versions = Array.from({ length: size }, () => 0);
  }

  async start(): Promise<void> {
    const size = this.#versions.length;
    await once(this.#listener.listen({ host: '0.0.0.0', port: 0, backlog: size }), 'listening');
    this.#crowd = await startCrowd(size, { [capabilityKey]: capabilityOf(epoch) });
    this.addresses = await this.ask('addresses');
    await this.#crowd.join(this.addresses.gossip);
    const deltas = this.#versions.map((_, member) => this.#deltaOf(member, 'passing'));
    while (deltas.length > 0) await this.#send(deltas.splice(0, ownersPerStream));
    await this.ask('healthy', size);
  }

  async ask<Name extends keyof Requests>(
    name: Name,
    ...args: Parameters<Requests[Name]>
  ): Promise<Awaited<ReturnType<Requests[Name]>>> {
    const child = this.#child;
    child.process.send([name, ...args]);
    const answer = await Promise.race([once(child.process, 'message'), child.ended]);
    if (answer === undefined) throw new Error(`the process ended\n${child.text()}`);
    return (answer[0] as { readonly value: never }).value;
  }

  /** Lets the check of one instance fail, or pass again. Resolves when the process knows of it. */
  async change(): Promise<void> {
    const size = this.#versions.length;
    const isFailure = this.#changes % 2 === 0;
    const member = (this.#changes++ >> 1) % size;
    await this.#send([this.#deltaOf(member, isFailure ? 'critical' : 'passing')]);
    await this.ask('healthy', isFailure ? size - 1 : size);
  }

  /** The CPU time that the main thread of the process spends during `work`, and until it is idle again. */
  async cpuMsOf(work: () => Promise<unknown>): Promise<number> {
    const before = await this.#idle();
    await work();
    return (await this.#idle()) - before;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.kill();
    await this.#crowd?.[Symbol.asyncDispose]();
    this.#listener.close();
  }

  async #idle(): Promise<number> {
    for (let before = -Infinity; ; await pause(10)) {
      const now = threadCpuMs(this.#child.process.pid ?? 0);
      if (now - before < 0.5) return now;
      before = now;
    }
  }

  #send(deltas: readonly OwnerDelta[]): Promise<void> {
    const payload = codec.encodeSerf({ kind: 'catalogue-deltas', deltas });
    return sendOnStream(this.addresses.gossip, { kind: 'user', payload });
  }

  #deltaOf(member: number, status: 'passing' | 'critical'): OwnerDelta {
    const from = this.#versions[member] ?? 0;
    const version = (this.#versions[member] = from + 1);
    const record = recordOf('web', {
      address: `127.1.${member >> 7}.${1 + (member & 127)}`,
      port: (this.#listener.address() as AddressInfo).port,
      tags: ['v2'],
      meta: new Map([['build', `${version}`]]),
      zone: 'abc'.charAt(member % 3),
      checks: [{ name: 'http', status }],
    });
    const entries = [{ id: 'web', version, time: 1, body: encodeServiceRecord(record) }];
    return { owner: crowdName(member), epoch, from, to: version, entries };
  }
}
