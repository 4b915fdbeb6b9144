/** The frame of the page: navigation, the cluster summary, and a banner when the connection is lost. */

import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { ShownCluster } from './cluster.ts';
import { follow } from './connection.ts';
import type { ConnectionState } from './connection.ts';
import { Distances } from './distances.tsx';
import { Happened } from './happened.tsx';
import { Latest } from './latest.tsx';
import { Node } from './node.tsx';
import { Nodes } from './nodes.tsx';
import { countText, timeOfDay } from './parts.tsx';
import { linkTo, routeOf } from './route.ts';
import type { PageRoute } from './route.ts';
import { Service } from './service.tsx';
import { Services } from './services.tsx';
import type { ViewProps } from './services.tsx';
import { hasFailedLongAgo } from './summaries.ts';
import { TokenForm } from './token-form.tsx';

interface View {
  readonly title: string;
  readonly list: (props: ViewProps) => JSX.Element;
  /** The detail view for one item of the list. */
  readonly one?: (props: ViewProps) => JSX.Element;
}

const firstView: View = { title: 'Services', list: Services, one: Service };

const views = new Map<string, View>([
  ['services', firstView],
  ['nodes', { title: 'Nodes', list: Nodes, one: Node }],
  ['history', { title: 'History', list: Happened }],
  ['map', { title: 'Map', list: Distances }],
]);

function viewOf({ path: [name = ''] }: PageRoute): View {
  return views.get(name) ?? firstView;
}

export function App(): JSX.Element {
  const [cluster] = useState(() => new ShownCluster());
  const [, draw] = useState(0);
  const [state, setState] = useState<ConnectionState>({ kind: 'connecting' });
  const [attempt, setAttempt] = useState(0);
  const lastHeard = useRef(0);
  const route = useRoute();
  useFocus(route, attempt > 0 && state.kind === 'live');
  useEffect(() => {
    const over = new AbortController();
    const message = (news: Parameters<ShownCluster['apply']>[0]): void => {
      // An agent of another release has another page, and may answer this one's requests differently.
      if (news.kind === 'all' && ![news.release, ''].includes(cluster.release)) location.reload();
      cluster.apply(news);
      lastHeard.current = Date.now();
      draw((count) => count + 1);
    };
    const told = (next: ConnectionState): void =>
      setState((before) => (before.kind === 'live' && next.kind === 'live' ? before : next));
    void follow({ message, state: told }, over.signal);
    return () => over.abort();
  }, [attempt]);
  if (state.kind === 'locked') {
    return (
      <main>
        <TokenForm isWrong={state.isWrong} given={() => setAttempt(attempt + 1)} />
      </main>
    );
  }
  const { path } = route;
  const [, one = ''] = path;
  const view = viewOf(route);
  const Shown = (one === '' ? undefined : view.one) ?? view.list;
  return (
    <>
      <Header cluster={cluster} route={route} />
      {state.kind === 'lost' && (
        <p class="banner bad" role="alert">
          {state.reason}{' '}
          {lastHeard.current > 0 && `This data is from ${timeOfDay(new Date(lastHeard.current))}. `}
          Trying again.
        </p>
      )}
      {cluster.freeze !== '' && (
        <p class="banner warn" role="status">
          {cluster.freeze}
        </p>
      )}
      <main>
        {cluster.observer === '' ? (
          <p class="none">{state.kind === 'connecting' ? 'Asking the agent …' : ''}</p>
        ) : (
          <Shown key={path.join('/')} cluster={cluster} route={route} />
        )}
      </main>
    </>
  );
}

function Header({ cluster, route }: ViewProps): JSX.Element {
  const hasData = cluster.observer !== '';
  const services = cluster.services();
  const ill = services.filter(
    ({ level, isPlanned }) => !isPlanned && (level === 'down' || level === 'degraded'),
  ).length;
  const nodes = [...cluster.nodes.values()];
  const failed = nodes.filter(
    (node) => node.status === 'failed' && !hasFailedLongAgo(node, cluster.now()),
  ).length;
  const suspect = nodes.filter(({ status }) => status === 'suspect').length;
  const trouble = ill + failed;
  const tabTitle = `${trouble > 0 ? `(${trouble}) ` : ''}${cluster.observer} – Folkmoot`;
  useEffect(() => {
    if (hasData) document.title = tabTitle;
  }, [tabTitle]);
  const counts: Readonly<Record<string, JSX.Element>> = {
    services: (
      <span class="count">
        {countText(services.length)}
        <Badge count={ill} text="in trouble" tone="bad" />
      </span>
    ),
    nodes: (
      <span class="count">
        {countText(nodes.length)}
        <Badge count={failed} text="failed" tone="bad" />
        <Badge count={suspect} text="suspect" tone="warn" />
      </span>
    ),
  };
  return (
    <header>
      <p class="who">
        <b>Folkmoot</b> {hasData && `${cluster.release} as ${cluster.observer} sees it`}
      </p>
      <nav aria-label="Views">
        {[...views].map(([name, view]) => (
          <a
            key={name}
            href={linkTo([name])}
            aria-current={view === viewOf(route) ? 'page' : undefined}
          >
            {view.title} {hasData && counts[name]}
          </a>
        ))}
      </nav>
      <Latest cluster={cluster} />
    </header>
  );
}

interface BadgeProps {
  readonly count: number;
  readonly text: string;
  readonly tone: 'bad' | 'warn';
}

/** Sets a number of problems apart from the total. A screen reader gets a comma between the two. */
function Badge({ count, text, tone }: BadgeProps): JSX.Element | null {
  if (count === 0) return null;
  return (
    <>
      <span class="spoken">, </span>
      <span class={`badge ${tone}`}>
        {countText(count)} {text}
      </span>
    </>
  );
}

function useRoute(): PageRoute {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const changed = (): void => setHash(location.hash);
    addEventListener('hashchange', changed);
    changed();
    return () => removeEventListener('hashchange', changed);
  }, []);
  return useMemo(() => routeOf(hash), [hash]);
}

/** Focuses the heading, which screen readers then announce, when the user's last step has replaced the view. */
function useFocus(route: PageRoute, isUnlocked: boolean): void {
  const place = route.path.join('/');
  const before = useRef<string>(undefined);
  // `useEffect` would run a frame later, and could take the focus from a user who is already typing.
  useLayoutEffect(() => {
    const isLost = document.activeElement === document.body;
    if (before.current !== undefined && (before.current !== place || isLost))
      document.querySelector<HTMLElement>('main h1')?.focus({ preventScroll: true });
    before.current = place;
  }, [route, isUnlocked]);
}
