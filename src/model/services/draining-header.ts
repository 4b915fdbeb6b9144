/**
 * The response header with which a stopping HTTP/2 server asks for a new connection, as `Connection: close` does in
 * HTTP/1. A GOAWAY would refuse the requests that cross it. The value is the server's `ip:port`, because a gateway may pass
 * the header on to its own callers.
 */
export const drainingHeader = 'folkmoot-draining';
