/** Gives gRPC calls the deadline of the work that makes them. */

import { InterceptingCall } from '@grpc/grpc-js';
import type { InterceptorOptions, NextCall } from '@grpc/grpc-js';

import { timeLeftMs } from '../deadline.ts';

/**
 * For the option `interceptors` of a client: calls inside `withDeadline` get that deadline, unless their own is
 * earlier. gRPC passes it on to the server.
 */
export function deadlineInterceptor(options: InterceptorOptions, next: NextCall): InterceptingCall {
  const deadline = Math.min(Number(options.deadline ?? Infinity), Date.now() + timeLeftMs());
  return new InterceptingCall(next({ ...options, deadline }));
}
