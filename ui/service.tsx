/** The view of one service: its instances, worst first, with their checks and check outputs. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { nameKey } from '../src/model/service.ts';
import type { CheckOutput } from '../src/model/service.ts';
import { instanceStatusOf, troubleOf, worstInstanceFirst } from '../src/model/service-summary.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { Outputs } from './outputs.tsx';
import type { OutputsProps } from './outputs.tsx';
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
  // Only an open row fetches its outputs. They are kept here, so that the search finds them while the row is hidden.
  const [outputs] = useState(() => new Map<string, readonly CheckOutput[]>());
  const found = search(all, words, (one) => rowText(one, outputs.get(placeOf(one)) ?? []));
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
            onLoad={(loaded) => outputs.set(placeOf(instance), loaded)}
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

function InstanceRows({ instance, onLoad }: OutputsProps): JSX.Element {
  const { node, id, service, address, checks, nodeStatus } = instance;
  const { taggedAddresses, maintenanceReason, nodeMaintenanceReason } = instance;
  const reason = maintenanceReason || nodeMaintenanceReason;
  const isIll = troubleOf(instance) !== '' && checks.length > 0 && nodeStatus !== 'failed';
  // `undefined` until the user expands or collapses the checks. Until then, the check status decides.
  const [choice, setChoice] = useState<boolean>();
  const isOpen = choice ?? isIll;
  return (
    <>
      <tr class={isOpen ? 'open' : ''}>
        <td class="status">
          <Mark is={instanceStatusOf(instance)} />
          {reason && <div class="also">{reason}</div>}
        </td>
        <th scope="row">
          <a href={linkTo(['nodes', node])}>{node}</a>
          {id !== service && <span class="also"> {id}</span>}
        </th>
        <td class="address">
          {address}
          {taggedAddresses.map(([name, tagged]) => (
            <div class="also" key={name}>
              {name}: {tagged}
            </div>
          ))}
        </td>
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
            <Outputs instance={instance} onLoad={onLoad} />
          </td>
        </tr>
      )}
    </>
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
