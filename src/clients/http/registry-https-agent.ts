/** An agent for `node:https` that finds services in the registry. */

import type { ClientRequest } from 'node:http';
import { Agent } from 'node:https';
import type { AgentOptions, RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';

import type { ServiceReader } from '../client-options.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { poolKeyOf } from './chosen-instance.ts';
import { answer } from './connection-slot.ts';
import type { OnSocket } from './connection-slot.ts';
import { agentDefaults } from './registry-agent.ts';
import { ServiceSockets } from './service-sockets.ts';
import type { ServiceSocketOptions } from './service-sockets.ts';

/** Options of the HTTPS agent. Certificates are verified against `servername` (default: the URL's host name). */
export interface RegistryHttpsAgentOptions extends ServiceSocketOptions, AgentOptions {}

/** An agent for `node:https` that sends requests to service instances. It works like `RegistryAgent`. */
export class RegistryHttpsAgent extends Agent {
  readonly #sockets: ServiceSockets;

  /** @throws FolkmootError `ERR_OPTION` for an option that is not valid. */
  constructor(registry: ServiceReader, options: RegistryHttpsAgentOptions = {}) {
    super({ ...agentDefaults, ...options });
    this.#sockets = new ServiceSockets(this, registry, options);
  }

  /** Called by Node for each request. */
  addRequest(request: ClientRequest, options: RequestOptions): void {
    this.#sockets.addRequest(request, options);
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
    callback?: OnSocket,
  ): Duplex | null | undefined {
    const chooser = this.#sockets.chooserOf(options.host);
    if (chooser === undefined || callback === undefined) {
      return super.createConnection(options, callback);
    }
    const servername = options.servername ?? chooser.target.host;
    const connecting = this.#sockets.connect(chooser, options, ({ address, port }) =>
      super.createConnection({ ...options, host: address, port, servername }),
    );
    answer(this, options, connecting, callback);
    return undefined;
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
