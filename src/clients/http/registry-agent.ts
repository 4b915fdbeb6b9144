/** An agent for `node:http` that finds services in the registry. */

import http, { Agent } from 'node:http';
import type { AgentOptions, ClientRequest, ClientRequestArgs } from 'node:http';
import { connect } from 'node:net';
import type { TcpNetConnectOpts } from 'node:net';
import type { Duplex } from 'node:stream';

import type { ServiceReader } from '../client-options.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { ServiceSocketOptions } from './agent-options.ts';
import { setUpAgent } from './agent-setup.ts';
import { poolKeyOf } from './chosen-instance.ts';
import { ServiceSockets } from './service-sockets.ts';
import type { OnSocket } from './service-sockets.ts';

/** The options of `RegistryAgent`, which include those of `http.Agent`. */
export interface RegistryAgentOptions extends ServiceSocketOptions, AgentOptions {}

/**
 * An agent for `http.get(url, { agent })`. Requests to `http://<service>.service.folkmoot/…` go to an instance of the
 * service. Requests to other hosts work as usual. The agent chooses an instance for each request, and reuses idle
 * connections to that instance (`keepAlive` is on by default). `destroy()` closes the agent.
 *
 * @example
 * ```ts
 * const agent = new RegistryAgent(registry, { preferZone: 'eu-1a' });
 * http
 *   .get('http://web.service.folkmoot/prices', { agent }, (response) => response.pipe(process.stdout))
 *   .on('error', console.error);
 * ```
 */
export class RegistryAgent extends Agent {
  readonly #sockets: ServiceSockets;

  /** @throws FolkmootError `ERR_OPTION` for an option that is not valid. */
  constructor(registry: ServiceReader, options: RegistryAgentOptions = {}) {
    const { globalAgent } = http;
    const global = globalAgent instanceof RegistryAgent ? globalAgent.#sockets.setup : undefined;
    const [setup, nodeOptions] = setUpAgent(registry, options, globalAgent, global);
    // Plain HTTP needs no TLS server name. Without the empty `servername`, Node would compute a name for each request.
    super({ servername: '', ...nodeOptions } as AgentOptions);
    this.#sockets = new ServiceSockets(this, setup);
  }

  /** Called by Node for each request. */
  addRequest(request: ClientRequest, options: ClientRequestArgs, ...legacy: unknown[]): void {
    this.#sockets.addRequest(request, options, legacy);
  }

  /** @internal Chooses the instance for the next request of `hedgedGet`, skipping the instances in `asked`. */
  chooseBeside(host: string, asked: readonly ServiceInstance[]): ServiceInstance | undefined {
    return this.#sockets.chooseBeside(host, asked);
  }

  override getName(options?: ClientRequestArgs): string {
    return poolKeyOf(super.getName(options), options);
  }

  override createConnection(
    options: ClientRequestArgs,
    ...rest: [callback?: OnSocket]
  ): Duplex | null | undefined {
    const upstream = this.#sockets.upstreamOf(options);
    if (upstream === undefined) return super.createConnection(options, ...rest);
    return this.#sockets.connect(upstream, options, false, ({ address: host, port }) =>
      connect({ ...(options as TcpNetConnectOpts), host, port, timeout: 0, allowHalfOpen: true }),
    );
  }

  override keepSocketAlive(socket: Duplex): boolean | void {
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
