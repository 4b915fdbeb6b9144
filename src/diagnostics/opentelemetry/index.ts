/** The public exports of `folkmoot/opentelemetry`: metrics and spans through `@opentelemetry/api`. */

export { exportMetrics } from './export-metrics.ts';
export { exportSpans } from './export-spans.ts';

export type { DisposableFunction } from '../../utils/disposable-function.ts';
