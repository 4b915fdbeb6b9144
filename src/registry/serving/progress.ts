/** Reports a server's progress with requests, so that its checks do not take it for hung while it is only busy. */

import { EventEmitter } from 'node:events';
import type { Server } from 'node:net';

import { thisThread } from '../../system/heartbeat.ts';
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
