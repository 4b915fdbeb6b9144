/** One instance in the view of its service: a row, and its checks below that. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import { placeOf } from '../src/model/services/place.ts';
import { avoidanceText } from '../src/model/services/avoidance.ts';
import { instanceStatusOf, problemOf } from '../src/model/services/service-summary.ts';
import { formatAge, problemAgeMs } from '../src/model/services/status-history.ts';
import type { OutputsResponse } from '../src/model/services/status-history.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { Avoided, callerListText } from './callers.tsx';
import type { Callers } from './callers.tsx';
import type { ShownCluster } from './cluster.ts';
import { checkText, LastResults, Outputs, withoutColours } from './outputs.tsx';
import { Mark, NodeLink, pairText, Tags } from './parts.tsx';
import { unloaded } from './use-answer.ts';
import type { Loaded } from './use-answer.ts';
import type { ViewInstances } from './view-instances.ts';

/** What the owners have answered, by the place of the instance. */
export type Answers = ReadonlyMap<string, Loaded<OutputsResponse>>;

export interface RowSources {
  readonly cluster: ShownCluster;
  readonly instances: ViewInstances;
  readonly callers: Callers | undefined;
}

/** The records whose checks explain an instance's status: its own, and its node's if one of those fails. */
export function checkedOf(
  instance: ShownInstance,
  instances: ViewInstances,
): readonly ShownInstance[] {
  const ofNode = instance.nodeHealth && instances.nodeRecord(instance.node);
  return ofNode ? [instance, ofNode] : [instance];
}

export function isOpenAtFirst(instance: ShownInstance): boolean {
  const { checks, nodeHealth, nodeStatus } = instance;
  const hasChecks = checks.length > 0 || nodeHealth !== undefined;
  return problemOf(instance) !== '' && hasChecks && nodeStatus !== 'failed';
}

/** All that the rows of an instance show, for the search. */
export function rowText(
  instance: ShownInstance,
  { cluster, instances, callers }: RowSources,
  answers: Answers | undefined,
): string {
  const { node, id, address, taggedAddresses } = instance;
  const checked = checkedOf(instance, instances);
  return [
    instanceStatusOf(instance),
    ageText(instance, answers?.get(placeOf(instance)), cluster),
    instance.maintenanceReason || instance.nodeMaintenanceReason,
    callersText(instance, cluster),
    callerListText((instance.avoidance && callers?.get(placeOf(instance))) ?? []),
    node,
    id,
    address,
    ...taggedAddresses.map(([name, tagged]) => `${name}: ${tagged}`),
    checksText(instance, checked) || 'none',
    ...tagsOf(instance),
    ...checked.flatMap((one) =>
      // A search for `passing` must not find a critical instance by another of its checks.
      one.checks.map(
        ({ name, status }) => `${status === 'passing' ? '' : status} ${checkText(one, name)}`,
      ),
    ),
    ...checked
      .flatMap((one) => answers?.get(placeOf(one))?.value?.outputs ?? [])
      .map(({ kind, output }) => `${kind} ${withoutColours(output)}`),
  ].join(' ');
}

function callersText({ avoidance }: ShownInstance, cluster: ShownCluster): string {
  return avoidance === undefined ? '' : avoidanceText(avoidance, cluster.now());
}

/** Says how long a troubled instance has had its status. Returns `''` if that is unknown. */
function ageText(
  instance: ShownInstance,
  loaded: Loaded<OutputsResponse> | undefined,
  cluster: ShownCluster,
): string {
  const member = cluster.member(instance.node);
  // An age would stand still while no answers arrive.
  const history = loaded?.error === undefined ? loaded?.value?.history : undefined;
  const ageMs =
    member?.status === 'failed'
      ? cluster.now() - member.since
      : problemAgeMs(instanceStatusOf(instance), history);
  return ageMs === undefined ? '' : `for ${formatAge(ageMs)}`;
}

interface InstanceProps extends RowSources {
  readonly instance: ShownInstance;
  readonly answers: Answers;
  readonly isOpen: boolean;
  readonly choose: (isOpen: boolean) => void;
}

