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
  nameText,
  pairText,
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
import type { ViewProps } from './services.tsx';
import { useAnswer } from './use-answer.ts';
import { useInstances } from './use-instances.ts';
import type { Loaded } from './use-answer.ts';
import type { ViewInstances } from './view-instances.ts';

export function Node({ cluster, route }: ViewProps): JSX.Element {
  const [, name = ''] = route.path;
  const { node, tone } = cluster.nodes.get(name) ?? {};
  const loaded = useInstances(cluster, { node: name });
  const own = loaded.value?.nodeRecord(name);
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>{nameText(name)}</h1>
        {node !== undefined && (
          <p class="sum">
            <Mark is={node.status} like={tone} /> since <Since node={node} now={cluster.now()} />,{' '}
            {node.address} <Tags tags={node.tags.map(pairText)} />
          </p>
        )}
      </div>
      <Why name={name} cluster={cluster} />
      {own !== undefined && <NodeChecks own={own} />}
      {node !== undefined && <NodeServices name={name} route={route} loaded={loaded} />}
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

interface NodeServicesProps extends Pick<ViewProps, 'route'> {
  readonly name: string;
  readonly loaded: Loaded<ViewInstances>;
}

function NodeServices({ name, route, loaded }: NodeServicesProps): JSX.Element {
  const all = loaded.value?.all ?? [];
  const found = search(all, wordsOf(route), (one) =>
    [instanceStatusOf(one), one.service, one.id, one.address, problemOf(one)].join(' '),
  );
  return (
    <>
      <div class="bar">
        <h2>Services</h2>
        <Search route={route} label="Search by name, address or status" />
      </div>
      <Progress loaded={loaded} of="the services" />
      {loaded.value && (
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
      )}
    </>
  );
}

function Why({ name, cluster }: OfNodeProps): JSX.Element {
  const node = cluster.member(name);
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
