/** The public exports of `folkmoot/net`, which connects a socket to a service by name. */

export { connect, createSocket } from './connect.ts';

export type { ServiceReader } from '../client-options.ts';
export type { ConnectOptions } from './connect.ts';
export type { ServiceSocket, ServiceSocketMembers } from './service-socket.ts';