export function InstanceRows({
  instance,
  cluster,
  instances,
  callers,
  answers,
  isOpen,
  choose,
}: InstanceProps): JSX.Element {
  const { node, id, service, maintenanceReason, nodeMaintenanceReason } = instance;
  const reason = maintenanceReason || nodeMaintenanceReason;
  const checked = checkedOf(instance, instances);
  const checks = checksText(instance, checked);
  const [, ofNode] = checked;
  const [own = unloaded, nodes = unloaded] = checked.map((one) => answers.get(placeOf(one)));
  const age = ageText(instance, own, cluster);
  const avoidance = callersText(instance, cluster);
  const avoiding = callers?.get(placeOf(instance));
  // Each batch of answers renders the whole view. Preact skips the rows that return the same element again.
  return useMemo(
    () => (
      <>
        <tr class={isOpen || avoidance ? 'open' : ''}>
          <td class="status">
            <InstanceMark instance={instance} />
            {age && <div class="also age">{age}</div>}
            {reason && <div class="also reason">{reason}</div>}
            {avoidance && <div class="also reason">{avoidance}</div>}
          </td>
          <th scope="row">
            <NodeLink name={node} />
            {id !== service && <span class="also"> {id}</span>}
          </th>
          <Addresses instance={instance} />
          <td class="checks">
            {checks === '' ? (
              <span class="also">none</span>
            ) : (
              <button type="button" aria-expanded={isOpen} onClick={() => choose(!isOpen)}>
                {checks}
              </button>
            )}
          </td>
          <td class="tags">
            <Tags tags={tagsOf(instance)} />
          </td>
        </tr>
        {avoidance && (
          <tr class={isOpen ? 'detail open' : 'detail'}>
            <td colSpan={5}>
              <Avoided instance={instance} callers={avoiding} />
            </td>
          </tr>
        )}
        {isOpen && (
          <tr class="detail">
            <td colSpan={5}>
              {instance.checks.length > 0 && <Results instance={instance} loaded={own} />}
              {ofNode && <div class="also">Checks of the node</div>}
              {ofNode && <Results instance={ofNode} loaded={nodes} />}
            </td>
          </tr>
        )}
      </>
    ),
    [instance, ofNode, own, nodes, age, avoidance, avoiding, isOpen],
  );
}

interface ResultsProps extends Pick<InstanceProps, 'instance'> {
  readonly loaded: Loaded<OutputsResponse>;
}

function Results({ instance, loaded }: ResultsProps): JSX.Element {
  if (instance.nodeStatus === 'failed') return <LastResults instance={instance} />;
  return <Outputs instance={instance} loaded={loaded} />;
}

/** A passing instance that callers avoid must not look well. */
export function InstanceMark({ instance }: Pick<InstanceProps, 'instance'>): JSX.Element {
  const status = instanceStatusOf(instance);
  return (
    <Mark is={status} like={status === 'passing' && instance.avoidance ? 'warning' : status} />
  );
}

function Addresses({ instance }: Pick<InstanceProps, 'instance'>): JSX.Element {
  return (
    <td class="address">
      {instance.address}
      {instance.taggedAddresses.map(([name, tagged]) => (
        <div class="also" key={name}>
          {name}: {tagged}
        </div>
      ))}
    </td>
  );
}

function checksText({ nodeStatus }: ShownInstance, checked: readonly ShownInstance[]): string {
  const checks = checked.flatMap((one) => one.checks);
  if (checks.length === 0) return '';
  // A failed node runs no checks. Its last results say nothing about the present.
  if (nodeStatus === 'failed') return `${checks.length} unknown`;
  const well = checks.filter(({ status }) => status === 'passing').length;
  // The text names no status, because the search would then find every row by it.
  return `${well} of ${checks.length} ok`;
}

function tagsOf({ tags, zone, meta }: ShownInstance): readonly string[] {
  return [...tags, ...(zone === '' ? [] : [`zone ${zone}`]), ...meta.map(pairText)];
}
