/** The view of one service: its instances, worst first, with their checks and check outputs. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { nameKey } from '../src/model/services/service.ts';
import type { CheckOutput } from '../src/model/services/service.ts';
import {
  instanceStatusOf,
  troubleOf,
  worstInstanceFirst,
} from '../src/model/services/service-summary.ts';
import { formatAge, troubleAgeMs } from '../src/model/services/status-history.ts';
import type { OutputsAnswer } from '../src/model/services/status-history.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import type { ShownCluster } from './cluster.ts';
import { Outputs, useOutputs } from './outputs.tsx';
import { Partitions } from './partitions.tsx';
import { Mark, Rows, search, Search, Tags, wordsOf } from './parts.tsx';
import { linkTo } from './route.ts';
import type { ViewProps } from './services.tsx';
import { placeOf } from './summaries.ts';

export function Service({ cluster, route }: ViewProps): JSX.Element {
  const [, service = ''] = route.path;
  const words = wordsOf(route);
  const all = cluster.instancesOf(service);
  const usable = all.filter(({ isUsable }) => isUsable).length;
  const counts = cluster.partitions.get(nameKey(service));
  // Only an open or troubled row asks its owner. The answer is kept here, so that the search finds a hidden row by it.
  const [answers] = useState(() => new Map<string, OutputsAnswer>());
  const found = search(all, words, (one) => {
    const answer = answers.get(placeOf(one));
    return `${rowText(one, answer?.outputs ?? [])} ${ageText(one, answer, cluster)}`;
  });
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>{service}</h1>
        {all.length > 0 && (
          <>
            <p class="sum">
              {usable} of {all.length} instances usable
            </p>
            <Search route={route} label="Search by node, tag or status" />
          </>
        )}
      </div>
      <Rows
        items={found.toSorted(worstInstanceFirst)}
        columns={['Status', 'Node', 'Address', 'Checks', 'Tags']}
        caption={`Instances of ${service}, the worst first`}
        none={all.length === 0 ? 'No instance is registered.' : 'No instance matches the search.'}
        row={(instance) => (
          <InstanceRows
            key={placeOf(instance)}
            instance={instance}
            cluster={cluster}
            answers={answers}
          />
        )}
      />
      {counts !== undefined && <Partitions service={service} counts={counts} words={words} />}
    </>
  );
}

function rowText(instance: ShownInstance, outputs: readonly CheckOutput[]): string {
  const { node, id, address, taggedAddresses, checks } = instance;
  const current = outputs.filter(({ name, status }) =>
    checks.some((check) => check.name === name && check.status === status),
  );
  return [
    instanceStatusOf(instance),
    instance.maintenanceReason || instance.nodeMaintenanceReason,
    node,
    id,
    address,
    ...taggedAddresses.map(([name, tagged]) => `${name}: ${tagged}`),
    checks.length === 0 ? 'none' : checksText(instance),
    ...tagsOf(instance),
    ...checks.map(({ name, status }) => `${status} ${name}`),
    ...current.map(({ kind, output }) => `${kind} ${output}`),
  ].join(' ');
}

/** Says how long a troubled instance has had its status. Returns `''` if that is unknown. */
function ageText(
  instance: ShownInstance,
  answer: OutputsAnswer | undefined,
  cluster: ShownCluster,
): string {
  const member = cluster.nodes.get(instance.node);
  const ageMs =
    member?.status === 'failed'
      ? cluster.now() - member.since
      : troubleAgeMs(instanceStatusOf(instance), answer?.history);
  return ageMs === undefined ? '' : `for ${formatAge(ageMs)}`;
}

interface InstanceProps {
  readonly instance: ShownInstance;
  readonly cluster: ShownCluster;
  readonly answers: Map<string, OutputsAnswer>;
}

function InstanceRows({ instance, cluster, answers }: InstanceProps): JSX.Element {
  const { node, id, service, checks, nodeStatus } = instance;
  const { maintenanceReason, nodeMaintenanceReason } = instance;
  const reason = maintenanceReason || nodeMaintenanceReason;
  const isIll = troubleOf(instance) !== '' && checks.length > 0 && nodeStatus !== 'failed';
  // `undefined` until the user expands or collapses the checks. Until then, the check status decides.
  const [choice, setChoice] = useState<boolean>();
  const isOpen = choice ?? isIll;
  const isWanted = isOpen || instanceStatusOf(instance) !== 'passing';
  const loaded = useOutputs(instance, isWanted);
  const place = placeOf(instance);
  const answer = loaded.value ?? answers.get(place);
  // An age would stand still while no answers arrive.
  const isCurrent = isWanted && loaded.error === undefined;
  if (answer !== undefined) answers.set(place, isCurrent ? answer : { outputs: answer.outputs });
  const age = ageText(instance, answers.get(place), cluster);
  return (
    <>
      <tr class={isOpen ? 'open' : ''}>
        <td class="status">
          <Mark is={instanceStatusOf(instance)} />
          {age && <div class="also age">{age}</div>}
          {reason && <div class="also reason">{reason}</div>}
        </td>
        <th scope="row">
          <a href={linkTo(['nodes', node])}>{node}</a>
          {id !== service && <span class="also"> {id}</span>}
        </th>
        <Addresses instance={instance} />
        <td class="checks">
          {checks.length === 0 ? (
            <span class="also">none</span>
          ) : (
            <button type="button" aria-expanded={isOpen} onClick={() => setChoice(!isOpen)}>
              {checksText(instance)}
            </button>
          )}
        </td>
        <td class="tags">
          <Tags tags={tagsOf(instance)} />
        </td>
      </tr>
      {isOpen && (
        <tr class="detail">
          <td colSpan={5}>
            <Outputs instance={instance} loaded={loaded} />
          </td>
        </tr>
      )}
    </>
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

function checksText({ checks, nodeStatus }: ShownInstance): string {
  // A failed node runs no checks. Its last results say nothing about the present.
  if (nodeStatus === 'failed') return `${checks.length} unknown`;
  const well = checks.filter(({ status }) => status === 'passing').length;
  return `${well} of ${checks.length} passing`;
}

function tagsOf({ tags, zone, meta }: ShownInstance): readonly string[] {
  return [...tags, ...(zone === '' ? [] : [`zone ${zone}`]), ...meta.map(pairText)];
}

function pairText([key, value]: readonly [string, string]): string {
  return `${key}=${value}`;
}
