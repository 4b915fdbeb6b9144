/** Sockets to services, for the agents of `node:http` and `node:https`. */

import type { Agent, ClientRequest, ClientRequestArgs } from 'node:http';
import type { Duplex } from 'node:stream';

import type { Upstream } from '../routing/upstream.ts';
import { Departures } from '../liveness/departures.ts';
import { Router } from '../routing/router.ts';
import { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { currentDeadline, deadlineHeader } from '../../system/requests/deadline.ts';
import type { AgentSetup } from './agent-setup.ts';
import type { ChosenOptions } from './chosen-instance.ts';
import { addToNodeAgent } from './node-internals.ts';
import { observeRequest } from './observe-request.ts';
import { RelaySocket } from './relay-socket.ts';
import { ServiceLink } from './service-link.ts';
import type { Departing, Dial, LinkContext } from './service-link.ts';

/** The callback of an agent's `createConnection`. */
export type OnSocket = (error: Error | null, socket: Duplex) => void;

/** Creates the sockets of one agent, and closes those whose instance has disappeared. */
export class ServiceSockets {
  readonly setup: AgentSetup;
  readonly #agent: Agent;
  readonly #context: LinkContext;
  readonly #links = new Map<Duplex | null, ServiceLink>();
  /** The listeners that every request gets. They are shared, because closures for each request would cost more. */
  readonly #onSocket: (this: ClientRequest, socket: Duplex) => void;
  readonly #onTimeout: (this: ClientRequest) => void;
  readonly #onClose: (this: ClientRequest) => void;
  /** The requests that wait for the event loop to poll. */
  readonly #deferred = new Set<ClientRequest>();

  constructor(agent: Agent, setup: AgentSetup) {
    const { registry, resolved } = setup;
    const router = new Router(registry, resolved.options);
    const { where } = resolved.options.selection;
    const departures = new Departures<Departing>(registry, ({ link }) => link.retire(), where);
    const links = this.#links;
    this.setup = setup;
    this.#agent = agent;
    this.#context = { ...resolved, router, departures };
    this.#onSocket = function (socket) {
      links.get(socket)?.begin(this);
    };
    this.#onTimeout = function () {
      links.get(this.socket)?.requestTimedOut();
    };
    this.#onClose = function () {
      links.get(this.socket)?.end();
    };
  }

  /** Returns the object that picks instances for a request, or `undefined` if the request is not for a service. */
  upstreamOf({ host, socketPath }: ClientRequestArgs): Upstream | undefined {
    return typeof host === 'string' && !socketPath
      ? this.#context.router.upstreamOf(host)
      : undefined;
  }

  /** Chooses the instance for a request, and passes the request on to Node's agent. */
  addRequest(request: ClientRequest, options: ChosenOptions, legacy: readonly unknown[]): void {
    const upstream = this.upstreamOf(options);
    if (upstream === undefined) return addToNodeAgent(this.#agent, request, options, ...legacy);
    const { gate } = this.#context.router;
    this.#follow(request, upstream);
    if (gate.isOpen(false) || !this.#hasIdleSocket())
      return this.#assign(request, options, upstream);
    this.#deferred.add(request);
    gate.defer(() => {
      this.#deferred.delete(request);
      try {
        this.#assign(request, options, upstream);
      } catch (error) {
        request.destroy().emit('error', error);
      }
    });
  }

  /** Chooses an instance that is not in `asked`. Each choice after the first counts against the retry budget. */
  chooseBeside(host: string, asked: readonly ServiceInstance[]): ServiceInstance | undefined {
    const { router, key } = this.#context;
    const upstream = router.upstreamOf(host);
    return asked.length === 0 ? upstream?.first(key) : upstream?.beside(asked, key);
  }

  /** Returns a socket at once. It connects to the chosen instance, or to another one if that fails. */
  connect(upstream: Upstream, options: ChosenOptions, isTls: boolean, dial: Dial): Duplex {
    const chosen = options.folkmootInstance;
    const socket = new RelaySocket(isTls, options);
    const link = new ServiceLink(this.#context, upstream, socket, chosen, dial);
    // The request may have waited in the agent's queue, so the chosen instance may no longer be a good choice.
    const isGood = chosen !== undefined && !this.#isAvoided(chosen);
    link.start(isGood ? chosen : upstream.first(this.#context.key));
    if (options.timeout) socket.setTimeout(options.timeout);
    this.#links.set(socket, link);
    socket.once('close', () => this.#links.delete(socket));
    return socket;
  }

  /** Called when a request is over. Returns whether its socket may be kept for the next request. */
  release(socket: Duplex): boolean {
    const link = this.#links.get(socket);
    if (link === undefined) return true;
    link.socket.becomeIdle();
    link.isIdle = link.isReusable;
    return link.isReusable;
  }

  /** Called when an idle socket is used again. */
  reuse(socket: Duplex): void {
    const link = this.#links.get(socket);
    if (link !== undefined) link.isIdle = false;
  }

  /** Ends the requests that have no connection yet, and stops watching the registry until the next request. */
  close(): void {
    const queued = Object.values(this.#agent.requests).flat() as unknown as ClientRequest[];
    for (const request of [...this.#deferred, ...queued]) {
      if (this.upstreamOf({ host: request.host }) !== undefined) request.destroy(destroyedError());
    }
    for (const { isEstablished, socket } of this.#links.values()) {
      if (!isEstablished) socket.on('error', () => undefined).destroy(destroyedError());
    }
    this.#context.departures.close();
    this.#context.router.silences.close();
  }

  #assign(request: ClientRequest, options: ChosenOptions, upstream: Upstream): void {
    const given = options.folkmootInstance;
    // Modify the caller's options temporarily, because a copy would cost more. The field is restored below. The change
    // is safe, because Node's agent makes its own copy synchronously.
    options.folkmootInstance = given ?? this.#choose(upstream);
    observeRequest(
      request,
      upstream.target,
      () => addToNodeAgent(this.#agent, request, options),
      (socket) => this.#links.get(socket),
    );
    options.folkmootInstance = given;
  }

  #choose(upstream: Upstream): ServiceInstance | undefined {
    // Always ask the upstream, because that is when it learns of new instances and late requests.
    const chosen = upstream.first(this.#context.key);
    return this.#idleIfFull(upstream) ?? chosen;
  }

  #hasIdleSocket(): boolean {
    for (const { isIdle } of this.#links.values()) if (isIdle) return true;
    return false;
  }

  /** Applies the deadline, and reports the request to its link and to the retry budget. */
  #follow(request: ClientRequest, { target, budget }: Upstream): void {
    request.on('socket', this.#onSocket).on('timeout', this.#onTimeout).on('close', this.#onClose);
    limitRequest(request, target.host);
    if (budget === undefined) return;
    budget.begin();
    request.on('close', () => budget.end());
  }

  /** If the agent has reached `maxTotalSockets`, returns an instance that has an idle socket. */
  #idleIfFull(upstream: Upstream): ServiceInstance | undefined {
    const { maxTotalSockets, sockets, freeSockets } = this.#agent;
    // A key has one owner, whichever instance has an idle socket.
    if (maxTotalSockets === Infinity || this.#context.key !== undefined) return undefined;
    const all = [...Object.values(sockets), ...Object.values(freeSockets)].flat();
    if (all.length < maxTotalSockets) return undefined;
    for (const link of this.#links.values()) {
      const { isIdle, instance } = link;
      if (!isIdle || link.upstream !== upstream || instance === undefined) continue;
      if (!upstream.balancer.isAvoided(instance)) return instance;
      // An instance that fails fast is always idle. Its socket must make room for one to another instance.
      link.retire();
    }
    return undefined;
  }

  #isAvoided(instance: ServiceInstance): boolean {
    const { ejections, silences } = this.#context.router;
    return ejections.has(instance) || silences.isAvoided(instance);
  }
}

function destroyedError(): FolkmootError {
  const message = 'The agent was destroyed before the request had a connection.';
  return new FolkmootError('ERR_STATE', message, { state: 'destroyed' });
}

/** Applies the deadline of `withDeadline` to a `node:http` request. */
function limitRequest(request: ClientRequest, host: string): void {
  const deadline = currentDeadline();
  if (deadline === undefined) return;
  const expire = (): void => void request.destroy(deadline.error(host));
  if (deadline.leftMs === 0) return expire();
  // It may be too late to set a header. Node serialises the headers early if they are an array or include `Expect`.
  if (!request.headersSent) request.setHeader(deadlineHeader, deadline.headerValue);
  const timer = setTimeout(expire, deadline.leftMs);
  request.once('close', () => clearTimeout(timer));
}
