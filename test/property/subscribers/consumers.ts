/** Programs that keep a list by folding one stream, as users write them. */

import type { Observable } from 'rxjs';

import { coalesceMembers, formatAddress } from '../../../src/index.ts';
import type { FolkmootNode, Member, Tags } from '../../../src/index.ts';
import type { ObservedRegistry } from '../../../src/observer/index.ts';
import type { ServiceInstance } from '../../../src/registry/index.ts';

/** A line of text for each name. */
export type List = Record<string, string>;

export interface Consumer {
  readonly name: string;
  /** What the consumer believes. */
  kept(): List;
  /** What its source lists. */
  listed(): List;
}

type Source = Pick<FolkmootNode, 'members' | 'members$' | 'member$' | 'status$' | 'suspicion$'>;
type Described = Pick<Member, 'name' | 'ip' | 'port' | 'tags'>;

/** What the events of `member$`, of an agent's handlers and of an RPC stream have in common. */
interface Told {
  readonly kind: string;
  readonly members?: readonly Described[];
  readonly previous?: readonly Tags[];
}

const textOf = (tags: Tags): string => [...tags].map(String).sort().join(' ');
const isPresent = ({ status }: Member): boolean => status !== 'failed' && status !== 'left';

export const described = (member: Described): string =>
  `${formatAddress(member)} ${textOf(member.tags)}`;

export function listOf<T extends { readonly name: string }>(
  items: Iterable<T>,
  line: (item: T) => string,
): List {
  return Object.fromEntries(Array.from(items, (item) => [item.name, line(item)]));
}

export const presentIn = ({ members }: Pick<Source, 'members'>): Member[] =>
  [...members.values()].filter(isPresent);

/** The consumers that work on a node and on an observer. Each begins with the current list. */
export function memberConsumers(source: Source): Consumer[] {
  const coalesced$ = source.member$.pipe(coalesceMembers());
  return [
    everyEvent('member$', source, source.member$),
    everyEvent('coalesceMembers', source, coalesced$),
    serfScript('member$', source, source.member$, presentIn(source)),
    serfScript('coalesceMembers', source, coalesced$, presentIn(source)),
    wholeList(source),
    statuses(source),
  ];
}

/** The consumers of an agent's events. They begin with nothing, because the first event lists who is present. */
export function agentConsumers(name: string, source: Source, event$: Observable<Told>): Consumer[] {
  const kept: List = {};
  event$.subscribe(({ kind, members = [] }) => {
    for (const member of members) {
      if (kind === 'member-join' || kind === 'member-update') kept[member.name] = described(member);
      else delete kept[member.name];
    }
  });
  const listed = (): List => listOf(presentIn(source), described);
  return [{ name, kept: () => kept, listed }, serfScript(name, source, event$, [])];
}

/** Handles all five kinds, and also keeps the members that are gone. An impossible event stays in its list. */
function everyEvent(name: string, source: Source, event$: Observable<Told>): Consumer {
  const line = (member: Member): string => (isPresent(member) ? described(member) : member.status);
  const listed = (): List => listOf(source.members.values(), line);
  const kept = listed();
  const told = new Set<string>();
  event$.subscribe(({ kind, members = [], previous = [] }) => {
    for (const [index, member] of members.entries()) {
      const before = kept[member.name];
      const isThere = before !== undefined && before !== 'failed' && before !== 'left';
      const isImpossible =
        kind === 'member-update'
          ? before !== described({ ...member, tags: previous[index] ?? new Map() })
          : kind === 'member-join' && isThere && told.has(member.name);
      if (isImpossible) kept[`${kind} of ${member.name}`] = `came after ${before}`;
      told.add(member.name);
      if (kind === 'member-reap') delete kept[member.name];
      else if (kind === 'member-leave') kept[member.name] = 'left';
      else kept[member.name] = kind === 'member-failed' ? 'failed' : described(member);
    }
  });
  return { name, kept: () => kept, listed };
}

/** Handles only join, leave and failed, as most Serf scripts do. */
function serfScript(
  name: string,
  source: Source,
  event$: Observable<Told>,
  first: readonly Member[],
): Consumer {
  const kept = listOf(first, formatAddress);
  event$.subscribe(({ kind, members = [] }) => {
    for (const member of members) {
      if (kind === 'member-join') kept[member.name] = formatAddress(member);
      if (kind === 'member-leave' || kind === 'member-failed') delete kept[member.name];
    }
  });
  return {
    name: `join, leave and failed of ${name}`,
    kept: () => kept,
    listed: () => listOf(presentIn(source), formatAddress),
  };
}

/** Sends each list on as JSON, as a server does for a web page. */
function wholeList(source: Source): Consumer {
  const line = (member: Member): string => `${member.status} ${described(member)}`;
  let last: readonly Member[] = [];
  source.members$.subscribe((members) => (last = members));
  const throughJson = (member: Member): Member => {
    const parsed = JSON.parse(JSON.stringify(member)) as Member;
    return { ...parsed, tags: new Map(Object.entries(parsed.tags)) };
  };
  return {
    name: 'members$',
    kept: () => listOf(last.map(throughJson), line),
    listed: () => listOf(source.members.values(), line),
  };
}

function statuses(source: Source): Consumer {
  const listed = (): List => listOf(source.members.values(), ({ status }) => status);
  const kept = listed();
  source.status$.subscribe(({ member: { name }, from, to }) => {
    if (from !== (kept[name] ?? 'none')) kept[`${name} from ${from}`] = `was ${kept[name]}`;
    if (to === 'none') delete kept[name];
    else kept[name] = to;
  });
  return { name: 'status$', kept: () => kept, listed };
}

export function followConsumers(node: FolkmootNode): Consumer[] {
  const others = (): Member[] => presentIn(node).filter(({ name }) => name !== node.name);
  const kept: List = {};
  const following = node.follow({
    join: (member) => (kept[member.name] = formatAddress(member)),
    leave: (member) => delete kept[member.name],
  });
  return [
    { name: 'follow', kept: () => kept, listed: () => listOf(others(), formatAddress) },
    {
      name: 'the peers of follow',
      kept: () => listOf(following.peers, described),
      listed: () => listOf(others(), described),
    },
  ];
}

export const service = 'web';

const instanceLine = ({ address, port, tags }: ServiceInstance): string =>
  `${address}:${port} ${tags.join(' ')}`;

export const instancesOf = (instances: readonly ServiceInstance[]): List =>
  Object.fromEntries(instances.map((instance) => [instance.node, instanceLine(instance)]));

/** `self` is the member whose instance `follow` leaves out. */
export function registryConsumers(registry: ObservedRegistry, self: string): Consumer[] {
  const watches = [{}, { healthy: false, settleMs: 200 }].map((options): Consumer => {
    const kept: List = {};
    registry.watch(service, options).subscribe(({ added, changed, removed }) => {
      for (const { node } of removed) delete kept[node];
      Object.assign(kept, instancesOf([...added, ...changed]));
    });
    return {
      name: `registry.watch with ${JSON.stringify(options)}`,
      kept: () => kept,
      listed: () => instancesOf(registry.resolve(service, { healthy: options.healthy ?? true })),
    };
  });
  const kept: List = {};
  registry.follow(service, {
    join: (instance) => (kept[instance.node] = instanceLine(instance)),
    leave: (instance) => delete kept[instance.node],
  });
  const listed = (): List =>
    instancesOf(registry.resolve(service).filter(({ node }) => node !== self));
  return [...watches, { name: 'registry.follow', kept: () => kept, listed }];
}
