/** The public exports of `folkmoot/net`, which connects a socket to a service by name. */

export { createSocket } from './connect.ts';

export type { ClientOptions, ServiceReader } from '../client-options.ts';
export type { ConnectOptions } from './connect.ts';
export type { ServiceSocket, ServiceSocketMembers } from './service-socket.ts';
export type {
  FailurePercentageEjection,
  LatencyEjection,
  OutlierDetectionOptions,
} from '../outliers/outlier-options.ts';
export type { RetryBudgetOptions } from '../routing/retry-budget.ts';
export type { SlowStartOptions } from '../balancing/slow-start.ts';
export type { ZonePreferenceOptions } from '../balancing/zone-preference.ts';
