/** The strategies that order instances. */

import type { strategies } from '../../model/services/strategies.ts';

/**
 * The order in which `resolve` returns instances:
 *
 * - `random`: uniformly shuffled.
 * - `round-robin`: each call starts with the next instance. Each service and set of filters has its own counter.
 * - `weighted`: shuffled so that instances with a higher weight tend to come first. Weight 0 comes last.
 * - `least-rtt`: nearest first, measured from this node or from `near`. Instances at an unknown distance come last.
 * - `rendezvous`: by a hash of `key`, in the same order on every node. When an instance is added or removed, as few
 *   keys as possible get a different instance.
 * - `zone-first`: instances in this node's zone first. Each of the two parts is shuffled. If `near` is given, each
 *   part is sorted by round-trip time instead.
 */
export type Strategy = (typeof strategies)[number];
