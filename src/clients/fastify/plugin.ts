/** The Fastify plugin. */

import type { FastifyInstance } from 'fastify';

import { demandRegistry } from '../client-options.ts';
import { withDeadlineOf } from '../deadline.ts';
import { abortable } from '../../node/abort.ts';
import type { Served } from '../../registry/api.ts';
import { cutOff } from '../../serving/graceful-close.ts';
import { healthAnswer, ownCheckHeader } from '../../serving/health.ts';
import { lifetimesOf } from '../../serving/lifetime.ts';
import { ServedService } from '../../serving/served-service.ts';
import { addressInfo } from '../../serving/server-service.ts';
import { trafficOf } from '../../serving/traffic.ts';
import { healthRoute, judgeOptions, serviceInput } from './service-options.ts';
import type { FolkmootFastifyOptions } from './service-options.ts';

/** The registration of a server. */
export type FastifyService = Pick<Served, 'registered' | 'registration' | 'signal'>;

declare module 'fastify' {
  interface FastifyInstance {
    /** The services of this server, by their ids. */
    folkmoot: ReadonlyMap<string, FastifyService>;
  }
}

/**
 * Registers a Fastify server as a service: `server.register(folkmoot, { registry, service: 'log' })`. The
 * plugin serves a health route, and registers the server at its own address as soon as it listens. When the
 * server is closed, it is first drained: `resolve` no longer returns it on any node, and it continues to
 * serve until this has spread and `drainGraceMs` has passed. Then it closes and is deregistered. The stop of
 * the registry or its node closes the server too. For several services of one server, register the plugin
 * several times, each time with another `id` and `healthPath`.
 */
export async function folkmoot(
  server: FastifyInstance,
  options: FolkmootFastifyOptions,
): Promise<void> {
  demandRegistry(options.registry, 'register');
  judgeOptions(server, options);
  // The services belong to the outermost server, even if the plugin is registered in a nested one, for
  // example below a prefix.
  const root = outermost(server);
  const service = servedService(server, root, options);
  const services = new Map(root.hasDecorator('folkmoot') ? root.folkmoot : []);
  services.set(options.id ?? options.service, service);
  if (root.hasDecorator('folkmoot')) root.folkmoot = services;
  else root.decorate('folkmoot', services);

  serveHealth(server, service, options);
  if (options.deadlines === true) {
    root.addHook('onRequest', (request, _reply, next) => withDeadlineOf(request, next));
  }
  // During a drain, clients are told to close their connections. The server cannot close while connections are open.
  root.addHook('onSend', async (request, reply) => {
    if (service.isDraining && request.raw.httpVersionMajor === 1)
      reply.header('connection', 'close');
  });
  server.addHook('onListen', () => service.register());
  drainBeforeClose(root, service);
  // This hook drains the service if the program calls a reference to the original `close` method.
  server.addHook('preClose', () => service.drain({ isPatient: true }));
  server.addHook('onClose', () => service.deregister());
}

function servedService(
  server: FastifyInstance,
  root: FastifyInstance,
  options: FolkmootFastifyOptions,
): ServedService {
  const { registry, service } = options;
  const traffic = trafficOf(root.server);
  let isClosing = false;
  server.addHook('preClose', async () => void (isClosing = true));
  return new ServedService({
    service,
    options,
    lifetimes: lifetimesOf(registry),
    traffic,
    log: server.log,
    register: () =>
      registry.register(serviceInput(server, options, addressInfo(server.addresses()[0]))),
    close: async (deadline) => {
      // If the program is already closing the server, one of its close hooks may be waiting for this function. Waiting
      // for `close` would then deadlock.
      const closing = Promise.resolve(isClosing ? undefined : root.close());
      closing.catch(() => undefined); // Awaited below.
      await traffic.finish(() => !root.server.listening && traffic.isEmpty, deadline);
      if (deadline.aborted) return cutOff(root.server);
      return abortable(closing, deadline);
    },
  });
}

function serveHealth(
  server: FastifyInstance,
  service: ServedService,
  options: FolkmootFastifyOptions,
): void {
  const path = healthRoute(options);
  if (path === undefined) return;
  // The route is requested every few seconds, which is not worth a log line each time.
  const { health, logLevel = 'warn', logSerializers } = options;
  const routeOptions = { logLevel, ...(logSerializers !== undefined && { logSerializers }) };
  server.get(path, routeOptions, async (request, reply) => {
    const isOwnCheck = request.headers[ownCheckHeader] !== undefined;
    const { code, status } = await healthAnswer({ health, mode: service.mode, isOwnCheck });
    return reply.code(code).header('cache-control', 'no-store').send({ status });
  });
}

/**
 * Drains the service before the server closes. From its first close hook on, Fastify answers new requests
 * with 503, so the drain has to start earlier: in the method `close` of the outermost server.
 */
function drainBeforeClose(root: FastifyInstance, service: ServedService): void {
  const close = root.close.bind(root);
  const drainAndClose = async (): Promise<undefined> => {
    await service.drain({ isPatient: true });
    return close();
  };
  root.close = ((listener?: () => void) => {
    if (listener === undefined) return drainAndClose();
    drainAndClose().then(listener, listener);
    return undefined;
  }) as FastifyInstance['close'];
}

/**
 * Finds the outermost server. Within `register`, Fastify derives a server from the one around it; only the
 * outermost has its own `close`.
 */
function outermost(server: FastifyInstance): FastifyInstance {
  let owner = server;
  while (!Object.hasOwn(owner, 'close')) {
    const outer = Object.getPrototypeOf(owner) as FastifyInstance | null;
    if (outer === null) return server;
    owner = outer;
  }
  return owner;
}

// Metadata for Fastify: the plugin applies to the server on which it is registered, and supports versions 4 and 5.
Object.assign(folkmoot, {
  [Symbol.for('skip-override')]: true,
  [Symbol.for('fastify.display-name')]: 'folkmoot',
  [Symbol.for('plugin-meta')]: { name: 'folkmoot', fastify: '4.x || 5.x' },
});
