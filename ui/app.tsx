/** The frame of the page: the header, the current view, and a banner when the connection is lost. */

import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import type { LiveMessage } from '../src/ports/ui/protocol.ts';
import { ShownCluster } from './cluster.ts';
import { follow } from './connection.ts';
import type { ConnectionState } from './connection.ts';
import { Header } from './header.tsx';
import { LostBanner } from './lost-banner.tsx';
import { usePlace, useRoute } from './navigation.ts';
import { TokenForm } from './token-form.tsx';
import { viewOf } from './views.ts';

export function App(): JSX.Element {
  const { cluster, state, isLocked, connectAgain } = useConnection();
  const route = useRoute();
  usePlace(route, isLocked);
  if (isLocked) {
    return (
      <main>
        <TokenForm state={state} given={connectAgain} />
      </main>
    );
  }
  const { path } = route;
  const [, one = ''] = path;
  const view = viewOf(route);
  const Shown = (one === '' ? undefined : view.one) ?? view.list;
  const hasData = cluster.observer !== '';
  const isOld = state.kind === 'lost';
  return (
    <>
      <Header cluster={cluster} route={route} isOld={isOld} />
      {isOld && (
        <LostBanner reason={state.reason} heardAt={hasData ? cluster.heardAt : undefined} />
      )}
      {[cluster.freeze, cluster.unlisted].filter(Boolean).map((text) => (
        <p key={text} class="banner warn" role="status">
          {text}
        </p>
      ))}
      <main>
        {hasData ? (
          <Shown key={path.join('/')} cluster={cluster} route={route} />
        ) : (
          <p class="none" aria-busy="true">
            {state.kind === 'connecting' ? 'Asking the agent …' : ''}
          </p>
        )}
      </main>
    </>
  );
}

interface Connection {
  readonly cluster: ShownCluster;
  readonly state: ConnectionState;
  /** Whether the agent has refused the page, and has accepted no token since. */
  readonly isLocked: boolean;
  readonly connectAgain: () => void;
}

/** Follows the agent, and renders the page again after each of its messages. */
function useConnection(): Connection {
  const [cluster] = useState(() => new ShownCluster());
  const [, draw] = useState(0);
  const [state, setState] = useState<ConnectionState>({ kind: 'connecting' });
  const [attempt, setAttempt] = useState(0);
  const isLocked = useRef(false);
  if (state.kind === 'locked' || state.kind === 'live') isLocked.current = state.kind === 'locked';
  useEffect(() => {
    const over = new AbortController();
    const message = (news: LiveMessage): void => {
      // An agent of another release has another page, and may answer this one's requests differently.
      if (news.kind === 'all' && ![news.release, ''].includes(cluster.release)) location.reload();
      cluster.apply(news);
      draw((count) => count + 1);
    };
    const told = (next: ConnectionState): void =>
      setState((before) => (before.kind === 'live' && next.kind === 'live' ? before : next));
    void follow({ message, state: told }, over.signal);
    return () => over.abort();
  }, [attempt]);
  const connectAgain = (): void => {
    setState({ kind: 'connecting' });
    setAttempt(attempt + 1);
  };
  return { cluster, state, isLocked: isLocked.current, connectAgain };
}
