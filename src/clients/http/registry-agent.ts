/** An agent for `node:http` that finds services in the registry. */

import { Agent } from 'node:http';
import type { AgentOptions, ClientRequest, ClientRequestArgs } from 'node:http';
import type { Duplex } from 'node:stream';

import type { ServiceReader } from '../client-options.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { poolKeyOf } from './chosen-instance.ts';
import { answer } from './connection-slot.ts';
import type { OnSocket } from './connection-slot.ts';
import { ServiceSockets } from './service-sockets.ts';
import type { ServiceSocketOptions } from './service-sockets.ts';

/** The same defaults as in Node's global agent. Without `timeout`, Node would ignore a server's `Keep-Alive` header. */
export const agentDefaults: AgentOptions = { keepAlive: true, timeout: 5_000 };

export interface RegistryAgentOptions extends ServiceSocketOptions, AgentOptions {}

/**
 * An agent for `http.get(url, { agent })`. Requests to `http://<service>.service.folkmoot/…` go to an instance of the
 * service. Requests to other hosts work as usual. The agent chooses an instance for each request, and reuses idle
 * connections to that instance (`keepAlive` is on by default). `destroy()` closes the agent.
 */
export class RegistryAgent extends Agent {
  readonly #sockets: ServiceSockets;

  /** @throws FolkmootError `ERR_OPTION` for an option that is not valid. */
  constructor(registry: ServiceReader, options: RegistryAgentOptions = {}) {
    // Plain HTTP needs no TLS server name. Without the empty `servername`, Node would compute a name for each request.
    super({ ...agentDefaults, servername: '', ...options } as AgentOptions);
    this.#sockets = new ServiceSockets(this, registry, options);
  }

  /** Called by Node for each request. */
  addRequest(request: ClientRequest, options: ClientRequestArgs): void {
    this.#sockets.addRequest(request, options);
  }

  /** @internal Chooses the instance for the next request of `hedgedGet`, skipping the instances in `asked`. */
  chooseBeside(host: string, asked: readonly ServiceInstance[]): ServiceInstance | undefined {
    return this.#sockets.chooseBeside(host, asked);
  }

  override getName(options?: Parameters<Agent['getName']>[0]): string {
    return poolKeyOf(super.getName(options), options);
  }

  override createConnection(
    options: ClientRequestArgs,
    callback?: OnSocket,
  ): Duplex | null | undefined {
    const chooser = this.#sockets.chooserOf(options.host);
    if (chooser === undefined || callback === undefined) {
      return super.createConnection(options, callback);
    }
    const connecting = this.#sockets.connect(chooser, options, ({ address, port }) =>
      super.createConnection({ ...options, host: address, port }),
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
