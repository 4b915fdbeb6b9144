/** What the page is about. */

import type { FolkmootNode } from '../../node/api.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';

export interface UiSources {
  readonly node: FolkmootNode;
  readonly registry: ServiceRegistry;
  readonly datacenter: string;
}
