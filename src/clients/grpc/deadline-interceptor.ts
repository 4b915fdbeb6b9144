/** Applies the deadline of `withDeadline` to gRPC calls. */

import { InterceptingCall } from '@grpc/grpc-js';
import type { InterceptorOptions, NextCall } from '@grpc/grpc-js';

import { timeLeftMs } from '../deadline.ts';

/**
 * Pass this function in a client's `interceptors` option. A call inside `withDeadline` then gets that deadline, unless
 * the call has an earlier deadline of its own.
 */
export function deadlineInterceptor(options: InterceptorOptions, next: NextCall): InterceptingCall {
  const deadline = Math.min(Number(options.deadline ?? Infinity), Date.now() + timeLeftMs());
  return new InterceptingCall(next({ ...options, deadline }));
}
