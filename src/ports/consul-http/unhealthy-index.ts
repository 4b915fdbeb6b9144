/** Follows which members and instances have a check in a bad state, so that listing those checks skips all the others. */

import type { Member } from '../../model/members/member.ts';
import { nameKey, nodeRecordService } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { InstanceList } from '../../registry/view/instance-list.ts';
import type { InstanceChange } from '../../registry/view/service-index.ts';

export interface CheckOwners {
  readonly members: readonly Member[];
  readonly instances: readonly ServiceInstance[];
}

export type BadStatus = 'warning' | 'critical';

export class UnhealthyIndex {
  readonly #status: BadStatus;
  readonly #members: ReadonlyMap<string, Member>;
  readonly #failed = new Set<string>();
  /** By {@link nameKey} of the service. The records of the nodes' own checks are here too. An empty list is removed. */
  readonly #byService = new Map<string, InstanceList>();

  constructor(status: BadStatus, members: ReadonlyMap<string, Member>) {
    this.#status = status;
    this.#members = members;
    for (const name of members.keys()) this.memberChanged(name);
  }

  /** All that may have a check with the status. Members are ordered by name, and instances by service, node and id. */
  get owners(): CheckOwners {
    const records = this.#byService.get(nodeRecordService)?.instances ?? [];
    const names = new Set([...this.#failed, ...records.map(({ node }) => node)]);
    const members = [...names].sort().flatMap((name) => this.#members.get(name) ?? []);
    const lists = [...this.#byService.values()]
      .filter(({ name }) => name !== nodeRecordService)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    return { members, instances: lists.flatMap(({ instances }) => instances) };
  }

  /** The check `serfHealth` of a failed member is critical. */
  memberChanged(name: string): void {
    if (this.#status === 'critical' && this.#members.get(name)?.status === 'failed')
      this.#failed.add(name);
    else this.#failed.delete(name);
  }

  instanceChanged({ before, now }: InstanceChange): void {
    if (now !== undefined && this.#isUnhealthy(now)) this.#put(now);
    else if (before !== undefined && this.#isUnhealthy(before)) this.#remove(before);
  }

  #put(instance: ServiceInstance): void {
    const key = nameKey(instance.service);
    this.#byService.getOrInsertComputed(key, () => new InstanceList()).put(instance);
  }

  #remove(instance: ServiceInstance): void {
    const key = nameKey(instance.service);
    const list = this.#byService.get(key);
    list?.remove(instance);
    if (list?.size === 0) this.#byService.delete(key);
  }

  /** Draining and maintenance show as an extra check, which is critical. */
  #isUnhealthy({ mode, checks, nodeMaintenanceReason }: ServiceInstance): boolean {
    const isOut = mode !== 'serving' || nodeMaintenanceReason !== undefined;
    if (isOut && this.#status === 'critical') return true;
    return checks.some(({ status }) => status === this.#status);
  }
}
