/** Handles requests to Consul's HTTP API: finds the endpoint, waits for a change if asked to, and responds. */

import type { IncomingMessage, ServerResponse } from 'node:http';

import { errorMessage } from '../../utils/error-message.ts';
import { agentRoutes } from './agent-routes.ts';
import { RouteResponse, json, ReadyBody, text, wrongMethod } from './route-response.ts';
import { catalogRoutes } from './catalog-routes.ts';
import type { ConsulCluster } from './cluster.ts';
import { consulHttpLimits } from './consul-http-limits.ts';
import { consistencyOf, ConsulError, assertDatacenter, waitOf } from './consul-request.ts';
import { withConsulErrors } from './node-errors.ts';
import type { ApiRequest } from './consul-request.ts';
import { metricsResponse } from './metrics-response.ts';
import { coordinateRoutes } from './coordinate-routes.ts';
import { emptyKvResponse } from './empty-kv.ts';
import { eventRoutes } from './event-routes.ts';
import { healthRoutes } from './health-routes.ts';
import { whenReady } from './readiness.ts';
import { sharedUrl } from './response-cache.ts';
import { showsOutputs } from './output-cache.ts';
import { routeAt } from './route.ts';
import type { Readable, ReadRoute, Routes } from './route.ts';
import { assertWholeCluster } from './scope.ts';
import { send } from './send.ts';
import { uiRoutes } from './ui-routes.ts';

const readRoutes: Routes<ReadRoute> = {
  ...catalogRoutes,
  ...healthRoutes,
  ...eventRoutes,
  ...coordinateRoutes,
  ...uiRoutes,
};

const noStore = 'Folkmoot has no key-value store';

/** The error responses for Consul features that Folkmoot lacks, by path prefix. The default status is 501. */
const missing: Readonly<Record<string, readonly [text: string, status?: number] | undefined>> = {
  kv: [noStore],
  session: ['Folkmoot has no sessions'],
  txn: [noStore],
  acl: ['ACL support disabled', 401],
  // Agent tokens are part of Consul's ACL system, which Folkmoot lacks.
  'agent/token': ['ACL support disabled', 401],
  connect: ['Folkmoot has no service mesh', 404],
  'agent/connect': ['Folkmoot has no service mesh', 404],
  'health/connect': ['Folkmoot has no service mesh', 404],
  // Consul's web UI looks for this exact message, and then shows the service without service mesh data.
  'discovery-chain': ['Connect must be enabled in order to use this endpoint', 500],
  config: ['Folkmoot has no central configuration'],
  query: ['Folkmoot has no prepared queries: ask health/service'],
  operator: ['Folkmoot has no servers to operate'],
  snapshot: ['Folkmoot has no state to save'],
  'coordinate/update': ['Folkmoot measures the coordinates of its members itself'],
  'agent/host': ['Folkmoot does not describe its machine'],
};

/** Handles one request. Never rejects. */
export async function handle(
  request: IncomingMessage,
  response: ServerResponse,
  cluster: ConsulCluster,
): Promise<void> {
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  cluster.responses.hold(response, announcedBytes(request));
  const answer = await answerTo(request, cluster, gone.signal);
  if (gone.signal.aborted) return answer.sent();
  response.once('close', answer.sent);
  const { body } = answer;
  if (body instanceof ReadyBody) cluster.responses.hold(response, body.bytes.length, body);
  else cluster.responses.hold(response, consulHttpLimits.unreadBytesMax);
  return send(answer, request, response);
}

/** An upper bound for the size of a request's body, derived from its headers. */
function announcedBytes({ headers }: IncomingMessage): number {
  const isChunked = headers['transfer-encoding'] !== undefined;
  const bytes = isChunked ? Infinity : Number(headers['content-length']) || 0;
  return Math.min(bytes, consulHttpLimits.bodyBytesMax);
}

async function answerTo(
  request: IncomingMessage,
  cluster: ConsulCluster,
  signal: AbortSignal,
): Promise<RouteResponse> {
  try {
    const { pathname, searchParams: query } = urlOf(request);
    if (query.size > consulHttpLimits.parametersMax) {
      throw new ConsulError(400, `More than ${consulHttpLimits.parametersMax} query parameters`);
    }
    const path = decoded(pathname);
    const method = request.method ?? 'GET';
    if (pathname === '/metrics' && (method === 'GET' || method === 'HEAD')) {
      return await metricsResponse(cluster.node, request.headers.accept);
    }
    if (path === undefined) return new RouteResponse(404, '');
    // A handler that is mounted in the application's server outlives its node.
    if (cluster.node.state === 'shutdown') return text(503, 'The node has ended');
    assertWholeCluster(query, request.headers);
    if (path[0] === 'kv' && method === 'GET') {
      if (cluster.emptyKv) return await emptyKvResponse({ query, signal }, cluster);
      return text(501, `${noStore}. To answer reads with "no such key", set http_empty_kv`);
    }
    const command = routeAt(agentRoutes, path);
    if (command !== undefined) {
      const { route, rest } = command;
      if (method !== route.method) return wrongMethod(method, route.method);
      if (route.needsCluster === true) await whenReady(cluster);
      const asked = { method, path, query, body: await bodyOf(request), signal };
      const running = route.run(asked, cluster, rest);
      const result = await (method === 'PUT'
        ? withConsulErrors(running).finally(() => cluster.cache.clear())
        : running);
      return result instanceof RouteResponse ? result : json(query, result);
    }
    const found = routeAt(readRoutes, path);
    if (found === undefined) return unknown(path);
    if (method !== 'GET') return wrongMethod(method, 'GET');
    await whenReady(cluster);
    const asked = { method, path, query, body: undefined, signal };
    const url = sharedUrl(request.url ?? '');
    return await read(() => found.route(found.rest, query, cluster), asked, cluster, url);
  } catch (error) {
    const message = errorMessage(error);
    const status = error instanceof ConsulError ? error.status : 500;
    const answer = text(status, message);
    return status === 503 ? answer.with({ 'Retry-After': '1' }) : answer;
  }
}

