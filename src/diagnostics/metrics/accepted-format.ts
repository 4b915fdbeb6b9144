/** Chooses the format of a metrics response from the request's `Accept` header. */

import type { TextFormat } from './text-format.ts';

/** Chooses OpenMetrics if the header `accept` ranks OpenMetrics at least as high as plain text. */
export function acceptedFormat(accept = ''): TextFormat {
  const ranges = accept.split(',').map(rangeOf);
  const qualityOf = (wanted: RegExp): number =>
    Math.max(0, ...ranges.filter(({ type }) => wanted.test(type)).map(({ quality }) => quality));
  const openMetrics = qualityOf(/^application\/openmetrics-text$/);
  return openMetrics > 0 && openMetrics >= qualityOf(/^text\/(?:plain|\*)$/)
    ? 'openmetrics'
    : 'prometheus';
}

function rangeOf(text: string): { readonly type: string; readonly quality: number } {
  const [type = '', ...parameters] = text.split(';').map((part) => part.trim().toLowerCase());
  const quality = parameters.find((one) => one.startsWith('q='))?.slice('q='.length);
  return { type, quality: quality === undefined ? 1 : Number(quality) || 0 };
}
