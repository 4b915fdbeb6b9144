/**
 * Kubernetes's real control plane on one host of a network of namespaces: etcd, the API server with RBAC, the
 * controllers of Deployments, DaemonSets and endpoints, and CoreDNS. Nothing in it has a route to anywhere else.
 */

import { execFile } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

import type { Dispatcher } from 'undici';

import { Child } from '../processes/child.ts';
import type { Dialler } from '../machine/dialler.ts';
import type { NamespaceHost } from '../machine/namespaces.ts';
import { peerRecords } from '../machine/peer-records.ts';
import type { PeerRecord } from '../machine/peer-records.ts';
import { waitFor } from '../results/wait-for.ts';

const needed = [
  'namespaces',
  'etcd',
  'kube-apiserver',
  'kube-controller-manager',
  'kubectl',
  'coredns',
] as const;

const recordOf = (id: PeerRecord['id']) => peerRecords.find((record) => record.id === id);

/** What is needed and could not be had. */
export const missingForKubernetes = needed.filter((id) => recordOf(id)?.status !== 'ready');

export const apiPort = 6_443;

/** The namespace that kubectl works in. It is not `default`, which a program might only guess. */
export const namespace = 'shop';

const flags = (values: Readonly<Record<string, string | number | boolean>>) =>
  Object.entries(values).map(([name, value]) => `--${name}=${value}`);

export class ControlPlane implements AsyncDisposable {
  readonly host: NamespaceHost;
  /** The certificates by which the API server is known. */
  ca = '';
  readonly #folder: string;
  readonly #dialler: Dialler;
  readonly #token = randomUUID();
  readonly #children: Child[] = [];
  #dispatcher: Dispatcher | undefined;

  constructor(host: NamespaceHost, dialler: Dialler, folder: string) {
    this.host = host;
    this.#dialler = dialler;
    this.#folder = folder;
  }

  async start(): Promise<void> {
    this.#run('etcd', flags({ 'data-dir': join(this.#folder, 'etcd'), 'election-timeout': 500 }));
    const server = this.#startApiServer();
    await waitFor(
      async () => {
        if (server.hasEnded) throw new Error(server.text());
        this.ca ||= readFileSync(join(this.#folder, 'apiserver.crt'), 'utf8');
        this.#dispatcher ??= this.#dialler.dispatcher(this.ca);
        await (await this.#send('GET', '/readyz')).dump();
        return true;
      },
      { describe: 'the API server is ready', deadlineMs: 90_000 },
    );
    const kubeconfig = this.#writeKubeconfig();
    const controllers = 'deployment,replicaset,daemonset,endpoint,endpointslice,serviceaccount';
    this.#run(
      'kube-controller-manager',
      flags({ kubeconfig, controllers, 'leader-elect': false, 'secure-port': 0 }),
    );
    const zone = `cluster.local {\n kubernetes {\n kubeconfig ${kubeconfig} test\n }\n}\n`;
    this.#run('coredns', ['-conf', this.#write('Corefile', zone)]);
  }

  /** Sends a request as the administrator. A `PATCH` is a merge patch. */
  async ask<T = unknown>(method: string, path: string, body?: object): Promise<T> {
    return (await (await this.#send(method, path, body)).json()) as T;
  }

  /** Yields the objects of a list, and then each again when it changes. */
  async *watch<T>(path: string): AsyncGenerator<T> {
    // Without a version, the server would wait for a sign of progress that Debian's etcd is too old to give.
    const input = await this.#send('GET', `${path}?watch=true&resourceVersion=0`);
    for await (const line of createInterface({ input })) {
      const { type, object } = JSON.parse(line) as { type: string; object: T };
      if (type === 'ERROR') throw new Error(`The watch of ${path} failed: ${line}`);
      yield object;
    }
  }

  async kubectl(...args: readonly string[]): Promise<{ stdout: string; stderr: string }> {
    const own = flags({
      kubeconfig: join(this.#folder, 'kubeconfig'),
      'cache-dir': join(this.#folder, 'kubectl'),
    });
    const [command, ...rest] = [...this.host.prefix, recordOf('kubectl')?.binary ?? ''];
    return promisify(execFile)(command, [...rest, ...own, ...args]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child.kill()));
  }

  async #send(method: string, path: string, body?: object) {
    const response = await this.#dispatcher?.request({
      origin: `https://${this.host.ip}:${apiPort}`,
      method,
      path,
      headers: {
        authorization: `Bearer ${this.#token}`,
        'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      },
      body: body === undefined ? null : JSON.stringify(body),
    });
    if (response !== undefined && response.statusCode < 300) return response.body;
    throw new Error(`${method} ${path}: ${await response?.body.text()}`);
  }

  #startApiServer(): Child {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = this.#write('key', privateKey.export({ type: 'sec1', format: 'pem' }));
    return this.#run(
      'kube-apiserver',
      flags({
        'etcd-servers': 'http://127.0.0.1:2379',
        'bind-address': this.host.ip,
        'advertise-address': this.host.ip,
        'secure-port': apiPort,
        'cert-dir': this.#folder,
        'endpoint-reconciler-type': 'none',
        'service-cluster-ip-range': '198.18.8.0/24',
        'authorization-mode': 'RBAC',
        'token-auth-file': this.#write('tokens', `${this.#token},admin,admin,system:masters\n`),
        'service-account-issuer': 'folkmoot-tests',
        'service-account-key-file': key,
        'service-account-signing-key-file': key,
        // No controller would take the taint "not ready" off a new node.
        'disable-admission-plugins': 'TaintNodesByCondition',
      }),
    );
  }

  #writeKubeconfig(): string {
    const cluster = {
      server: `https://${this.host.ip}:${apiPort}`,
      'certificate-authority': join(this.#folder, 'apiserver.crt'),
    };
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token: this.#token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace } }],
      'current-context': 'test',
    };
    return this.#write('kubeconfig', JSON.stringify(config));
  }

  #write(name: string, text: string): string {
    writeFileSync(join(this.#folder, name), text);
    return join(this.#folder, name);
  }

  #run(id: PeerRecord['id'], args: readonly string[]): Child {
    const child = new Child({
      command: recordOf(id)?.binary ?? id,
      args,
      prefix: this.host.prefix,
      // Go's garbage collector would take a third of the processor time of a start.
      env: { GOGC: '400' },
    });
    this.#children.push(child);
    return child;
  }
}
