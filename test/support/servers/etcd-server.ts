/** A real etcd with TLS and access control: one member, on free ports of loopback. `TEST_ETCD` names another program. */

import { fileURLToPath } from 'node:url';

import { Agent, fetch } from 'undici';

import { certificates } from '../tls/certificates.ts';
import { Child } from '../processes/child.ts';
import { peerRecords } from '../machine/peer-records.ts';
import { freePort } from '../machine/ports.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import { waitFor } from '../results/wait-for.ts';

const ip = '127.0.0.1';
const tlsFile = (name: string) => fileURLToPath(new URL(`../tls/${name}.pem`, import.meta.url));

/** What `scripts/setup.mjs` found. */
export const etcdPeer = peerRecords.find(({ id }) => id === 'etcd');

/** Who may read and write what is below `folkmoot/`, and nothing else. */
export const etcdLogin = { user: 'registry', password: 'of services' };

interface Answer {
  readonly kvs?: readonly {
    readonly key: string;
    readonly value: string;
    readonly lease?: string;
  }[];
  readonly token?: string;
  readonly alarms?: readonly object[];
}

const root = { name: 'root', password: 'root' };

export class EtcdServer implements AsyncDisposable {
  readonly port: number;
  readonly #peerPort: number;
  readonly #folder: string;
  readonly #agent = new Agent({
    connect: { ca: certificates.ca, ...certificates.client },
    connections: 8,
  });
  #child: Child | undefined;
  #token = '';

  private constructor(port: number, peerPort: number, folder: string) {
    this.port = port;
    this.#peerPort = peerPort;
    this.#folder = folder;
  }

  static async start(): Promise<EtcdServer> {
    const folder = makeFolder();
    const etcd = new EtcdServer(await freePort(ip), await freePort(ip), folder);
    await etcd.start();
    return etcd;
  }

  get child(): Child | undefined {
    return this.#child;
  }

  get dataFolder(): string {
    return this.#folder;
  }

  /** Starts it with nothing in it, unless `keepData`, and resolves when it has its users. `flags` are further flags. */
  async start({ keepData = false, hasUsers = true, flags = {} } = {}): Promise<void> {
    if (!keepData) await removeFolder(this.#folder);
    const client = `https://${ip}:${this.port}`;
    const peer = `http://${ip}:${this.#peerPort}`;
    const child = new Child({
      command: process.env['TEST_ETCD'] ?? etcdPeer?.binary ?? 'etcd',
      args: Object.entries({
        'data-dir': this.#folder,
        'log-level': 'error',
        'bcrypt-cost': '4',
        'heartbeat-interval': '20',
        'election-timeout': '200',
        'listen-client-urls': client,
        'advertise-client-urls': client,
        'listen-peer-urls': peer,
        'initial-advertise-peer-urls': peer,
        'initial-cluster': `default=${peer}`,
        'cert-file': tlsFile('server'),
        'key-file': tlsFile('server-key'),
        ...flags,
      }).map(([name, value]) => `--${name}=${value}`),
    });
    this.#child = child;
    this.#token = '';
    await waitFor(
      async () => {
        if (child.hasEnded) throw new Error(`etcd ended\n${child.text()}`);
        if (keepData) {
          await this.logIn();
          return this.#token !== '';
        }
        return (await this.ask('kv/range', { key: base64('x') })).status === 200;
      },
      { describe: 'etcd has a leader', deadlineMs: 60_000 },
    );
    if (keepData || !hasUsers) return;
    await this.addUsers();
    await this.logIn();
  }

  /** Gets a new token of root. */
  async logIn(): Promise<void> {
    this.#token = '';
    this.#token = (await this.ask('auth/authenticate', root)).json.token ?? '';
  }

  /** Ends the alarm with which a full etcd refuses writes. */
  async disarm(): Promise<void> {
    const { alarms = [] } = (await this.ask('maintenance/alarm', { action: 'GET' })).json;
    for (const alarm of alarms)
      await this.ask('maintenance/alarm', { ...alarm, action: 'DEACTIVATE' });
  }

  /** Ends it at once. */
  async kill(): Promise<void> {
    await this.#child?.kill();
  }

  async ask(method: string, body: object): Promise<{ status: number; json: Answer }> {
    const response = await fetch(`https://${ip}:${this.port}/v3/${method}`, {
      method: 'POST',
      body: JSON.stringify(body),
      headers: this.#token === '' ? {} : { Authorization: this.#token },
      dispatcher: this.#agent,
    });
    return { status: response.status, json: (await response.json()) as Answer };
  }

  /** Keys and values below a prefix. */
  async read(prefix: string): Promise<Record<string, unknown>> {
    const { json } = await this.ask('kv/range', rangeOf(prefix));
    const text = (encoded: string) => Buffer.from(encoded, 'base64').toString();
    return Object.fromEntries(
      (json.kvs ?? []).map((kv) => [text(kv.key), JSON.parse(text(kv.value))]),
    );
  }

  async put(key: string, value: unknown): Promise<void> {
    await this.ask('kv/put', { key: base64(key), value: base64(JSON.stringify(value)) });
  }

  /** Writes many keys, a hundred at a time: etcd takes 128 operations at once. */
  async putAll(pairs: readonly (readonly [key: string, value: unknown])[]): Promise<void> {
    for (let at = 0; at < pairs.length; at += 100) {
      const success = pairs.slice(at, at + 100).map(([key, value]) => ({
        request_put: { key: base64(key), value: base64(JSON.stringify(value)) },
      }));
      await this.ask('kv/txn', { success });
    }
  }

  async delete(key: string): Promise<void> {
    await this.ask('kv/deleterange', { key: base64(key) });
  }

  async deleteAll(prefix: string): Promise<void> {
    await this.ask('kv/deleterange', rangeOf(prefix));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.#agent.destroy();
    await removeFolder(this.#folder);
  }

  async addUsers(): Promise<void> {
    const { user: name, password } = etcdLogin;
    const perm = {
      permType: 'READWRITE',
      key: base64('folkmoot/'),
      range_end: base64('folkmoot0'),
    };
    for (const [method, body] of [
      ['auth/user/add', root],
      ['auth/role/add', { name: 'root' }],
      ['auth/user/grant', { user: 'root', role: 'root' }],
      ['auth/user/add', { name, password }],
      ['auth/role/add', { name: 'services' }],
      ['auth/role/grant', { name: 'services', perm }],
      ['auth/user/grant', { user: name, role: 'services' }],
      ['auth/enable', {}],
    ] as const) {
      const { status, json } = await this.ask(method, body);
      if (status !== 200) throw new Error(`${method}: ${JSON.stringify(json)}`);
    }
  }
}

function rangeOf(prefix: string): object {
  return { key: base64(prefix), range_end: base64(`${prefix}\u{7F}`) };
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
