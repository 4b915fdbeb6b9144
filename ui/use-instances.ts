/** A hook that gives a view its instances. */

import { useLayoutEffect, useState } from 'preact/hooks';

import type { InstanceScope, LiveMessage, ShownInstance } from '../src/ports/ui/protocol.ts';
import type { ShownCluster } from './cluster.ts';
import { useAnswer } from './use-answer.ts';
import type { Loaded } from './use-answer.ts';
import { ViewInstances } from './view-instances.ts';

/** `scope` must stay the same while the component is mounted. */
export function useInstances(cluster: ShownCluster, scope: InstanceScope): Loaded<ViewInstances> {
  const [instances] = useState(() => new ViewInstances(scope));
  // A layout effect runs before the request is sent, so no change is missed.
  useLayoutEffect(() => {
    const listener = (message: LiveMessage): void => instances.apply(message);
    cluster.listeners.add(listener);
    return () => void cluster.listeners.delete(listener);
  }, []);
  const loaded = useAnswer<readonly ShownInstance[]>('instances', scope, 0, cluster.starts);
  if (loaded.value !== undefined && loaded.cause === cluster.starts) instances.load(loaded.value);
  return { ...loaded, value: instances.isLoaded ? instances : undefined };
}
