/** The data that the web page fetches on demand. Live updates come from `live-feed.ts`. */

import { referrals } from '../../journal/explanation-text.ts';
import { Timeline } from '../../journal/timeline.ts';
import type { CheckOutput } from '../../model/services/service.ts';
import type { OutputsAnswer } from '../../model/services/status-history.ts';
import { Places } from './places.ts';
import type { ShownReasons, ShownStep, ShownThen } from './protocol.ts';
import { shownNode } from './shown.ts';
import type { UiSources } from './ui-sources.ts';

type DataRoute = (query: URLSearchParams) => Promise<unknown>;

/** Maximum number of entries of the cluster's history in one response. */
const stepsMax = 200;

/** The routes, by their path below `data/`. If a route throws, the response is 400 with the error's message. */
export function dataRoutes(sources: UiSources): ReadonlyMap<string, DataRoute> {
  const places = new Places(sources);
  return new Map<string, DataRoute>([
    ['outputs', (query) => outputsOf(query, sources)],
    ['why', async (query) => reasonsFor(query.get('node') ?? '', sources)],
    ['steps', async (query) => stepsBefore(query, sources)],
    ['at', async (query) => membersAt(Number(query.get('time')), sources)],
    [
      'partitions',
      async (query) => sources.registry.partitionStatus(query.get('service') ?? '') ?? null,
    ],
    ['places', () => places.read()],
  ]);
}

/** The latest outputs of an instance's checks, fetched from the node that offers the instance. */
function outputsOf(
  query: URLSearchParams,
  { registry }: UiSources,
): Promise<readonly CheckOutput[] | OutputsAnswer> {
  const instance = { node: query.get('node') ?? '', id: query.get('id') ?? '' };
  // A page that was loaded before the agent's upgrade expects the plain list.
  return query.has('history') ? registry.outputsWithHistory(instance) : registry.outputs(instance);
}

function reasonsFor(name: string, { node }: UiSources): ShownReasons {
  const reasons = node.why(name);
  const { chain, gaps, refutedBefore } = reasons;
  const remarks = [
    ...referrals(reasons),
    ...(refutedBefore > 0 ? [`It refuted ${refutedBefore} earlier suspicions.`] : []),
    ...(gaps.includes('dropped') ? ['Earlier steps are no longer in the journal.'] : []),
  ];
  return { steps: chain.map(({ at, text }) => ({ at, text })), remark: remarks.join(' ') };
}

/** The latest history entries, oldest first. The URL parameters `before` (an index) and `node` filter the entries. */
function stepsBefore(query: URLSearchParams, { node }: UiSources): readonly ShownStep[] {
  const before = Number(query.get('before') ?? Infinity);
  const name = query.get('node');
  const steps = new Timeline(node.journal, node.name).read();
  return steps
    .filter((step) => step.index < before && (name === null || step.name === name))
    .slice(-stepsMax);
}

function membersAt(time: number, { node }: UiSources): readonly ShownThen[] {
  return [...node.at(time).values()].map((member) => {
    const { name, address, status, since } = shownNode(member);
    return { name, address, status, since };
  });
}
