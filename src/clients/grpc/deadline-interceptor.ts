/** Applies the deadline of `withDeadline` to gRPC calls. */

import { InterceptingCall } from '@grpc/grpc-js';
import type { InterceptorOptions, NextCall } from '@grpc/grpc-js';

import { timeLeftMs } from '../../system/requests/deadline.ts';

/**
 * Applies the deadline from `withDeadline` to a gRPC client's calls. Pass this function in the client's `interceptors`
 * option. If a call also has its own deadline, the earlier deadline applies.
 */
export function deadlineInterceptor(options: InterceptorOptions, next: NextCall): InterceptingCall {
  const deadline = Math.min(Number(options.deadline ?? Infinity), Date.now() + timeLeftMs());
  return new InterceptingCall(next({ ...options, deadline }));
}
