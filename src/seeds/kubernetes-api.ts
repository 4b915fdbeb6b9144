/** Lists pods through the Kubernetes API. Authenticates with the service account of this process's own pod. */

import type { ClientRequest, IncomingMessage } from 'node:http';
import { join } from 'node:path';

import { formatAddress } from '../model/addresses/address.ts';
import { errorCode, errorMessage } from '../utils/error-message.ts';
import { loadTextFile } from '../system/files/read-text.ts';
import type { RetryAfter } from '../system/requests/retry-after.ts';
import { withoutSecrets } from '../system/secrets/secrets.ts';
import type { Pod } from './kubernetes-pod.ts';

/** Maximum number of pods in one page. Pages are kept small, because parsing a page blocks the main thread. */
const pagePodsMax = 250;

/** Maximum number of pages in one list of pods. If the list is longer, the look-up fails. */
const pagesMax = 200;

/** Maximum size of one page of pods. If a page is larger, the look-up fails. */
const pageBytesMax = 64 * 1024 * 1024;

/** The environment variables and files that the kubelet gives to every container. */
export interface PodEnvironment {
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** The folder with the service account's `token`, `ca.crt` and `namespace`. */
  readonly accountFolder: string;
}

export interface PodQuery {
  /** The namespace to search. If `undefined`, the namespace of this pod is used. */
  readonly namespace: string | undefined;
  readonly labelSelector: string;
  readonly fieldSelector: string;
}

interface Access {
  readonly host: string;
  readonly port: string;
  readonly token: string;
  readonly ca: string;
}

/** The body of an API response: a `PodList`, or a `Status` object that explains why the request was refused. */
interface Body {
  readonly items?: readonly Pod[] | null;
  readonly metadata?: { readonly continue?: string };
  readonly message?: unknown;
}

export function ownPod(): PodEnvironment {
  return { variables: process.env, accountFolder: '/var/run/secrets/kubernetes.io/serviceaccount' };
}

/** Yields the matching pods, page by page. An error message states the cause and, if known, how to fix it. */
export async function* listPods(
  query: PodQuery,
  {
    environment,
    retryAfter,
  }: { readonly environment: PodEnvironment; readonly retryAfter: RetryAfter },
  signal: AbortSignal,
): AsyncGenerator<Pod> {
  retryAfter.assertOver('the Kubernetes API server');
  // Read the token again for every look-up, because the kubelet rotates it.
  const access = await accessOf(environment);
  const namespace = query.namespace ?? (await accountFile(environment, 'namespace'));
  // Import `node:https` on demand, so that programs outside Kubernetes do not spend time loading TLS.
  const https = await import('node:https');
  // Use a private HTTPS agent. It reuses one connection for all pages, and never sends the token via a global proxy.
  const agent = new https.Agent({ ca: access.ca, keepAlive: true });
  const headers = {
    Accept: 'application/json',
    Authorization: `Bearer ${access.token}`,
    'User-Agent': 'folkmoot',
  };
  const options = { host: access.host, port: access.port, agent, headers, signal };
  try {
    let next = '';
    for (let pages = 0; pages < pagesMax; pages += 1) {
      const path = pathOf(namespace, query, next);
      const send = (): ClientRequest =>
        https.get({ ...options, path }, (response) => retryAfter.note(response));
      const { status, body } = await answerOf(send, access);
      if (status !== 200) throw refusal(status, body, namespace, access);
      const pods = body?.items === null ? [] : body?.items;
      if (!Array.isArray(pods)) throw new Error(`${serverOf(access)} sent no list of pods`);
      yield* pods as readonly Pod[];
      next = body?.metadata?.continue ?? '';
      if (next === '') return;
    }
    throw new Error(`the list of pods has more than ${pagesMax} pages: narrow label_selector`);
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  } finally {
    agent.destroy();
  }
}

async function accessOf(environment: PodEnvironment): Promise<Access> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = environment.variables;
  if (!host || !port) {
    throw new Error(
      'this process runs in no Kubernetes pod: KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set',
    );
  }
  const token = await accountFile(environment, 'token');
  return { host, port, token, ca: await accountFile(environment, 'ca.crt') };
}

/** Maximum size of the service account's token, and of its CA certificates. */
export const accountFileBytesMax = 1024 * 1024;

async function accountFile({ accountFolder }: PodEnvironment, name: string): Promise<string> {
  try {
    return (await loadTextFile(join(accountFolder, name), accountFileBytesMax)).trim();
  } catch (cause) {
    const isForbidden = errorCode(cause) === 'EACCES';
    const remedy = isForbidden ? 'securityContext.fsGroup' : 'automountServiceAccountToken: true';
    throw new Error(
      `the service account's ${name} cannot be read (${errorMessage(cause)}): set ${remedy} in the pod`,
      { cause },
    );
  }
}

function pathOf(namespace: string, query: PodQuery, next: string): string {
  const { labelSelector, fieldSelector } = query;
  const parameters = { labelSelector, fieldSelector, limit: String(pagePodsMax), continue: next };
  const search = new URLSearchParams(Object.entries(parameters).filter(([, text]) => text !== ''));
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods?${search.toString()}`;
}

async function answerOf(
  send: () => ClientRequest,
  access: Access,
): Promise<{ status: number; body: Body | undefined }> {
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      send().on('response', resolve).on('error', reject);
    });
    return { status: response.statusCode ?? 0, body: await bodyOf(response) };
  } catch (cause) {
    throw new Error(`the request to ${serverOf(access)} failed: ${errorMessage(cause)}`, { cause });
  }
}

/** Parses the response. Resolves to `undefined` if the body is not JSON. A load balancer may send HTML, for example. */
async function bodyOf(response: IncomingMessage): Promise<Body | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > pageBytesMax) throw new Error(`the answer has more than ${pageBytesMax} bytes`);
    chunks.push(chunk);
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString()) as Body;
  } catch {
    return undefined;
  }
}

function refusal(
  status: number,
  body: Body | undefined,
  namespace: string,
  { token }: Access,
): Error {
  // A proxy in front of the server may repeat the request's headers.
  const detail =
    typeof body?.message === 'string'
      ? ` (${withoutSecrets(body.message, [token]).slice(0, 400)})`
      : '';
  const remedies: Readonly<Record<number, string>> = {
    400: ': check label_selector and field_selector',
    401: ": it does not accept the service account's token",
    403:
      `: bind the service account to a Role in the namespace ${namespace} with the rule ` +
      '{ apiGroups: [""], resources: ["pods"], verbs: ["list"] }',
  };
  return new Error(
    `the Kubernetes API server answered ${status}${detail}${remedies[status] ?? ''}`,
  );
}

function serverOf({ host, port }: Access): string {
  return `the Kubernetes API server at ${formatAddress({ ip: host, port: Number(port) })}`;
}
