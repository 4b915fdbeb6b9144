/** `registry.serve`: registers a `node:http`, `https`, `http2` or `net` server as a service. */

import { Server } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { FolkmootError } from '../model/error.ts';
import { optionError } from '../model/option-error.ts';
import type { Registry, Served, ServiceMeta, ServiceOptions } from '../registry/api.ts';
import type { ServiceDefinition } from '../registry/service-definition.ts';
import { gracefulCloseOf } from './graceful-close.ts';
import { healthAnswer } from './health.ts';
import { deadlineInterceptor, healthInterceptor } from './interceptors.ts';
import { lifetimeOf, lifetimesOf } from './lifetime.ts';
import { healthPathDefault, judgeServeOptions } from './serve-options.ts';
import type { ServeOptions } from './serve-options.ts';
import { ServedService } from './served-service.ts';
import { addressInfo, anyAddress, ownCheckOf, serviceOptionsOf } from './server-service.ts';
import { protocolOf, trafficOf } from './traffic.ts';
import type { Interceptor } from './traffic.ts';

export async function serve(
  registry: Pick<Registry, 'register'>,
  target: string | ServiceDefinition<ServiceMeta, unknown>,
  server: Server,
  options: ServeOptions = {},
): Promise<Served> {
  const { log, judge } = lifetimeOf(registry);
  if (!(server instanceof Server)) {
    const remedy =
      'Give a server of node:http, https, http2 or net, such as what app.listen() of Express returns.';
    throw optionError('server', server, remedy);
  }
  const service = typeof target === 'string' ? target : target?.name;
  const ownCheck = await ownCheckOf(server, options);
  const optionsAt = (address = addressInfo(server.address())): ServiceOptions =>
    serviceOptionsOf(options, ownCheck, address);
  judgeServeOptions(options, true, () => judge({ ...optionsAt(anyAddress), service }));
  if (lifetimeOf(registry).isOver) throw overError(service);

  const traffic = trafficOf(server);
  const closer = gracefulCloseOf(server);
  const register = (): void => {
    served.register().catch((error: unknown) => {
      log.error({ err: error, service }, 'a server could not be registered');
    });
  };
  const untie = (): void => {
    server.off('listening', register);
    for (const interceptor of interceptors) traffic.interceptors.delete(interceptor);
  };
  const served: ServedService = new ServedService({
    service,
    options,
    lifetimes: lifetimesOf(registry),
    traffic,
    log,
    // The cast is safe, because `register` takes the same options for a service name and for a definition.
    register: () => registry.register(target as string, optionsAt()),
    close: (deadline) => closer.release(served, deadline).finally(untie),
  });
  const interceptors = interceptorsOf(server, served, options);
  for (const interceptor of interceptors) traffic.interceptors.add(interceptor);
  closer.add(served);

  // The caller may have just called `listen(port, ip)`, which sets `server.listening` asynchronously. Wait one tick.
  if (!server.listening) await nextTurn();
  if (!server.listening) {
    // Do not wait here for the server to listen. The caller may be awaiting `serve` before it calls `listen`.
    server.once('listening', register);
    return served;
  }
  try {
    await served.register();
    return served;
  } catch (error) {
    served.forget();
    closer.delete(served);
    untie();
    throw error;
  }
}

function interceptorsOf(
  server: Server,
  served: ServedService,
  { healthPath, health, deadlines }: ServeOptions,
): readonly Interceptor[] {
  if (protocolOf(server) === 'other') return [];
  const interceptors = deadlines === true ? [deadlineInterceptor] : [];
  if (healthPath === false) return interceptors;
  const route = healthInterceptor({
    path: healthPath ?? healthPathDefault,
    isPublic: healthPath !== undefined || health !== undefined,
    answer: (isOwnCheck) => healthAnswer({ health, mode: served.mode, isOwnCheck }),
  });
  return [...interceptors, route];
}

function overError(service: string): FolkmootError {
  const message = `Cannot serve ${service}: the registry is closed, or is stopping.`;
  return new FolkmootError('ERR_STATE', message, { state: 'closed' });
}
