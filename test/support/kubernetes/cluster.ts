/**
 * A Kubernetes cluster for tests. The control plane is real. This class stands in for the scheduler and the kubelets:
 * it gives each pod that the controllers create a new address, and runs it as a process in a network namespace.
 */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Dialler } from '../machine/dialler.ts';
import { createNetwork } from '../machine/namespaces.ts';
import type { NamespaceHost, Network } from '../machine/namespaces.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import { waitFor } from '../results/wait-for.ts';
import { ControlPlane, namespace } from './control-plane.ts';
import { inNamespace, Pod } from './pod.ts';
import type { PodObject } from './pod-object.ts';

export const manifests = fileURLToPath(new URL('../../../packaging/kubernetes', import.meta.url));

export const nodeNames = ['machine-1', 'machine-2'] as const;

export class Cluster implements AsyncDisposable {
  readonly plane: ControlPlane;
  /** Every pod that was ever started. */
  readonly pods: Pod[] = [];
  /** The content of the Secret that the manifests name. */
  readonly secret = {
    'spare-key': randomBytes(32).toString('base64'),
    'gossip-key': randomBytes(32).toString('base64'),
    'http-read-token': randomBytes(32).toString('base64'),
    'http-write-token': randomBytes(32).toString('base64'),
  };
  readonly #network: Network;
  readonly #freeHosts: NamespaceHost[];
  readonly #folder: string;
  readonly #dialler: Dialler;
  readonly #failures: unknown[] = [];
  #isDisposed = false;

  private constructor(network: Network, folder: string) {
    this.#network = network;
    this.#freeHosts = [...network.hosts];
    this.#folder = folder;
    const host = this.takeHost();
    this.#dialler = new Dialler(host);
    this.plane = new ControlPlane(host, this.#dialler, folder);
  }

  /** Starts a cluster with so many addresses for pods, whose namespace demands the "restricted" pod security. */
  static async start(addresses: number): Promise<Cluster> {
    const folder = makeFolder();
    const cluster = new Cluster(await createNetwork(addresses + 1), folder);
    try {
      await cluster.plane.start();
      await cluster.#furnish();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Returns a host whose address nobody has had. */
  takeHost(): NamespaceHost {
    const host = this.#freeHosts.shift();
    if (host === undefined) throw new Error('The cluster has run out of addresses.');
    return host;
  }

  /** Runs the pods from now on. The first `together` wait for each other, and then all start at once. */
  runPods(together: number): void {
    this.#watchPods(together).catch((error: unknown) => this.#failures.push(error));
  }

  /** The pods of this name that are not deleted. */
  podsOf(app: string): readonly Pod[] {
    return this.pods.filter(
      ({ object, isDeleted }) =>
        !isDeleted && object.metadata.labels['app.kubernetes.io/name'] === app,
    );
  }

  /** Waits for a condition, but fails at once when a pod could not be run or has ended by itself. */
  async until(describe: string, check: () => boolean, deadlineMs = 120_000): Promise<void> {
    const crashed = () =>
      this.pods.find(({ container, isDeleted }) => container.child?.hasEnded && !isDeleted);
    await waitFor(() => this.#failures.length > 0 || crashed() !== undefined || check(), {
      describe,
      deadlineMs,
    });
    if (this.#failures.length > 0) throw this.#failures[0];
    const pod = crashed();
    if (pod !== undefined) throw new Error(`${pod.name} has ended:\n${pod.log}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    for (const pod of this.pods) pod.isDeleted = true;
    await Promise.all(this.pods.map(async ({ container }) => container.child?.kill()));
    await this.#dialler[Symbol.asyncDispose]();
    await this.plane[Symbol.asyncDispose]();
    await this.#network[Symbol.asyncDispose]();
    await removeFolder(this.#folder);
  }

  async #furnish(): Promise<void> {
    const labels = {
      'pod-security.kubernetes.io/enforce': 'restricted',
      'pod-security.kubernetes.io/warn': 'restricted',
    };
    await this.plane.ask('POST', '/api/v1/namespaces', { metadata: { name: namespace, labels } });
    const secret = { metadata: { name: 'folkmoot' }, stringData: this.secret };
    await this.plane.ask('POST', `${inNamespace}/secrets`, secret);
    for (const name of nodeNames) {
      await this.plane.ask('POST', '/api/v1/nodes', { metadata: { name } });
    }
  }

  async #watchPods(together: number): Promise<void> {
    const dispatcher = this.#dialler.dispatcher();
    const prepared = new Map<string, Promise<Pod>>();
    const deleted = new Set<string>();
    const startAll = async (pods: readonly Promise<Pod>[]): Promise<void> => {
      const all = await Promise.all(pods);
      if (this.#isDisposed) return;
      this.pods.push(...all);
      await Promise.all(all.map((pod) => pod.start()));
    };
    const inBackground = (work: Promise<void>): void => {
      work.catch((error: unknown) => this.#failures.push(error));
    };
    for await (const object of this.plane.watch<PodObject>(`${inNamespace}/pods`)) {
      const { name, deletionTimestamp } = object.metadata;
      const known = prepared.get(name);
      if (known === undefined) {
        const place = { plane: this.plane, dispatcher, folder: join(this.#folder, name) };
        const pod = Pod.prepare(object, {
          ...place,
          host: this.takeHost(),
          nodeName: nodeOf(object),
        });
        prepared.set(name, pod);
        if (prepared.size === together) inBackground(startAll([...prepared.values()]));
        else if (prepared.size > together) inBackground(startAll([pod]));
      } else if (deletionTimestamp !== undefined && !deleted.has(name)) {
        deleted.add(name);
        inBackground(known.then((pod) => this.#remove(pod)));
      }
    }
  }

  async #remove(pod: Pod): Promise<void> {
    await pod.stop();
    // The address of a pod that is gone is silent: it does not even refuse connections.
    await this.#network.setLinks([pod.host], 'down');
    await this.plane.ask('DELETE', `${inNamespace}/pods/${pod.name}?gracePeriodSeconds=0`);
  }
}

/** The controller of a DaemonSet names the node in the pod's affinity. */
function nodeOf({ spec }: PodObject): string {
  const required = spec.affinity?.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution;
  return required?.nodeSelectorTerms[0].matchFields[0].values[0] ?? nodeNames[0];
}
