/** The view of one service: its instances, worst first, with their checks and check outputs. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { nameKey } from '../src/model/service.ts';
import { troubleOf } from '../src/model/service-summary.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { Outputs } from './outputs.tsx';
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
  const found = search(all, words, (one) =>
    [one.node, one.id, one.address, one.zone, statusOf(one), ...one.tags].join(' '),
  );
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
        items={found.toSorted(worstFirst)}
        columns={['Status', 'Node', 'Address', 'Checks', 'Tags']}
        caption={`Instances of ${service}, the worst first`}
        none={all.length === 0 ? 'No instance is registered.' : 'No instance matches the search.'}
        row={(instance) => <InstanceRows key={placeOf(instance)} instance={instance} />}
      />
      {counts !== undefined && <Partitions service={service} counts={counts} />}
    </>
  );
}

/** Summarises the state of an instance in one word. */
export function statusOf({ nodeStatus, mode, status }: ShownInstance): string {
  if (nodeStatus === 'failed') return 'failed';
  return mode === 'serving' ? status : mode;
}

const order = ['failed', 'critical', 'warning', 'maintenance', 'draining', 'passing'];

function worstFirst(a: ShownInstance, b: ShownInstance): number {
  const byAge = Number(a.isLongGone === true) - Number(b.isLongGone === true);
  const byStatus = order.indexOf(statusOf(a)) - order.indexOf(statusOf(b));
  return byAge || byStatus || (placeOf(a) < placeOf(b) ? -1 : 1);
}

function InstanceRows({ instance }: { readonly instance: ShownInstance }): JSX.Element {
  const { node, id, service, address, tags, zone, checks, meta, nodeStatus } = instance;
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
          <Mark is={statusOf(instance)} />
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
          <Tags tags={[...tags, ...(zone === '' ? [] : [`zone ${zone}`]), ...meta.map(pairText)]} />
        </td>
      </tr>
      {isOpen && (
        <tr class="detail">
          <td colSpan={5}>
            <Outputs instance={instance} />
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

function pairText([key, value]: readonly [string, string]): string {
  return `${key}=${value}`;
}
