/** The lists that grow with the cluster, each with the cached JSON of its entries. */

import type { Member } from '../../model/members/member.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { nodeChecks, serviceChecks } from './check-shapes.ts';
import type { HealthCheck } from './check-shapes.ts';
import { EntryTexts } from './entry-texts.ts';
import { entryOf, isPassing } from './service-entry.ts';
import type { ServiceEntry } from './service-entry.ts';
import { catalogServiceShape, nodeShape } from './shapes.ts';
import type { ShapeContext } from './shapes.ts';

export interface ListTexts {
  readonly health: EntryTexts<ServiceInstance, ServiceEntry>;
  readonly catalog: EntryTexts<ServiceInstance, object>;
  readonly nodes: EntryTexts<Member, object>;
  readonly checks: EntryTexts<ServiceInstance | Member, HealthCheck>;
}

export function listTexts(context: ShapeContext): ListTexts {
  return {
    health: new EntryTexts(
      context,
      (instance: ServiceInstance) => [entryOf(instance, context)],
      (entry) => (isPassing(entry) ? 'passing' : 'other'),
    ),
    catalog: new EntryTexts(context, (instance): object[] => [
      catalogServiceShape(instance, context),
    ]),
    nodes: new EntryTexts(context, (member): object[] => [nodeShape(member, context)]),
    checks: new EntryTexts(
      context,
      (one) => ('service' in one ? serviceChecks(one, context) : nodeChecks(one, context)),
      ({ Status }) => Status,
    ),
  };
}
