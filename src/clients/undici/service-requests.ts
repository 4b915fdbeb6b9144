/** Recognises requests to services, and sends them to instances. */

import type { Dispatcher } from 'undici';

import { Chooser } from '../chooser.ts';
import type { ServiceReader } from '../client-options.ts';
import { currentDeadline, deadlineHeader, withoutDeadline } from '../deadline.ts';
import type { Deadline } from '../deadline.ts';
import { addressOf } from '../ejections.ts';
import { isRead } from '../hedging.ts';
import { requestInfo, requestOutcome } from '../request-operation.ts';
import { RetryBudget } from '../retry-budget.ts';
import { parseServiceHost } from '../service-host.ts';
import type { ServiceHost } from '../service-host.ts';
import { SilenceWatch } from '../silence-watch.ts';
import { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { beginOperation, runIn } from '../../system/operations.ts';
import { Failover } from './failover.ts';
import { replayable } from './replayable-body.ts';
import { headerOf, withHeader, withHost } from './request-headers.ts';
import type { ResolvedServiceOptions } from './service-options.ts';

type Handler = Dispatcher.DispatchHandler;

/** The options of a request to an instance. Undici supports `servername`, but its types do not declare it. */
export type InstanceOptions = Dispatcher.DispatchOptions & {
  readonly origin: string;
  readonly servername?: string;
};

/** Sends a request to an instance; `origin` is the address of the instance. */
export type SendToInstance = (
  instance: ServiceInstance,
  options: InstanceOptions,
  handler: Handler,
) => boolean;

/** The service that a URL stands for. */
export interface ServiceTarget extends ServiceHost {
  /** The host name, with the port if the URL has one. */
  readonly authority: string;
  readonly isTls: boolean;
}

export class ServiceRequests {
  readonly #options: ResolvedServiceOptions;
  readonly #chooser: Chooser;
  readonly #silences: SilenceWatch;
  readonly #budget: RetryBudget;
  #underWay = 0;

  constructor(registry: ServiceReader, options: ResolvedServiceOptions) {
    this.#options = options;
    const now = (): number => performance.now();
    this.#chooser = new Chooser(registry, options, now);
    this.#silences = new SilenceWatch(registry, options.silenceMs, now);
    this.#budget = new RetryBudget(options.retryBudget, now);
  }

  /** The service that an origin stands for; `undefined` if it is another host. */
  targetOf(origin: string | URL | undefined): ServiceTarget | undefined {
    if (origin === undefined) return undefined;
    const url = typeof origin === 'string' && URL.canParse(origin) ? new URL(origin) : origin;
    if (typeof url === 'string') return undefined;
    const target = parseServiceHost(url.hostname, this.#options.suffix);
    return target && { ...target, authority: url.host, isTls: url.protocol === 'https:' };
  }

  /**
   * Sends a request to a service, for which {@link targetOf} returned `target`. Works as a dispatcher's
   * `dispatch`.
   */
  dispatch(
    target: ServiceTarget,
    options: Dispatcher.DispatchOptions,
    { handler, send }: { readonly handler: Handler; readonly send: SendToInstance },
  ): boolean {
    const { requestsMax, replayBytesMax, retryNonIdempotent, hedging } = this.#options;
    if (this.#underWay >= requestsMax) return refuse(handler, requestsMax);
    this.#underWay += 1;
    const operation = beginOperation(() => requestInfo(options.method, target));
    const body = replayable(options.body, replayBytesMax) as Dispatcher.DispatchOptions['body'];
    const deadline = currentDeadline();
    const failover = new Failover({
      chooser: this.#chooser,
      silences: this.#silences,
      budget: this.#budget,
      target,
      key: this.#keyOf(options, target.service),
      options: body === undefined ? options : { ...options, body },
      retryNonIdempotent,
      hedging: mayHedge(options) ? hedging : undefined,
      deadline,
      send: (instance, given, attempt) => {
        const at = this.#at(instance, target, withTimeLeft(given, deadline));
        // A new connection must not inherit the deadline, because later requests use it too.
        return withoutDeadline(() => runIn(operation, () => send(instance, at, attempt)));
      },
      handler,
      onEnd: ({ error, status, instance }) => {
        this.#underWay -= 1;
        operation?.end(requestOutcome({ error, status, peer: instance }));
      },
    });
    return failover.start();
  }

  /** The options of the request to this instance. */
  #at(
    instance: ServiceInstance,
    target: ServiceTarget,
    options: Dispatcher.DispatchOptions,
  ): InstanceOptions {
    const { host, servername } = this.#options;
    const origin = `${target.isTls ? 'https' : 'http'}://${addressOf(instance)}`;
    const authority = typeof host === 'function' ? host(instance, target) : target.authority;
    const sni = typeof servername === 'function' ? servername(instance, target) : servername;
    return {
      ...options,
      origin,
      ...(host !== 'instance' && { headers: withHost(options.headers, authority) }),
      ...(target.isTls && { servername: sni ?? target.host }),
    };
  }

  #keyOf(options: Dispatcher.DispatchOptions, service: string): string | undefined {
    const { rendezvousKey: key } = this.#options;
    if (typeof key === 'function') return key(options, service);
    return key && headerOf(options.headers, key.header.toLowerCase());
  }
}

function mayHedge({ method, body, upgrade, idempotent }: Dispatcher.DispatchOptions): boolean {
  return isRead(method) && idempotent !== false && (body ?? upgrade ?? null) === null;
}

function withTimeLeft(
  options: Dispatcher.DispatchOptions,
  deadline: Deadline | undefined,
): Dispatcher.DispatchOptions {
  if (deadline === undefined) return options;
  return { ...options, headers: withHeader(options.headers, deadlineHeader, deadline.headerValue) };
}

function refuse(handler: Handler, max: number): boolean {
  const message = `${max} requests to services are under way already. Ask less often, or raise requestsMax.`;
  const error = new FolkmootError('ERR_OVERLOAD', message, { limit: 'requestsMax', max });
  // There is no attempt yet that could be paused or aborted.
  const controller = {
    aborted: false,
    paused: false,
    reason: null,
    abort: () => undefined,
    pause: () => undefined,
    resume: () => undefined,
  };
  handler.onResponseError?.(controller, error);
  return true;
}
