/**
 * The parts of grpc-js that the client uses, and that its `experimental` API does not export: a subchannel's
 * `createCall`, and the call that it returns. grpc-js has no public hook that sees a call together with its connection.
 * If one of these parts is missing, calls are still balanced over the instances, but they are not monitored.
 */

import { status } from '@grpc/grpc-js';
import type { experimental } from '@grpc/grpc-js';

export type Subchannel = experimental.SubchannelInterface;
export type RealSubchannel = ReturnType<Subchannel['getRealSubchannel']>;
export type CreateCall = RealSubchannel['createCall'];
export type CallListener = Parameters<CreateCall>[3];
export type Call = ReturnType<CreateCall>;

/**
 * Returns a subchannel whose calls are created by the result of `wrap`. The original is not modified, since other
 * channels may share it.
 */
export function withCreateCall(
  subchannel: Subchannel,
  wrap: (original: CreateCall) => CreateCall,
): Subchannel {
  const real = subchannel.getRealSubchannel();
  if (typeof real.createCall !== 'function') return subchannel;
  const createCall = { value: wrap(real.createCall.bind(real)) };
  const wrapped: unknown = Object.create(real, { createCall });
  return Object.create(subchannel, { getRealSubchannel: { value: () => wrapped } }) as Subchannel;
}

/** Calls `listener` with the size of each message that the call sends. Returns `false` if that is not possible. */
export function onMessageSent(call: Call, listener: (bytes: number) => void): boolean {
  if (typeof call.sendMessageWithContext !== 'function') return false;
  const send = call.sendMessageWithContext.bind(call);
  call.sendMessageWithContext = (context, message) => {
    listener(message.length);
    send(context, message);
  };
  return true;
}

export function endAsUnavailable(call: Call, details: string): void {
  if (typeof call.cancelWithStatus !== 'function') return;
  call.cancelWithStatus(status.UNAVAILABLE, details);
}
