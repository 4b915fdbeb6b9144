/** The services of the cluster, the worst first. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import { byCondition } from '../src/model/services/service-summary.ts';
import type { ServiceOverview } from '../src/ports/ui/protocol.ts';
import { Asking } from './callers.tsx';
import type { ShownCluster } from './cluster.ts';
import { countText, Mark, noMatchText, Rows, search, Search, Tags, wordsOf } from './parts.tsx';
import { linkTo } from './route.ts';
import type { PageRoute } from './route.ts';

export interface ViewProps {
  readonly cluster: ShownCluster;
  readonly route: PageRoute;
}

export function Services({ cluster, route }: ViewProps): JSX.Element {
  const words = wordsOf(route);
  const all = [...cluster.services.values()];
  const found = search(all, words, (one) =>
    [one.level, one.service, usableText(one), one.trouble, ...one.tags].join(' '),
  );
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>Services</h1>
        <Asking cluster={cluster} />
        <Search route={route} label="Search by name, tag or status" />
      </div>
      <Rows
        route={route}
        items={found.toSorted(byCondition)}
        columns={['Status', 'Service', 'Usable', 'Trouble', 'Tags']}
        caption="Services, the worst first"
        none={all.length === 0 ? <NoServices cluster={cluster} /> : noMatchText('service', all)}
        row={(summary) => <ServiceRow key={summary.service} summary={summary} />}
      />
    </>
  );
}

function NoServices({ cluster }: Pick<ViewProps, 'cluster'>): JSX.Element {
  const { size } = cluster.nodes;
  return (
    <>
      No service is registered.{' '}
      <a href={linkTo(['nodes'])}>
        See the {size === 1 ? 'node' : `${countText(size)} nodes`} of this cluster
      </a>
      .
    </>
  );
}

export function usableText({ usable, total }: ServiceOverview): string {
  return `${countText(usable)} of ${countText(total)}`;
}

function ServiceRow({ summary }: { readonly summary: ServiceOverview }): JSX.Element {
  // Preact skips diffing when it gets the same element again.
  return useMemo(() => {
    const { service, level, isPlanned, tags, trouble } = summary;
    return (
      <tr>
        <td class="status">
          <Mark is={level} like={isPlanned && 'maintenance'} />
        </td>
        <th scope="row">
          <a href={linkTo(['services', service])}>{service}</a>
        </th>
        <td class="usable">{usableText(summary)}</td>
        <td class="trouble">{trouble}</td>
        <td class="tags">
          <Tags tags={tags} />
        </td>
      </tr>
    );
  }, [summary]);
}
