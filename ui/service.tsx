/** The view of one service: its instances, worst first, with their checks and check outputs. */

import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

import { placeOf } from '../src/model/services/place.ts';
import { nameKey } from '../src/model/services/service.ts';
import { instanceStatusOf, worstInstanceFirst } from '../src/model/services/service-summary.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import type { ShownCluster } from './cluster.ts';
import { checkedOf, InstanceRows, isOpenAtFirst, rowText } from './instance-rows.tsx';
import type { Answers } from './instance-rows.tsx';
import { useOutputs } from './outputs.tsx';
import { Partitions } from './partitions.tsx';
import { countText, More, Rows, rowsOf, search, Search, wordsOf } from './parts.tsx';
import { linkTo } from './route.ts';
import { usableText } from './services.tsx';
import type { ViewProps } from './services.tsx';

export function Service({ cluster, route }: ViewProps): JSX.Element {
  const [, service = ''] = route.path;
  const words = wordsOf(route);
  const all = cluster.instancesOf(service).toSorted(worstInstanceFirst);
  const summary = cluster.services().find((one) => nameKey(one.service) === nameKey(service));
  const counts = cluster.partitions.get(nameKey(service));
  const [answers, setAnswers] = useState<Answers>(new Map());
  // The rows that the user has expanded or collapsed.
  const [choices, setChoices] = useState<ReadonlyMap<string, boolean>>(new Map());
  const isOpen = (one: ShownInstance): boolean => choices.get(placeOf(one)) ?? isOpenAtFirst(one);

  // The search reads the same outputs in every tab: those of the troubled instances, whether it hides them or not.
  const unhealthy = all.filter(isUnhealthy);
  const searched = new Set(unhealthy.slice(0, rowsOf(route)));
  const found = search(all, words, (one) =>
    rowText(one, cluster, searched.has(one) ? answers : undefined),
  );
  const shown = found.slice(0, rowsOf(route)).filter((one) => isUnhealthy(one) || isOpen(one));
  const unread = unhealthy.filter(
    (one) =>
      !searched.has(one) ||
      checkedOf(one, cluster).some((part) => answers.get(placeOf(part))?.value === undefined),
  ).length;
  const scope = all.every(isUnhealthy) ? '' : ' It reads only the outputs of troubled instances.';
  const noMatch = unread === 0 ? `No instance matches the search.${scope}` : '';
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>{service}</h1>
        {summary !== undefined && (
          <p class="sum">
            {usableText(summary)} instances usable
            {all.length > summary.total &&
              `, not counting ${countText(all.length - summary.total)} whose node failed long ago`}
          </p>
        )}
        <a href={linkTo(['history'], { service })}>What happened to it</a>
        <Search route={route} label="Search by node, tag or status" />
      </div>
      <Rows
        route={route}
        items={found}
        columns={['Status', 'Node', 'Address', 'Checks', 'Tags']}
        caption={`Instances of ${service}, the worst first`}
        none={all.length === 0 ? 'No instance is registered.' : noMatch}
        row={(instance) => (
          <InstanceRows
            key={placeOf(instance)}
            instance={instance}
            cluster={cluster}
            answers={answers}
            isOpen={isOpen(instance)}
            choose={(choice) =>
              setChoices((before) => new Map(before).set(placeOf(instance), choice))
            }
          />
        )}
      />
      {words.length > 0 && unread > 0 && (
        <p class="none">
          The search lacks the outputs of {countText(unread)} of {countText(unhealthy.length)}{' '}
          troubled instances, which are not loaded.
        </p>
      )}
      {/* A long table has its own button, which also lets the search read more. */}
      {found.length <= rowsOf(route) && <More route={route} total={unhealthy.length} />}
      {counts !== undefined && <Partitions service={service} counts={counts} route={route} />}
      {askedFor([...searched, ...shown], cluster).map((one) => (
        <Asker key={placeOf(one)} instance={one} setAnswers={setAnswers} />
      ))}
    </>
  );
}

/** Whether an instance has a problem that its owner can tell more about. */
function isUnhealthy(instance: ShownInstance): boolean {
  return !['passing', 'failed'].includes(instanceStatusOf(instance));
}

/** The records whose outputs the rows of these instances show, each once. A failed node cannot be asked. */
function askedFor(
  instances: readonly ShownInstance[],
  cluster: ShownCluster,
): readonly ShownInstance[] {
  const live = instances.filter(({ nodeStatus }) => nodeStatus !== 'failed');
  return [...new Set(live.flatMap((one) => checkedOf(one, cluster)))];
}

interface AskerProps {
  readonly instance: ShownInstance;
  readonly setAnswers: (change: (before: Answers) => Answers) => void;
}

/** Keeps the outputs of one instance among the answers. It shows nothing. */
function Asker({ instance, setAnswers }: AskerProps): null {
  const loaded = useOutputs(instance);
  const place = placeOf(instance);
  useLayoutEffect(() => {
    setAnswers((before) => new Map(before).set(place, loaded));
    return () => setAnswers((before) => new Map([...before].filter(([key]) => key !== place)));
  }, [loaded]);
  return null;
}
