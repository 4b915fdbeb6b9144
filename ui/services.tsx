/** The services of the cluster, the worst first. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import { byCondition } from '../src/model/services/service-summary.ts';
import type { ShownCluster } from './cluster.ts';
import { Mark, Rows, search, Search, Tags, wordsOf } from './parts.tsx';
import { linkTo } from './route.ts';
import type { PageRoute } from './route.ts';
import type { ServiceOverview } from './summaries.ts';

export interface ViewProps {
  readonly cluster: ShownCluster;
  readonly route: PageRoute;
}

export function Services({ cluster, route }: ViewProps): JSX.Element {
  const words = wordsOf(route);
  const all = cluster.services();
  const found = search(all, words, ({ level, service, usable, total, trouble, tags }) =>
    [level, service, `${usable} of ${total}`, trouble, ...tags].join(' '),
  );
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>Services</h1>
        <Search route={route} label="Search by name, tag or status" />
      </div>
      <Rows
        route={route}
        items={found.toSorted(byCondition)}
        columns={['Status', 'Service', 'Usable', 'Trouble', 'Tags']}
        caption="Services, the worst first"
        none={all.length === 0 ? 'No service is registered.' : 'No service matches the search.'}
        row={(summary) => <ServiceRow key={summary.service} summary={summary} />}
      />
    </>
  );
}

function ServiceRow({ summary }: { readonly summary: ServiceOverview }): JSX.Element {
  // Preact skips diffing when it gets the same element again.
  return useMemo(() => {
    const { service, level, isPlanned = false, usable, total, tags, trouble } = summary;
    return (
      <tr>
        <td class="status">
          <Mark is={level} isPlanned={isPlanned} />
        </td>
        <th scope="row">
          <a href={linkTo(['services', service])}>{service}</a>
        </th>
        <td class="usable">
          {usable} of {total}
        </td>
        <td class="trouble">{trouble}</td>
        <td class="tags">
          <Tags tags={tags} />
        </td>
      </tr>
    );
  }, [summary]);
}
