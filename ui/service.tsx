/** The view of one service: its instances, worst first, with their checks and check outputs. */

import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

import { withoutLongGone } from '../src/model/members/long-gone.ts';
import { placeOf } from '../src/model/services/place.ts';
import { nameKey } from '../src/model/services/service.ts';
import { instanceStatusOf, worstInstanceFirst } from '../src/model/services/service-summary.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { Asking, useCallers } from './callers.tsx';
import { checkedOf, InstanceRows, isOpenAtFirst, rowText } from './instance-rows.tsx';
import type { Answers } from './instance-rows.tsx';
import { useOutputs } from './outputs.tsx';
import { Partitions } from './partitions.tsx';
import { countText, More, Progress, Rows, rowsOf, search, Search, wordsOf } from './parts.tsx';
import { linkTo } from './route.ts';
import { usableText } from './services.tsx';
import type { ViewProps } from './services.tsx';
import { useInstances } from './use-instances.ts';
import type { ViewInstances } from './view-instances.ts';

export function Service({ cluster, route }: ViewProps): JSX.Element {
  const [, service = ''] = route.path;
  const summary = cluster.services.get(nameKey(service));
  const loaded = useInstances(cluster, { service });
  const all = loaded.value?.all ?? [];
  const longGone = all.length - withoutLongGone(all).length;
  return (
    <>
      <div class="bar">
        <h1 tabIndex={-1}>{service}</h1>
        {summary !== undefined && (
          <p class="sum">
            {usableText(summary)} instances usable
            {longGone > 0 && `, not counting ${countText(longGone)} whose node failed long ago`}
          </p>
        )}
        <a href={linkTo(['history'], { service })}>What happened to it</a>
        <Asking cluster={cluster} />
        <Search route={route} label="Search by node, tag or status" />
      </div>
      <Progress loaded={loaded} of="the instances" />
      {loaded.value && <Instances cluster={cluster} route={route} instances={loaded.value} />}
      {summary?.partitions && (
        <Partitions service={service} counts={summary.partitions} route={route} />
      )}
    </>
  );
}

interface InstancesProps extends ViewProps {
  readonly instances: ViewInstances;
}

function Instances({ cluster, route, instances }: InstancesProps): JSX.Element {
  const [, service = ''] = route.path;
  const words = wordsOf(route);
  const all = instances.all.toSorted(worstInstanceFirst);
  const loadedCallers = useCallers(service, all);
  const sources = { cluster, instances, callers: loadedCallers.value };
  const [answers, setAnswers] = useState<Answers>(new Map());
  // The rows that the user has expanded or collapsed.
  const [choices, setChoices] = useState<ReadonlyMap<string, boolean>>(new Map());
  const isOpen = (one: ShownInstance): boolean => choices.get(placeOf(one)) ?? isOpenAtFirst(one);

  // The search reads the same outputs in every tab: those of the troubled instances, whether it hides them or not.
  const unhealthy = all.filter(isUnhealthy);
  const searched = new Set(unhealthy.slice(0, rowsOf(route)));
  const found = search(all, words, (one) =>
    rowText(one, sources, searched.has(one) ? answers : undefined),
  );
  const shown = found.slice(0, rowsOf(route)).filter((one) => isUnhealthy(one) || isOpen(one));
  const unread = unhealthy.filter(
    (one) =>
      !searched.has(one) ||
      checkedOf(one, instances).some((part) => answers.get(placeOf(part))?.value === undefined),
  ).length;
  const scope = all.every(isUnhealthy) ? '' : ' It reads only the outputs of troubled instances.';
  const noMatch = unread === 0 ? `No instance matches the search.${scope}` : '';
  return (
    <>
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
            {...sources}
            answers={answers}
            isOpen={isOpen(instance)}
            choose={(choice) =>
              setChoices((before) => new Map(before).set(placeOf(instance), choice))
            }
          />
        )}
      />
      {all.some(({ avoidance }) => avoidance) && (
        <Progress loaded={loadedCallers} of="the callers" />
      )}
      {words.length > 0 && unread > 0 && (
        <p class="none">
          The search lacks the outputs of {countText(unread)} of {countText(unhealthy.length)}{' '}
          troubled instances, which are not loaded.
        </p>
      )}
      {/* A long table has its own button, which also lets the search read more. */}
      {found.length <= rowsOf(route) && <More route={route} total={unhealthy.length} />}
      {askedFor([...searched, ...shown], instances).map((one) => (
        <Asker key={placeOf(one)} instance={one} setAnswers={setAnswers} />
      ))}
    </>
  );
}

/** Whether an instance has a problem that its owner can tell more about. */
function isUnhealthy(instance: ShownInstance): boolean {
  return !['passing', 'failed'].includes(instanceStatusOf(instance));
}

/** The records whose outputs these rows show, each once. A failed node cannot be asked. */
function askedFor(
  rows: readonly ShownInstance[],
  instances: ViewInstances,
): readonly ShownInstance[] {
  const live = rows.filter(({ nodeStatus }) => nodeStatus !== 'failed');
  return [...new Set(live.flatMap((one) => checkedOf(one, instances)))];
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
