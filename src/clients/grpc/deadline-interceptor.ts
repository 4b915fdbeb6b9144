/** Applies the deadline of `withDeadline` to gRPC calls. */

import { InterceptingCall } from '@grpc/grpc-js';
import type { InterceptorOptions, NextCall } from '@grpc/grpc-js';

import { timeLeftMs } from '../deadline.ts';

/**
 * Pass this function in a client's `interceptors` option. `withDeadline` then applies to the client's calls. If a call
 * also has its own deadline, the earlier deadline applies.
 */
export function deadlineInterceptor(options: InterceptorOptions, next: NextCall): InterceptingCall {
  const deadline = Math.min(Number(options.deadline ?? Infinity), Date.now() + timeLeftMs());
  return new InterceptingCall(next({ ...options, deadline }));
}