/** @throws ConsulError 400 */
function urlOf({ url = '/' }: IncomingMessage): URL {
  try {
    return new URL(url, 'http://agent');
  } catch {
    throw new ConsulError(400, 'Invalid URL');
  }
}

/** The URL-decoded path segments after `/v1/`. Returns `undefined` if the path does not start with `/v1/`. */
function decoded(pathname: string): readonly string[] | undefined {
  if (!pathname.startsWith('/v1/')) return undefined;
  try {
    return pathname.slice('/v1/'.length).split('/').map(decodeURIComponent);
  } catch {
    throw new ConsulError(400, 'Invalid path');
  }
}

/** Answers a read request. A blocking query first waits for a change. */
async function read(
  prepare: () => Readable,
  request: ApiRequest,
  cluster: ConsulCluster,
  url: string,
): Promise<RouteResponse> {
  try {
    assertDatacenter(request.query, cluster.datacenter);
    return await readWhenNew(prepare(), request, cluster, url);
  } catch (error) {
    if (!(error instanceof ConsulError) || error.status !== 500) throw error;
    return text(500, error.message).with({
      'X-Consul-Index': '1',
      'X-Consul-Knownleader': 'false',
      'X-Consul-Lastcontact': '0',
    });
  }
}

async function readWhenNew(
  readable: Readable,
  { query, signal }: ApiRequest,
  cluster: ConsulCluster,
  url: string,
): Promise<RouteResponse> {
  const consistency = consistencyOf(query);
  const wait = waitOf(query);
  const { key, index: ownIndex } = readable;
  if (wait !== undefined && ownIndex === undefined) await cluster.passes(key, wait, signal);
  else if (wait !== undefined && ownIndex?.() === query.get('index')) {
    await cluster.passes(key, { ...wait, after: cluster.indexes.of(key) }, signal);
  }
  if (showsOutputs(key)) await cluster.context.own.refresh();
  const coordinates = query.has('near') ? () => cluster.registry.coordinates : undefined;
  const asked = { url, key, coordinates };
  return cluster.cache.get(asked, async (index) => {
    const shownIndex = ownIndex?.() ?? String(index);
    return json(query, await readable.read()).with({
      'X-Consul-Index': shownIndex,
      'X-Consul-Knownleader': 'true',
      'X-Consul-Lastcontact': '0',
      'X-Consul-Effective-Consistency': consistency,
      // If the request has `?cached`, report a cache hit. The age is 0, because the data is always current.
      ...(query.has('cached') && { 'X-Cache': 'HIT', Age: '0' }),
    });
  });
}

function unknown([group = '', kind = '']: readonly string[]): RouteResponse {
  const reason = missing[`${group}/${kind}`] ?? missing[group];
  if (reason === undefined) return new RouteResponse(404, '');
  const [sentence, status = 501] = reason;
  return text(status, sentence);
}

/**
 * Reads the request body. If the body exceeds the size limit, the promise rejects at once, and the remaining bytes are
 * discarded. The connection stays open, so that the client can still read the error response.
 *
 * @throws ConsulError 413
 */
function bodyOf(request: IncomingMessage): Promise<Uint8Array | undefined> {
  return new Promise((resolve, reject) => {
    const { bodyBytesMax } = consulHttpLimits;
    const chunks: Buffer[] = [];
    let bytes = 0;
    const refuse = (): void => {
      chunks.length = 0;
      reject(new ConsulError(413, `More than ${bodyBytesMax} bytes`));
    };
    const finish = (): void => resolve(bytes === 0 ? undefined : Buffer.concat(chunks));
    request.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > bodyBytesMax) refuse();
      else chunks.push(chunk);
    });
    request.once('end', finish);
    request.once('error', reject);
    if (Number(request.headers['content-length'] ?? 0) > bodyBytesMax) refuse();
    // If a web framework has already read the body, no `end` event will follow.
    if (request.readableEnded) finish();
  });
}
