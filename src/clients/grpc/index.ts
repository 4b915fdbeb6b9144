/** The public exports of `folkmoot/grpc`, which calls services by name with `@grpc/grpc-js`. */

export {
  timeLeftMs,
  withDeadline,
  withDeadlineOf,
  withoutDeadline,
} from '../../system/requests/deadline.ts';
export { deadlineInterceptor } from './deadline-interceptor.ts';
export { folkmootResolver, registerResolver } from './resolver.ts';

export type { ServedRequest } from '../../system/requests/deadline.ts';
export type {
  FailurePercentageEjection,
  LatencyEjection,
  OutlierDetectionOptions,
} from '../outliers/outlier-options.ts';
export type { SlowStartOptions } from '../balancing/slow-start.ts';
export type { ZonePreferenceOptions } from '../balancing/zone-preference.ts';
export type { ResolverOptions } from './resolver.ts';
export type { ClientOptions, ServiceReader } from '../client-options.ts';
export type { RetryBudgetOptions } from '../routing/retry-budget.ts';
