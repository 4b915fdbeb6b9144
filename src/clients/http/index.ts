/** The public exports of `folkmoot/http`, which calls services by name with `node:http` and `node:https`. */

export {
  timeLeftMs,
  withDeadline,
  withDeadlineOf,
  withoutDeadline,
} from '../../system/requests/deadline.ts';
export { hedgedGet } from './hedged-get.ts';
export { RegistryAgent } from './registry-agent.ts';
export { RegistryHttpsAgent } from './registry-https-agent.ts';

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
export type { HedgedGetOptions } from './hedged-get.ts';
export type { RegistryAgentOptions } from './registry-agent.ts';
export type { RegistryHttpsAgentOptions } from './registry-https-agent.ts';
export type { ServiceSocketOptions } from './agent-options.ts';
export type { OnSocket } from './service-sockets.ts';
