import type { AddressInfo } from 'node:net';

import type { FastifyInstance } from 'fastify';

import { requireRegistry } from '../../clients/client-options.ts';
import { keepDeadlineIn, withDeadlineOf } from '../../system/requests/deadline.ts';
import type { Served } from '../../registry/api.ts';
import { copyOf } from '../../registry/own-services/service-input.ts';
import { askerOf } from '../../registry/serving/health.ts';
import { lifetimesOf } from '../../registry/serving/lifetime.ts';
import { nodeServerOf } from '../../registry/serving/node-server.ts';
import { ServedService } from '../../registry/serving/served-service.ts';
import { addressInfo } from '../../registry/serving/server-service.ts';
import type { OwnCheck } from '../../registry/serving/server-service.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { healthCheckOf, healthRoute, judgeOptions, serviceInput } from './service-options.ts';
import type { FolkmootFastifyOptions } from './service-options.ts';

/** The state of one service that the plugin registers for a Fastify server. */
export type FastifyService = Pick<Served, 'registered' | 'registration' | 'signal'>;

declare module 'fastify' {
  interface FastifyInstance {
    /** The services of this server, by their ids. */
    folkmoot: ReadonlyMap<string, FastifyService>;
  }
}

/**
 * Registers a Fastify server as a service: `server.register(folkmoot, { registry, service: 'log' })`. The plugin adds a
 * health route, and registers the server's address as soon as the server listens. To offer several services on one
 * server, register the plugin once for each service, with a different `id` and `healthPath`.
 *
 * When you close the server, the plugin drains the instance: `resolve` stops returning the instance, but the server
 * keeps serving. The plugin waits until the other nodes know of the change and `drainGraceMs` has passed. Then the
 * server closes and is deregistered. Stopping the registry or its node also closes the server.
 *
 * @example
 * ```ts
 * import fastify from 'fastify';
 *
 * const app = fastify();
 * await app.register(folkmoot, { registry, service: 'web' });
 * await app.listen({ host: '', port: 8080 }); // All IPv4 and IPv6 addresses.
 * ```
 */
export async function folkmoot(
  server: FastifyInstance,
  options: FolkmootFastifyOptions,
): Promise<void> {
  requireRegistry(options.registry, 'register');
  const ownCheck = healthCheckOf(server, options);
  judgeOptions(server, options, ownCheck);
  // The plugin may be registered in a nested Fastify instance, for example under a prefix. The services are always
  // stored on the root instance.
  const root = outermost(server);
  const service = servedService(server, root, options, ownCheck);
  const services = new Map(root.hasDecorator('folkmoot') ? root.folkmoot : []);
  services.set(options.id ?? options.service, service);
  if (root.hasDecorator('folkmoot')) root.folkmoot = services;
  else root.decorate('folkmoot', services);

  serveHealth(server, service, options);
  if (options.deadlines === true) {
    root.addHook('onRequest', (request, reply, next) => {
      withDeadlineOf(request.raw, () => {
        keepDeadlineIn(reply.raw);
        next();
      });
    });
  }
  server.addHook('onListen', () =>
    service.register().catch((error: unknown) => {
      // Fastify gives an error of this hook only to its own logger, which is off by default.
      const [lifetime] = lifetimesOf(options.registry);
      lifetime?.log.error({ service: service.name }, `not registered: ${errorMessage(error)}`);
      throw error;
    }),
  );
  drainBeforeClose(root);
  // The program may hold a reference to Fastify's original `close` method. A call through that reference bypasses
  // `drainBeforeClose`. So this hook drains the service too.
  server.addHook('preClose', () => service.drain({ waitsFullGrace: true }));
  server.addHook('onClose', () => service.deregister());
}

function servedService(
  server: FastifyInstance,
  root: FastifyInstance,
  given: FolkmootFastifyOptions,
  ownCheck: OwnCheck | undefined,
): ServedService {
  const { registry, service } = given;
  const options = copyOf(given);
  let isClosing = false;
  server.addHook('preClose', async () => void (isClosing = true));
  // For `localhost`, Fastify may open a second server. Only the main server stops gracefully, so register that one.
  const address = (): AddressInfo => addressInfo(root.server.address());
  return new ServedService({
    service,
    options,
    lifetimes: lifetimesOf(registry),
    // Fastify ends its own `close` with a call of the Node.js server's `close`, which is graceful from here on.
    server: nodeServerOf(root.server).closer,
    log: server.log,
    address,
    register: (marked) => registry.register(marked(serviceInput(options, ownCheck, address()))),
    // Do not call `root.close` if the server is already closing. In that case a close hook may be waiting for this
    // stop. `root.close` would wait for that hook, which would be a deadlock.
    closeFramework: async () => (isClosing ? undefined : root.close()),
  });
}

function serveHealth(
  server: FastifyInstance,
  service: ServedService,
  options: FolkmootFastifyOptions,
): void {
  const path = healthRoute(options);
  if (path === undefined) return;
  // The health route is requested every few seconds, so its requests are not logged by default.
  const { logLevel = 'warn', logSerializers } = options;
  const routeOptions = { logLevel, ...(logSerializers !== undefined && { logSerializers }) };
  server.get(path, routeOptions, async (request, reply) => {
    const { code, status } = await service.health(askerOf(request.headers));
    return reply.code(code).header('cache-control', 'no-store').send({ status });
  });
}

/**
 * Wraps the `close` method of the outermost server, so that its services drain before the server closes. A close
 * hook would be too late: by the time any such hook runs, Fastify answers new requests with 503.
 */
function drainBeforeClose(root: FastifyInstance): void {
  const close = root.close.bind(root);
  const drainAndClose = async (): Promise<undefined> => {
    const { services } = nodeServerOf(root.server).closer;
    await Promise.all(Array.from(services, (service) => service.drain({ waitsFullGrace: true })));
    return close();
  };
  root.close = ((listener?: () => void) => {
    if (listener === undefined) return drainAndClose();
    drainAndClose().then(listener, listener);
    return undefined;
  }) as FastifyInstance['close'];
}

/**
 * Finds the outermost server. Inside `register`, a plugin gets a server object that inherits from the enclosing server.
 * Only the outermost server has `close` as an own property.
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

// Metadata for Fastify. `skip-override` turns off encapsulation, so the plugin applies to the parent server.
Object.assign(folkmoot, {
  [Symbol.for('skip-override')]: true,
  [Symbol.for('fastify.display-name')]: 'folkmoot',
  [Symbol.for('plugin-meta')]: { name: 'folkmoot', fastify: '5.x' },
});
