/** Reads the two private fields of a grpc-js server that no public method replaces. Either one may be missing. */

import { Server } from 'node:net';

/** Names the private fields that this version of grpc-js lacks, in a sentence. `undefined` if it has both. */
export function missingFieldsOf(server: object): string | undefined {
  const missing = ['http2Servers', 'handlers'].filter(
    (field) => keysOf(server, field) === undefined,
  );
  if (missing.length === 0) return undefined;
  return `This version of @grpc/grpc-js lacks a private field that Folkmoot reads (${missing.join(', ')}).`;
}

/** The HTTP/2 servers that listen for a gRPC server, or `undefined` if this version of grpc-js does not show them. */
export function listenersOf(server: object): readonly Server[] | undefined {
  return keysOf(server, 'http2Servers')?.filter(
    (listener): listener is Server => listener instanceof Server && listener.listening,
  );
}

/** Calls `added` whenever the server has got another listener. */
export function onListenerAdded(server: object, added: () => void): void {
  const listeners: unknown = Reflect.get(server, 'http2Servers');
  if (!(listeners instanceof Map)) return;
  const set = listeners.set.bind(listeners);
  listeners.set = (key, value) => {
    queueMicrotask(added);
    return set(key, value);
  };
}

/** The names of the gRPC services that the server implements, such as `shop.Prices`. */
export function servicesOf(server: object): readonly string[] {
  const names = keysOf(server, 'handlers')?.map((path) => String(path).split('/')[1] ?? '');
  return [...new Set(names)];
}

/** The entry of one method. The server reads `func` for each call. */
export interface Handler {
  func: (this: unknown, call: unknown, answer?: (...result: unknown[]) => void) => unknown;
}

export function handlerOf(server: object, path: unknown): Handler | undefined {
  const handlers: unknown = Reflect.get(server, 'handlers');
  const handler =
    handlers instanceof Map ? (handlers.get(path) as Partial<Handler> | undefined) : undefined;
  return typeof handler?.func === 'function' ? (handler as Handler) : undefined;
}

function keysOf(server: object, field: string): readonly unknown[] | undefined {
  const map: unknown = Reflect.get(server, field);
  return map instanceof Map ? [...map.keys()] : undefined;
}
