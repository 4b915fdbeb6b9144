/** The public exports of `folkmoot/undici`. They let undici and `fetch` reach a service by its name. */

export {
  timeLeftMs,
  withDeadline,
  withDeadlineOf,
  withoutDeadline,
} from '../../system/requests/deadline.ts';
export { registryDispatcher } from './registry-dispatcher.ts';
export { registryInterceptor } from './registry-interceptor.ts';

export type { ClientOptions, ServiceReader } from '../client-options.ts';
export type { ServedRequest } from '../../system/requests/deadline.ts';
export type { HedgingOptions } from '../routing/hedging.ts';
export type {
  FailurePercentageEjection,
  LatencyEjection,
  OutlierDetectionOptions,
} from '../outliers/outlier-options.ts';
export type { SlowStartOptions } from '../balancing/slow-start.ts';
export type { ZonePreferenceOptions } from '../balancing/zone-preference.ts';
export type { RetryBudgetOptions } from '../routing/retry-budget.ts';
export type { ServiceHost } from '../routing/service-host.ts';
export type { RegistryDispatcher, RegistryDispatcherOptions } from './registry-dispatcher.ts';
export type { RegistryInterceptorOptions } from './service-options.ts';
