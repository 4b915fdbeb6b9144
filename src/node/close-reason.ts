/** The value of `node.closed`. */

import type { FolkmootError } from '../model/error.ts';

/** Why a node has shut down. */
export type CloseReason =
  /** The program stopped the node. `hasLeft` tells whether the node left the cluster first. */
  | { readonly kind: 'shutdown'; readonly hasLeft: boolean }
  /** A fatal error ended the node: `ERR_NAME_CONFLICT` or `ERR_WORKER`. */
  | { readonly kind: 'failed'; readonly error: FolkmootError };
