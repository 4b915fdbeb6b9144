/** Represents a service origin such as `http://log.service.folkmoot`, and builds the requests to its instances. */

import { isIP } from 'node:net';

import type { Dispatcher } from 'undici';

import { addressOf } from '../routing/address-of.ts';
import type { Upstream } from '../routing/upstream.ts';
import { deadlineHeader } from '../../system/requests/deadline.ts';
import type { Deadline } from '../../system/requests/deadline.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { headerOf, withHeader, withHost } from './request-headers.ts';
import type { ResolvedServiceOptions } from './service-options.ts';

type Options = Dispatcher.DispatchOptions;

/** The options of a request to an instance. Undici's types do not declare `allowH2`. */
export type InstanceOptions = Options & { origin: string; allowH2?: boolean };

export class ServiceOrigin {
  readonly upstream: Upstream;
  readonly #options: ResolvedServiceOptions;
  /** The host name, with the port if the URL has one. */
  readonly #authority: string;
  readonly #isTls: boolean;
  readonly #instanceOrigins = new WeakMap<ServiceInstance, string>();

  constructor(url: URL, upstream: Upstream, options: ResolvedServiceOptions) {
    this.upstream = upstream;
    this.#options = options;
    this.#authority = url.host;
    this.#isTls = url.protocol === 'https:';
  }

  /** The request's key for rendezvous hashing, if it has one. */
  rendezvousKeyOf(request: Options): string | undefined {
    const { rendezvousKey: key } = this.#options;
    if (typeof key === 'function') return key(request, this.upstream.target.service);
    return key && headerOf(request.headers, key.header.toLowerCase());
  }

  /** The options for one attempt. `request` comes from `snapshotOf`. `body` replaces the body of the request. */
  optionsFor(
    instance: ServiceInstance,
    request: Options,
    body: unknown,
    deadline: Deadline | undefined,
  ): InstanceOptions {
    const { host } = this.#options;
    const { target } = this.upstream;
    const options = { ...request } as InstanceOptions;
    options.origin = this.#originOf(instance);
    if (body !== request.body) options.body = body as NonNullable<Options['body']>;
    if (deadline !== undefined) {
      options.headers = withHeader(options.headers, deadlineHeader, deadline.headerValue);
    }
    if (host !== 'instance') {
      const authority = host === 'service' ? this.#authority : host(instance, target);
      options.headers = withHost(options.headers, authority);
    }
    // Sets a server name even for plain HTTP. Otherwise undici wastes time deriving the name from the `Host` header.
    options.servername = (this.#isTls && this.#servernameOf(instance, request)) || target.host;
    return options;
  }

  /** The name for the certificate, if it is not the host name in the URL. A request's own choice comes first. */
  #servernameOf(instance: ServiceInstance, request: Options): string | undefined {
    const { servername } = this.#options;
    const name =
      request.servername ||
      (typeof servername === 'function' ? servername(instance, this.upstream.target) : servername);
    if (name) return name;
    const host = headerOf(request.headers, 'host')?.replace(/:\d*$/, '');
    return host?.startsWith('[') || isIP(host ?? '') !== 0 ? undefined : host;
  }

  #originOf(instance: ServiceInstance): string {
    const known = this.#instanceOrigins.get(instance);
    if (known !== undefined) return known;
    const origin = `${this.#isTls ? 'https' : 'http'}://${addressOf(instance)}`;
    this.#instanceOrigins.set(instance, origin);
    return origin;
  }
}
