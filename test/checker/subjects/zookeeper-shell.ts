/** The few commands of ZooKeeper's shell that an operator needs, without starting Java or using the client under test. */

import { connect } from 'node:net';
import type { Socket } from 'node:net';

import { Frames, JuteReader, JuteWriter } from '../../../src/backends/zookeeper/jute.ts';
import { zooKeeperAccess } from '../../support/servers/server-fixtures.ts';

const operations = {
  create: 1,
  delete: 2,
  setAcl: 7,
  getChildren: 8,
  auth: 100,
  closeSession: -11,
};
const quotas = '/zookeeper/quota';
const noNode = -101;
const anyVersion = -1;
const patienceMs = 20_000;

export const permissions = { read: 1, admin: 16, all: 31 };

/** The registries use these in turn. */
export const passwords = [zooKeeperAccess.password, 'renewed'];

export class ZooKeeperShell implements AsyncDisposable {
  readonly #socket: Socket;
  readonly #frames: AsyncGenerator<Buffer, undefined>;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.#frames = framesOf(socket);
  }

  /** Logs in as the registries' user, to whom all their nodes belong. */
  static async open(port: number): Promise<ZooKeeperShell> {
    const socket = connect({ host: '127.0.0.1', port });
    socket.setTimeout(patienceMs, () => socket.destroy(new Error('ZooKeeper does not answer')));
    const shell = new ZooKeeperShell(socket);
    const session = new JuteWriter().int(0).long(0n).int(patienceMs).long(0n);
    await shell.#exchange(session.bytes(new Uint8Array(16)));
    for (const password of passwords) {
      const login = `${zooKeeperAccess.user}:${password}`;
      await shell.#ask('auth', (request) => request.int(0).text('digest').text(login));
    }
    return shell;
  }

  /** The paths of a node's children; none if there is no such node. */
  async list(path: string): Promise<readonly string[]> {
    const answer = await this.#ask('getChildren', (request) => request.text(path).flag(false));
    return answer?.texts().map((name) => `${path}/${name}`) ?? [];
  }

  /** Gives a top-level path a hard quota of one byte, as `setquota -B 1` does. */
  async setQuota(path: string): Promise<void> {
    await this.#create(quotas + path, '');
    await this.#create(`${quotas}${path}/zookeeper_limits`, 'count=-1,bytes=-1=;byteHardLimit=1');
    await this.#create(`${quotas}${path}/zookeeper_stats`, 'count=0,bytes=0');
  }

  async deleteQuota(path: string): Promise<void> {
    for (const node of [...(await this.list(quotas + path)), quotas + path])
      await this.delete(node);
  }

  async #create(path: string, data: string): Promise<void> {
    await this.#ask('create', (request) =>
      request.text(path).text(data).int(1).int(permissions.all).text('world').text('anyone').int(0),
    );
  }

  async delete(path: string): Promise<void> {
    await this.#ask('delete', (request) => request.text(path).int(anyVersion));
  }

  /** Gives the user these permissions, and lets everybody read. */
  async permit(path: string, own: number): Promise<void> {
    await this.#ask('setAcl', (request) => {
      request.text(path).int(2).int(own).text('auth').text('');
      return request.int(permissions.read).text('world').text('anyone').int(anyVersion);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ask('closeSession', (request) => request).finally(() => this.#socket.destroy());
  }

  /** Resolves to `undefined` if the node is missing. */
  async #ask(
    operation: keyof typeof operations,
    fill: (request: JuteWriter) => JuteWriter,
  ): Promise<JuteReader | undefined> {
    const answer = await this.#exchange(fill(new JuteWriter().int(1).int(operations[operation])));
    answer.int();
    answer.long();
    const code = answer.int();
    if (code === noNode) return undefined;
    if (code !== 0) throw new Error(`ZooKeeper refuses ${operation}: error ${code}`);
    return answer;
  }

  async #exchange(request: JuteWriter): Promise<JuteReader> {
    this.#socket.write(request.toFrame());
    const { value } = await this.#frames.next();
    if (value === undefined) throw new Error('ZooKeeper has closed the connection');
    return new JuteReader(value);
  }
}

async function* framesOf(socket: Socket): AsyncGenerator<Buffer, undefined> {
  const frames = new Frames(2 ** 20);
  for await (const part of socket) yield* frames.add(part as Buffer);
}
