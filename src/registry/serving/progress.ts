/** Reports a server's progress with requests, so that its checks do not take it for hung while it is only busy. */

import { EventEmitter } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http2';
import type { Server } from 'node:net';

import { thisThread } from '../../system/time/heartbeat.ts';
import { handlerOf } from './grpc-internals.ts';
import type { Handler } from './grpc-internals.ts';
import { protocolOf, requestEvents } from './traffic.ts';
import type { Interceptor } from './traffic.ts';

const connectionEvents = new Set(['connection', 'secureConnection']);

export function progressInterceptor(server: Server): Interceptor {
  const isHttp = protocolOf(server) !== 'other';
  return (event, [first, second], next) => {
    if (requestEvents.includes(event)) followRequest(second);
    else if (event === 'stream') followRequest(first);
    else if (event === 'upgrade') followConnection(second);
    else if (!isHttp && connectionEvents.has(event)) followConnection(first);
    return next();
  };
}

const followedHandlers = new WeakSet<Handler>();

/**
 * grpc-js first reads all calls that have arrived on a connection, and then runs their handlers in a row. No stream has
 * an event meanwhile, so the handlers themselves must report.
 */
export function grpcProgressInterceptor(server: object): Interceptor {
  return (event, [stream, headers], next) => {
    if (event === 'stream') {
      followRequest(stream);
      const handler = handlerOf(server, (headers as IncomingHttpHeaders)[':path']);
      if (handler !== undefined && !followedHandlers.has(handler)) followHandler(handler);
    }
    return next();
  };
}

function followHandler(handler: Handler): void {
  followedHandlers.add(handler);
  const { func } = handler;
  handler.func = (call, answer) => {
    progressed();
    if (answer === undefined) return func.call(handler, call);
    return func.call(handler, call, (...result) => {
      progressed();
      answer(...result);
    });
  };
}

function progressed(): void {
  thisThread.progressed();
}

/** A handler may do its work at once, or after it has waited for something. So the end counts as well. */
function followRequest(response: unknown): void {
  progressed();
  if (response instanceof EventEmitter) response.on('close', progressed);
}

/** In other protocols, each piece of data counts as a request. */
function followConnection(socket: unknown): void {
  progressed();
  if (!(socket instanceof EventEmitter)) return;
  // A `data` listener would start the flow of data before the application is ready for it.
  const emit = socket.emit.bind(socket) as (event: string, ...args: unknown[]) => boolean;
  socket.emit = (event: string, ...args: unknown[]): boolean => {
    if (event === 'data') progressed();
    return emit(event, ...args);
  };
}
