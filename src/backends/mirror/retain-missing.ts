/**
 * Keeps the known instances listed for a while after an agent restarts. Otherwise the instances would be missing until
 * the new agent process has learned the cluster's services.
 */

import { Observable } from 'rxjs';

import type { ServiceInstance } from '../../registry/api.ts';
import type { InstancesResponse } from '../../ports/rpc/extensions/registry-commands.ts';
import type { Snapshot } from './registry-adapter.ts';

export function retainMissing(
  answer$: Observable<InstancesResponse>,
  graceMs: number,
): Observable<Snapshot> {
  return new Observable((subscriber) => {
    let latest: InstancesResponse | undefined;
    let retained: readonly ServiceInstance[] = [];
    let timer: NodeJS.Timeout | undefined;
    const emit = ({ instances, outdated }: InstancesResponse): void => {
      const present = new Set(instances.map(instanceKeyOf));
      retained = retained.filter((instance) => !present.has(instanceKeyOf(instance)));
      subscriber.next({ instances: [...instances, ...retained], outdated });
    };
    const subscription = answer$.subscribe({
      next: (answer) => {
        if (latest !== undefined && latest.startedAt !== answer.startedAt) {
          retained = [...latest.instances, ...retained].map((instance) => ({
            ...instance,
            isStale: true,
          }));
          clearTimeout(timer);
          timer = setTimeout(() => {
            retained = [];
            emit(latest ?? answer);
          }, graceMs);
        }
        latest = answer;
        emit(answer);
      },
      error: (error: unknown) => subscriber.error(error),
      complete: () => subscriber.complete(),
    });
    return () => {
      clearTimeout(timer);
      subscription.unsubscribe();
    };
  });
}

function instanceKeyOf({ node, id }: ServiceInstance): string {
  return JSON.stringify([node, id]);
}
