/** The cluster as a reader on another machine sees it without a token: without the texts of `health` functions. */

import type { ConsulCluster } from './cluster.ts';
import { listTexts } from './list-texts.ts';
import { ResponseCache } from './response-cache.ts';

/** The view has caches of its own, so that no cached response and no filter can reveal a text. It shares all else. */
export function strangerViewOf(cluster: ConsulCluster): ConsulCluster {
  const context = { ...cluster.context, isForStranger: true };
  const differing: Partial<ConsulCluster> = {
    context,
    texts: listTexts(context),
    cache: new ResponseCache(cluster.indexes, context.own),
    // These methods use private fields, which an object does not inherit.
    passes: cluster.passes.bind(cluster),
    withChecksIn: cluster.withChecksIn.bind(cluster),
  };
  return Object.assign(Object.create(cluster) as ConsulCluster, differing);
}
