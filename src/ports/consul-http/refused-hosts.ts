/** Logs the host names that the port refuses, because many clients show only "Forbidden", and not the reason. */

import type { NodeLogger } from '../../node/logger.ts';

/** Maximum number of refused host names that are logged. Any client can make up more. */
const refusedHostsMax = 16;

/** Maximum length of a logged host name. No name in DNS is longer. */
const hostLengthMax = 253;

/** Returns a function that warns once for each host name. */
export function refusedHostLog(log: NodeLogger): (host: string) => void {
  const logged = new Set<string>();
  return (name) => {
    const host = name.slice(0, hostLengthMax).replaceAll(/[^ -~]/g, '?');
    if (logged.has(host) || logged.size >= refusedHostsMax) return;
    logged.add(host);
    log.warn(
      { host },
      'the HTTP port has refused a request for its Host header: if the name is yours, add it to http_hosts (in a program, to the option hosts), or let the client use an IP address or a token',
    );
  };
}
