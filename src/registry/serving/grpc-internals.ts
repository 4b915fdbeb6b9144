/** Reads the two private fields of a grpc-js server that no public method replaces. Either one may be missing. */

import { Server } from 'node:net';

/** The HTTP/2 servers that listen for a gRPC server, or `undefined` if this version of grpc-js does not show them. */
export function listenersOf(server: object): readonly Server[] | undefined {
  return keysOf(server, 'http2Servers')?.filter(
    (listener): listener is Server => listener instanceof Server && listener.listening,
  );
}

/** The names of the gRPC services that the server implements, such as `shop.Prices`. */
export function servicesOf(server: object): readonly string[] {
  const names = keysOf(server, 'handlers')?.map((path) => String(path).split('/')[1] ?? '');
  return [...new Set(names)];
}

function keysOf(server: object, field: string): readonly unknown[] | undefined {
  const map: unknown = Reflect.get(server, field);
  return map instanceof Map ? [...map.keys()] : undefined;
}
