/**
 * The response header with which a stopping HTTP/2 server asks for a new connection, as `Connection: close` does in
 * HTTP/1. A GOAWAY would refuse the requests that cross it.
 */
export const drainingHeader = 'folkmoot-draining';
