/** Tells HTTP/2 clients to leave a stopping server. If workers share a port, the registry cannot tell them which connection. */

import type { OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';

import { formatAddress, unmapIp } from '../../model/addresses/address.ts';
import { drainingHeader } from '../../model/services/draining-header.ts';
import type { Interceptor, Traffic } from './traffic.ts';

export function drainingInterceptor(traffic: Traffic): Interceptor {
  return (event, args, next) => {
    if (event === 'stream' && traffic.isDraining) addHeader(args[0] as ServerHttp2Stream);
    return next();
  };
}

function addHeader(stream: ServerHttp2Stream): void {
  const { localAddress = '', localPort = 0 } = stream.session?.socket ?? {};
  const address = formatAddress({ ip: unmapIp(localAddress), port: localPort });
  const respond = stream.respond.bind(stream);
  stream.respond = (headers?: OutgoingHttpHeaders | readonly string[], options?: object) => {
    // Node.js also takes a flat list of names and values.
    const extended = Array.isArray(headers)
      ? [...(headers as string[]), drainingHeader, address]
      : { ...(headers as OutgoingHttpHeaders), [drainingHeader]: address };
    respond(extended, options);
  };
}
