/** The sources of the data that the web page shows. */

import type { FolkmootNode } from '../../node/api.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';

export interface UiSources {
  readonly node: FolkmootNode;
  readonly registry: ServiceRegistry;
  readonly datacenter: string;
}
