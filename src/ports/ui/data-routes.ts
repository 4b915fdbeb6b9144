/** The data that the web page fetches on demand. Live updates come from `live-feed.ts`. */

import { referrals } from '../../journal/explanation-text.ts';
import { Timeline } from '../../journal/timeline.ts';
import { withoutHealthText } from '../../model/checks/health-text.ts';
import type { OutputsResponse } from '../../model/services/status-history.ts';
import { serviceStepsMax } from '../../model/services/service-step.ts';
import type { LiveFeed } from './live-feed.ts';
import { Places } from './places.ts';
import { historyMax } from './protocol.ts';
import type {
  InstanceScope,
  ShownHistory,
  ShownNode,
  ShownPartitions,
  ShownReasons,
  ShownServiceHistory,
  ShownThen,
} from './protocol.ts';
import { toShownNode } from './shown.ts';
import type { UiSources } from './ui-sources.ts';

type DataRoute = (query: URLSearchParams, isStranger: boolean) => Promise<unknown>;

/** The routes, by their path below `data/`. If a route throws, the response is 400 with the error's message. */
export function dataRoutes(
  sources: UiSources,
  feed: Pick<LiveFeed, 'instancesIn' | 'avoidedIn'>,
): ReadonlyMap<string, DataRoute> {
  const places = new Places(sources);
  return new Map<string, DataRoute>([
    ['instances', async (query) => feed.instancesIn(scopeOf(query))],
    ['callers', async (query) => feed.avoidedIn(query.get('service') ?? '')],
    ['outputs', (query, isStranger) => outputsOf(query, isStranger, sources)],
    ['why', async (query) => reasonsFor(query.get('node') ?? '', sources)],
    ['steps', async (query) => historyOf(query.get('node'), sources)],
    ['changes', async (query) => serviceHistoryOf(query, sources)],
    ['then', async (query) => clusterAt(Number(query.get('time')), sources)],
    ['partitions', async (query) => partitionsOf(query.get('service') ?? '', sources)],
    ['places', () => places.read()],
  ]);
}

function scopeOf(query: URLSearchParams): InstanceScope {
  const node = query.get('node');
  return node === null ? { service: query.get('service') ?? '' } : { node };
}

async function outputsOf(
  query: URLSearchParams,
  isStranger: boolean,
  { registry }: UiSources,
): Promise<OutputsResponse> {
  const instance = { node: query.get('node') ?? '', id: query.get('id') ?? '' };
  const answer = await registry.outputsWithHistory(instance);
  if (!isStranger) return answer;
  const outputs = answer.outputs.map((check) => ({ ...check, output: withoutHealthText(check) }));
  return { ...answer, outputs };
}

function partitionsOf(service: string, { registry }: UiSources): ShownPartitions | null {
  const status = registry.partitionStatus(service);
  return status === undefined ? null : { ...status, lastGone: registry.history.lastGone(service) };
}

function reasonsFor(name: string, { node }: UiSources): ShownReasons {
  const reasons = node.why(name);
  const { chain, gaps, refutedBefore } = reasons;
  const suspicions = refutedBefore === 1 ? 'suspicion' : 'suspicions';
  const remarks = [
    ...referrals(reasons),
    ...(refutedBefore > 0 ? [`It refuted ${refutedBefore} earlier ${suspicions}.`] : []),
    ...(gaps.includes('dropped') ? ['Earlier steps are no longer in the journal.'] : []),
  ];
  return {
    beginsAt: journalStart(node),
    steps: chain.map(({ at, text }) => ({ at, text })),
    remark: remarks.join(' '),
  };
}

/** The whole history, or that of one node. The page searches it, because only the page knows how it shows times. */
function historyOf(name: string | null, { node }: UiSources): ShownHistory {
  const steps = new Timeline(node.journal, node.name).read();
  return {
    beginsAt: journalStart(node),
    steps: steps.filter((step) => name === null || step.name === name).slice(-historyMax),
  };
}

function serviceHistoryOf(query: URLSearchParams, { registry }: UiSources): ShownServiceHistory {
  const [service, node] = [query.get('service') ?? undefined, query.get('node') ?? undefined];
  const steps = registry.history
    .timeline({ service, node, max: serviceStepsMax, withNames: true })
    .read();
  const isCut = steps.length === serviceStepsMax;
  return { steps, beginsAt: isCut ? steps[0]?.at : registry.history.beginsAt };
}

function clusterAt(time: number, sources: UiSources): ShownThen {
  const { node } = sources;
  const beginsAt = journalStart(node);
  const steps = new Timeline(node.journal, node.name).read();
  return {
    beginsAt,
    nodes: time < beginsAt ? [] : nodesAt(time, sources),
    previous: steps.findLast(({ at }) => at < time)?.at,
    next: steps.find(({ at }) => at > time)?.at,
  };
}

function nodesAt(time: number, { node }: UiSources): readonly ShownNode[] {
  const { base, baseStarts = new Map(), entries } = node.journal;
  const since = () => entries.filter(({ fact }) => fact.at <= time);
  const timeline = new Timeline({ base, baseStarts, since }, node.name);
  timeline.read(0);
  return [...node.at(time).values()].map((member) => toShownNode(member, timeline));
}

function journalStart(node: UiSources['node']): number {
  return node.why(node.name).journalSince ?? node.journal.entries[0]?.fact.at ?? Date.now();
}
