/** How far the limits on one node's services can be raised, so that no message advises the impossible. */

import { catalogueBounds } from './catalogue-message.ts';

/** These are also the defaults. */
export const highestNodeLimits = {
  recordBytesMax: catalogueBounds.recordBytesMax,
  servicesPerNodeMax: catalogueBounds.servicesMax,
  nodeBytesMax: 4 * 1024 * 1024,
};

/** Whether a higher `limit` could admit `value`. */
export function raisingHelps(
  limit: keyof typeof highestNodeLimits | 'catalogueBytesMax',
  value: number,
): boolean {
  return limit === 'catalogueBytesMax' || value <= highestNodeLimits[limit];
}
