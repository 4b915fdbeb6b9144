/** An HTTPS agent whose requests may give an IP address as their `servername`. */

import { Agent } from 'node:https';

import { tlsName } from '../../system/network/tls-name.ts';

type Connect = Agent['createConnection'];

/**
 * Applies {@link tlsName} to each new connection. If a request brought those options, Node.js would not keep its
 * connection. This way, it also keeps the connections and TLS sessions for different addresses apart.
 */
export class TlsAgent extends Agent {
  override createConnection(...[options, done]: Parameters<Connect>): ReturnType<Connect> {
    const { servername } = options;
    return super.createConnection({ ...options, ...(servername && tlsName(servername)) }, done);
  }
}
