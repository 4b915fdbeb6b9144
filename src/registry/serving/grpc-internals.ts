/** Reads the two private fields of a grpc-js server that no public method replaces. Either one may be missing. */

import { Server } from 'node:net';

/** The HTTP/2 servers that listen for a gRPC server, or `undefined` if this version of grpc-js does not show them. */
export function listenersOf(server: object): readonly Server[] | undefined {
  return keysOf(server, 'http2Servers')?.filter(
    (listener): listener is Server => listener instanceof Server && listener.listening,
  );
}

/** Whether the server implements a gRPC service, such as `shop.Prices`. */
export function implementsService(server: object, name: string): boolean {
  const isOfService = (path: unknown): boolean => String(path).startsWith(`/${name}/`);
  return keysOf(server, 'handlers')?.some(isOfService) ?? false;
}

function keysOf(server: object, field: string): readonly unknown[] | undefined {
  const map: unknown = Reflect.get(server, field);
  return map instanceof Map ? [...map.keys()] : undefined;
}
