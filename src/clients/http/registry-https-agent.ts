/** An agent for `node:https` that finds services in the registry. */

import type { ClientRequest } from 'node:http';
import https, { Agent } from 'node:https';
import type { AgentOptions, RequestOptions } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { checkServerIdentity } from 'node:tls';
import type { ConnectionOptions } from 'node:tls';

import type { ServiceReader } from '../client-options.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { tlsName } from '../../system/network/tls-name.ts';
import type { ServiceSocketOptions } from './agent-options.ts';
import { setUpAgent } from './agent-setup.ts';
import { poolKeyOf } from './chosen-instance.ts';
import { ServiceSockets } from './service-sockets.ts';
import type { OnSocket } from './service-sockets.ts';

/** Options of the HTTPS agent. Certificates are verified against `servername`, which may be an IP address. Default: the URL's host name. */
export interface RegistryHttpsAgentOptions extends ServiceSocketOptions, AgentOptions {}

/**
 * An agent for `node:https` that sends requests to service instances. It works like `RegistryAgent`.
 *
 * @example
 * ```ts
 * import https from 'node:https';
 *
 * const agent = new RegistryHttpsAgent(registry);
 * https
 *   .get('https://web.service.folkmoot/', { agent }, (response) => response.pipe(process.stdout))
 *   .on('error', console.error);
 * ```
 */
export class RegistryHttpsAgent extends Agent {
  readonly #sockets: ServiceSockets;
  /** Opens the connections to instances, and caches their TLS sessions. It has no proxy. */
  readonly #direct: Agent;
  /** The sockets of requests that have brought their own `checkServerIdentity`. Node gives them to no other request. */
  readonly #singleUse = new WeakSet<Duplex>();

  /** @throws FolkmootError `ERR_OPTION` for an option that is not valid. */
  constructor(registry: ServiceReader, options: RegistryHttpsAgentOptions = {}) {
    const { globalAgent } = https;
    const global =
      globalAgent instanceof RegistryHttpsAgent ? globalAgent.#sockets.setup : undefined;
    const [setup, nodeOptions] = setUpAgent(registry, options, globalAgent, global);
    super(nodeOptions);
    this.#direct = new Agent({ maxCachedSessions: options.maxCachedSessions });
    this.#sockets = new ServiceSockets(this, setup);
  }

  /** Called by Node for each request. */
  addRequest(request: ClientRequest, options: RequestOptions, ...legacy: unknown[]): void {
    this.#sockets.addRequest(request, options, legacy);
  }

  /** @internal Chooses the instance for the next request of `hedgedGet`, skipping the instances in `asked`. */
  chooseBeside(host: string, asked: readonly ServiceInstance[]): ServiceInstance | undefined {
    return this.#sockets.chooseBeside(host, asked);
  }

  override getName(options?: RequestOptions): string {
    return poolKeyOf(super.getName(options), options);
  }

  override createConnection(
    options: RequestOptions,
    ...rest: [callback?: OnSocket]
  ): Duplex | null | undefined {
    const upstream = this.#sockets.upstreamOf(options);
    if (upstream === undefined) return super.createConnection(options, ...rest);
    const check = (options.checkServerIdentity ??
      checkServerIdentity) as typeof checkServerIdentity;
    const identity = identityOf(options.servername, upstream.target.host, check);
    const tls = { ...options, ...identity, timeout: 0, allowHalfOpen: true };
    const socket = this.#sockets.connect(
      upstream,
      options,
      true,
      ({ address: host, port }) => this.#direct.createConnection({ ...tls, host, port }) as Socket,
    );
    if (check !== (this.options.checkServerIdentity ?? checkServerIdentity))
      this.#singleUse.add(socket);
    return socket;
  }

  override keepSocketAlive(socket: Duplex): boolean | void {
    if (this.#singleUse.has(socket)) return false;
    return this.#sockets.release(socket) && super.keepSocketAlive(socket);
  }

  override reuseSocket(socket: Duplex, request: ClientRequest): void {
    this.#sockets.reuse(socket);
    super.reuseSocket(socket, request);
  }

  override destroy(): void {
    this.#sockets.close();
    super.destroy();
  }
}

/** The options that verify the certificate against `servername`, or else against the service's host name. */
function identityOf(
  servername: string | undefined,
  host: string,
  check: typeof checkServerIdentity,
): ConnectionOptions {
  // Without a server name, Node would verify the certificate against the instance's address.
  if (servername === '')
    return { checkServerIdentity: (_, certificate) => check(host, certificate) };
  return { checkServerIdentity: check, ...tlsName(servername ?? host, check) };
}
