/** The view of one node: the reason for its status, and its services. */

import type { JSX } from 'preact';

import { placeOf } from '../src/model/services/place.ts';
import {
  instanceStatusOf,
  problemOf,
  worstInstanceFirst,
} from '../src/model/services/service-summary.ts';
import type { ShownInstance, ShownReasons } from '../src/ports/ui/protocol.ts';
import type { ShownCluster } from './cluster.ts';
import { InstanceMark } from './instance-rows.tsx';
import { LastResults, Outputs, useOutputs } from './outputs.tsx';
import {
  HistoryStart,
  Mark,
  Progress,
  Rows,
  search,
  Search,
  Since,
  Tags,
  When,
  wordsOf,
} from './parts.tsx';
import { linkTo } from './route.ts';
import { tagText } from './nodes.tsx';
import type { ViewProps } from './services.tsx';
import { checkTone } from './summaries.ts';
import { useAnswer } from './use-answer.ts';

export function Node({ cluster, route }: ViewProps): JSX.Element {
  const [, name = ''] = route.path;
  const node = cluster.nodes.get(name);
  const own = cluster.nodeRecords.get(name);
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>{name}</h1>
        {node !== undefined && (
          <p class="sum">
            <Mark is={node.status} like={checkTone(node, own)} /> since{' '}
            <Since node={node} now={cluster.now()} />, {node.address}{' '}
            <Tags tags={node.tags.map(tagText)} />
          </p>
        )}
      </div>
      <Why name={name} cluster={cluster} />
      {own !== undefined && <NodeChecks own={own} />}
      {node !== undefined && <NodeServices name={name} route={route} cluster={cluster} />}
    </>
  );
}

interface OfNodeProps {
  readonly name: string;
  readonly cluster: ShownCluster;
}

function NodeChecks({ own }: { readonly own: ShownInstance }): JSX.Element {
  return (
    <>
      <h2>Checks of the node</h2>
      {own.mode === 'maintenance' && <p>It is {problemOf(own)}</p>}
      {own.checks.length > 0 &&
        (own.nodeStatus === 'failed' ? <LastResults instance={own} /> : <NodeOutputs own={own} />)}
    </>
  );
}

function NodeOutputs({ own }: { readonly own: ShownInstance }): JSX.Element {
  return <Outputs instance={own} loaded={useOutputs(own)} />;
}

function NodeServices({ name, cluster, route }: OfNodeProps & ViewProps): JSX.Element {
  const all = cluster.instancesOn(name);
  const found = search(all, wordsOf(route), (one) =>
    [instanceStatusOf(one), one.service, one.id, one.address, problemOf(one)].join(' '),
  );
  return (
    <>
      <div class="bar">
        <h2>Services</h2>
        <Search route={route} label="Search by name, address or status" />
      </div>
      <Rows
        route={route}
        items={found.toSorted(worstInstanceFirst)}
        columns={['Status', 'Service', 'Address', 'Trouble']}
        caption={`Services of ${name}`}
        none={all.length === 0 ? 'It offers no service.' : 'No service matches the search.'}
        row={(instance) => (
          <tr key={`${instance.service} ${placeOf(instance)}`}>
            <td class="status">
              <InstanceMark instance={instance} />
            </td>
            <th scope="row">
              <a href={linkTo(['services', instance.service])}>{instance.service}</a>
              {instance.id !== instance.service && <span class="also"> {instance.id}</span>}
            </th>
            <td class="address">{instance.address}</td>
            <td class="trouble">{problemOf(instance)}</td>
          </tr>
        )}
      />
    </>
  );
}

function Why({ name, cluster }: OfNodeProps): JSX.Element {
  const node = cluster.nodes.get(name);
  const latest = cluster.steps.findLast((step) => step.name === name)?.index;
  const loaded = useAnswer<ShownReasons>('why', { node: name }, 0, `${cluster.gaps} ${latest}`);
  const progress = <Progress loaded={loaded} of="the reasons" />;
  if (loaded.value === undefined) return progress;
  const { steps, remark, beginsAt } = loaded.value;
  if (node === undefined && steps.length === 0) {
    return (
      <p class="none">
        {cluster.observer} knows no node with this name.{' '}
        <HistoryStart at={beginsAt} now={cluster.now()} />
      </p>
    );
  }
  return (
    <>
      <h2>Why it {node === undefined ? 'is no member any more' : `counts as ${node.status}`}</h2>
      {progress}
      <ol class="why">
        {steps.map(({ at, text }) => (
          <li key={`${at} ${text}`}>
            <When at={at} now={cluster.now()} /> <p>{text}</p>
          </li>
        ))}
      </ol>
      <p class="also">
        {remark} <a href={linkTo(['history'], { node: name })}>All that happened to it</a>
      </p>
    </>
  );
}
