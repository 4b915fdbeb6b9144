/** A real ZooKeeper: one server, on free ports of loopback, for plain connections and for TLS. */

import { createPrivateKey } from 'node:crypto';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';

import { CredentialSource } from '../../../src/backends/settings/credentials.ts';
import { resolveServerOptions } from '../../../src/backends/settings/server-options.ts';
import { ZkClient } from '../../../src/backends/zookeeper/zk-client.ts';
import { certificates } from '../tls/certificates.ts';
import { Child } from '../processes/child.ts';
import { freePort } from '../machine/ports.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import { waitFor } from '../results/wait-for.ts';

const ip = '127.0.0.1';
const java = '/usr/bin/java';
const jar = '/usr/share/java/zookeeper.jar';
/**
 * TLS needs a part of Netty that Debian's jar does not name. The variable selects another release. List its
 * `zookeeper-jute` jar first, or the manifest loads the installed one, and the server drops every connection.
 */
const classPath =
  process.env['TEST_ZOOKEEPER_CLASSPATH'] ?? `${jar}:/usr/share/java/netty-codec.jar`;

/** Whether Debian's packages of ZooKeeper and Java are installed. */
export const hasZooKeeper = existsSync(java) && existsSync(jar);

export class ZooKeeperServer implements AsyncDisposable {
  readonly port: number;
  readonly tlsPort: number;
  readonly folder: string;
  readonly #isLarge: boolean;
  #child: Child | undefined;

  private constructor(port: number, tlsPort: number, folder: string, isLarge: boolean) {
    this.#isLarge = isLarge;
    this.port = port;
    this.tlsPort = tlsPort;
    this.folder = folder;
  }

  /** `isLarge` gives it the tick and the heap of ZooKeeper's own distribution, in place of those for a quick test. */
  static async start({ isLarge = false } = {}): Promise<ZooKeeperServer> {
    const folder = makeFolder();
    const zooKeeper = new ZooKeeperServer(await freePort(ip), await freePort(ip), folder, isLarge);
    await zooKeeper.start();
    return zooKeeper;
  }

  get child(): Child | undefined {
    return this.#child;
  }

  get dataFolder(): string {
    return join(this.folder, 'data');
  }

  /** Starts the server, empty unless `keepData` is set, and resolves when it answers on both ports. */
  async start({ keepData = false } = {}): Promise<void> {
    const data = this.dataFolder;
    if (!keepData) await removeFolder(data);
    const pem = join(this.folder, 'server.pem');
    // ZooKeeper reads keys in PKCS #8 only.
    const key = createPrivateKey(certificates.server.key).export({ type: 'pkcs8', format: 'pem' });
    await writeFile(pem, key + certificates.server.cert);
    const config = join(this.folder, 'zoo.cfg');
    const settings = {
      dataDir: data,
      // The shortest session is two ticks, the longest twenty.
      tickTime: this.#isLarge ? 2_000 : 500,
      clientPortAddress: ip,
      clientPort: this.port,
      secureClientPortAddress: ip,
      secureClientPort: this.tlsPort,
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      'ssl.keyStore.location': pem,
      'ssl.clientAuth': 'none',
      'admin.enableServer': false,
      enforceQuota: true,
      forceSync: this.#isLarge ? 'yes' : 'no',
    };
    const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
    await writeFile(config, lines.join(''));
    const quick = ['-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
    const flags = this.#isLarge ? ['-Xmx1000m'] : quick;
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
    const child = new Child({ command: java, args: [...flags, '-cp', classPath, main, config] });
    this.#child = child;
    await waitFor(
      async () => {
        if (child.hasEnded) throw new Error(`ZooKeeper ended\n${child.text()}`);
        return (
          (await isServing(connect(this.port, ip))) &&
          (await isServing(connectTls(this.tlsPort, ip, { ca: certificates.ca })))
        );
      },
      { describe: 'ZooKeeper serves', deadlineMs: 60_000 },
    );
  }

  /** Opens a connection for what other software does. */
  async connect(login = {}) {
    const servers = [{ host: ip, port: this.port }];
    const credentials = await CredentialSource.open(login, resolveServerOptions({ logger: false }));
    const client = new ZkClient({ servers, credentials, timeoutMs: 10_000 });
    const connection = await client.connect(new AbortController().signal);
    return { client, connection, [Symbol.asyncDispose]: () => client.close() };
  }

  /** Ends it at once. */
  async kill(): Promise<void> {
    await this.#child?.kill();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await removeFolder(this.folder);
  }
}

/**
 * An open port is not enough. On a busy machine, the first TLS handshake of a new JVM can take longer than a registry
 * waits for its first connection.
 */
async function isServing(socket: Socket): Promise<boolean> {
  socket.setTimeout(20_000, () => socket.destroy(new Error('no answer'))).write('srvr');
  return (await text(socket)).includes('Mode: ');
}
