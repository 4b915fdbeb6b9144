/** Formats an instance for `health/service`: the service, its node, and the checks of both. */

import type { ServiceInstance } from '../../registry/api.ts';
import { nodeChecks, serviceChecks } from './check-shapes.ts';
import type { HealthCheck } from './check-shapes.ts';
import { nodeServiceShape, nodeShape } from './shapes.ts';
import type { ShapeContext } from './shapes.ts';

export interface ServiceEntry {
  readonly Node: ReturnType<typeof nodeShape> | null;
  readonly Service: ReturnType<typeof nodeServiceShape>;
  readonly Checks: readonly HealthCheck[];
}

export function entryOf(instance: ServiceInstance, context: ShapeContext): ServiceEntry {
  const member = context.member(instance.node);
  return {
    Node: member === undefined ? null : nodeShape(member, context),
    Service: nodeServiceShape(instance, context),
    Checks: [
      ...(member === undefined ? [] : nodeChecks(member, context, instance.isStale)),
      ...serviceChecks(instance, context),
    ],
  };
}

export function isPassing({ Checks }: ServiceEntry): boolean {
  return Checks.every(({ Status }) => Status === 'passing');
}
