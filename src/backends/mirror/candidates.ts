/** Which of several mirrors works: the one that has run longest. They see each other as a service on the target. */

import type { ServiceInput, ServiceInstance } from '../../registry/api.ts';
import { mirrorService } from '../../registry/comparison.ts';

export interface MirrorCandidate {
  readonly name: string;
  /** Mirrors that do the same work are of one group. */
  readonly group: string;
  /** When it was started, in milliseconds since the Unix epoch. */
  readonly since: number;
}

/** A mirror listens on no port, but agents before 0.3.0 need one. This one is reserved, and nobody uses it. */
const noPort = 1;

export function candidateInput({ name, group, since }: MirrorCandidate): ServiceInput {
  const meta = { group, since: `${since}` };
  return { service: mirrorService, id: `${mirrorService}/${name}`, port: noPort, meta };
}

/** The name of the mirror of this group that is to work; `undefined`: the target shows none yet. */
export function chosenMirror(
  target: readonly ServiceInstance[],
  group: string,
): string | undefined {
  const candidates = target
    .filter((instance) => isCandidate(instance) && instance.meta['group'] === group)
    .map((instance) => ({ name: nameOf(instance), since: Number(instance.meta['since']) }));
  const [first] = candidates.toSorted(
    (a, b) => a.since - b.since || (a.name < b.name ? -1 : Number(a.name > b.name)),
  );
  return first?.name;
}

/** The names of all mirrors that run, of any group. */
export function candidateNames(target: readonly ServiceInstance[]): readonly string[] {
  return target.filter(isCandidate).map(nameOf);
}

function isCandidate({ service, status, nodeStatus, isStale }: ServiceInstance): boolean {
  return service === mirrorService && status !== 'critical' && (nodeStatus !== 'failed' || isStale);
}

function nameOf({ id }: ServiceInstance): string {
  return id.slice(mirrorService.length + 1);
}
