/** One pod's life as a kubelet leads it: prepared from its spec, started, probed, and stopped when it is deleted. */

import { setTimeout as pause } from 'node:timers/promises';

import { request } from 'undici';
import type { Dispatcher } from 'undici';

import type { NamespaceHost } from '../machine/namespaces.ts';
import { waitFor } from '../results/wait-for.ts';
import { Container, entryPointOf } from './container.ts';
import { apiPort, namespace } from './control-plane.ts';
import type { ControlPlane } from './control-plane.ts';
import type { PodObject, Variable } from './pod-object.ts';

export const inNamespace = `/api/v1/namespaces/${namespace}`;

export interface Placement {
  readonly plane: ControlPlane;
  readonly dispatcher: Dispatcher;
  readonly host: NamespaceHost;
  readonly nodeName: string;
  readonly folder: string;
}

export class Pod {
  readonly object: PodObject;
  readonly container: Container;
  isReady = false;
  isDeleted = false;
  readonly #place: Placement;

  private constructor(object: PodObject, place: Placement, container: Container) {
    this.object = object;
    this.container = container;
    this.#place = place;
  }

  static async prepare(object: PodObject, place: Placement): Promise<Pod> {
    const { plane, host, nodeName, folder } = place;
    const { metadata, spec } = object;
    await plane.ask('POST', `${inNamespace}/pods/${metadata.name}/binding`, {
      metadata: { name: metadata.name },
      target: { name: nodeName },
    });
    const [{ image, args = [], env: variables, volumeMounts = [] }] = spec.containers;
    const env: Record<string, string> = {
      KUBERNETES_SERVICE_HOST: plane.host.ip,
      KUBERNETES_SERVICE_PORT: String(apiPort),
    };
    for (const variable of variables) env[variable.name] = await valueOf(variable, place);
    // The API server adds the projected volume to pods that are to have a token.
    const account = spec.volumes?.find(({ projected }) => projected !== undefined)?.name;
    const accountPath = volumeMounts.find(({ name }) => name === account)?.mountPath;
    const search = `${namespace}.svc.cluster.local svc.cluster.local cluster.local`;
    const container = new Container({
      folder,
      host,
      hostName: metadata.name,
      userId: spec.securityContext.runAsUser,
      command: [...entryPointOf(image), ...args],
      env,
      files: {
        '/etc/resolv.conf': `nameserver ${plane.host.ip}\nsearch ${search}\noptions ndots:5\n`,
        ...(accountPath !== undefined && {
          [`${accountPath}/token`]: await tokenOf(object, plane),
          [`${accountPath}/ca.crt`]: plane.ca,
          [`${accountPath}/namespace`]: namespace,
        }),
      },
      volumes: volumeMounts.filter(({ name }) => name !== account).map((m) => m.mountPath),
    });
    return new Pod(object, place, container);
  }

  get name(): string {
    return this.object.metadata.name;
  }

  get host(): NamespaceHost {
    return this.#place.host;
  }

  /** What its container has written since its latest start. */
  get log(): string {
    return this.container.child?.text() ?? '';
  }

  /** Starts the container, and resolves when its probe has passed. As in a real cluster, its address is published late. */
  async start(): Promise<void> {
    this.container.start();
    await this.#report(false);
    const { httpGet, periodSeconds } = this.object.spec.containers[0].readinessProbe;
    try {
      await waitFor(
        async () => this.isDeleted || (await this.ask(httpGet.port, httpGet.path)).status === 200,
        { describe: `${this.name} is ready`, everyMs: periodSeconds * 1_000, deadlineMs: 90_000 },
      );
    } catch (cause) {
      throw new Error(`${this.name} did not become ready:\n${this.log}`, { cause });
    }
    if (!this.isDeleted) await this.#report(true);
  }

  /** Sends an HTTP request to the port of this name. */
  async ask(
    portName: string,
    path: string,
    options: { method?: string; body?: string; headers?: Record<string, string> } = {},
  ): Promise<{ status: number; text: string }> {
    const port = this.object.spec.containers[0].ports.find(({ name }) => name === portName);
    const url = `http://${this.host.ip}:${port?.containerPort}${path}`;
    const response = await request(url, { ...options, dispatcher: this.#place.dispatcher });
    return { status: response.statusCode, text: await response.body.text() };
  }

  /** Does what follows a deletion: the `preStop` hook, SIGTERM, and SIGKILL after the grace period. */
  async stop(): Promise<void> {
    this.isDeleted = true;
    const { containers, terminationGracePeriodSeconds } = this.object.spec;
    const { child } = this.container;
    const kill = setTimeout(() => child?.signal('SIGKILL'), terminationGracePeriodSeconds * 1_000);
    await pause((containers[0].lifecycle?.preStop.sleep.seconds ?? 0) * 1_000);
    child?.signal('SIGTERM');
    await child?.ended;
    clearTimeout(kill);
  }

  async #report(isReady: boolean): Promise<void> {
    const { ip } = this.host;
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }];
    await this.#place.plane.ask('PATCH', `${inNamespace}/pods/${this.name}/status`, {
      status: { phase: 'Running', podIP: ip, podIPs: [{ ip }], conditions },
    });
    this.isReady = isReady;
  }
}

async function valueOf({ value, valueFrom }: Variable, place: Placement): Promise<string> {
  const { fieldRef, secretKeyRef } = valueFrom ?? {};
  if (fieldRef?.fieldPath === 'status.podIP') return place.host.ip;
  if (fieldRef?.fieldPath === 'spec.nodeName') return place.nodeName;
  if (fieldRef !== undefined) throw new Error(`This kubelet does not know ${fieldRef.fieldPath}.`);
  if (secretKeyRef === undefined) return value ?? '';
  const path = `${inNamespace}/secrets/${secretKeyRef.name}`;
  const { data } = await place.plane.ask<{ data: Record<string, string> }>('GET', path);
  const encoded = data[secretKeyRef.key];
  if (encoded === undefined) throw new Error(`The Secret has no key ${secretKeyRef.key}.`);
  return Buffer.from(encoded, 'base64').toString();
}

async function tokenOf({ metadata, spec }: PodObject, plane: ControlPlane): Promise<string> {
  const path = `${inNamespace}/serviceaccounts/${spec.serviceAccountName}/token`;
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: metadata.name, uid: metadata.uid };
  const answer = await plane.ask<{ status: { token: string } }>('POST', path, {
    spec: { boundObjectRef },
  });
  return answer.status.token;
}
