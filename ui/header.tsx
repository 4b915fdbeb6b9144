/** The top of every view: the navigation, with a badge for each kind of problem. It also sets the tab's title. */

import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

import { Latest } from './latest.tsx';
import { countText } from './parts.tsx';
import { linkTo } from './route.ts';
import type { ViewProps } from './services.tsx';
import { nodeBadges, serviceBadges } from './summaries.ts';
import type { Badge } from './summaries.ts';
import { withoutOverrides } from './text-direction.ts';
import { viewOf, views } from './views.ts';

interface HeaderProps extends ViewProps {
  /** Whether the connection is lost, so that the counts may be wrong. */
  readonly isOld: boolean;
}

export function Header({ cluster, route, isOld }: HeaderProps): JSX.Element {
  const hasData = cluster.observer !== '';
  const services = [...cluster.services.values()];
  const nodes = [...cluster.nodes.values()];
  const badges = { services: serviceBadges(services), nodes: nodeBadges(nodes, cluster.now()) };
  const problems = [...badges.services, ...badges.nodes].reduce((sum, { count }) => sum + count, 0);
  const state = isOld ? '(offline) ' : problems > 0 ? `(${countText(problems)}) ` : '';
  const names = [route.path[1], viewOf(route).title, cluster.observer, 'Folkmoot'];
  useTitle(state + withoutOverrides(names.filter(Boolean).join(' – ')));
  const counts: Readonly<Record<string, JSX.Element>> = {
    services: <Counts total={services.length} badges={badges.services} />,
    nodes: <Counts total={nodes.length} badges={badges.nodes} />,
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

/** The title ends with the header, so that the token's form shows no count. */
function useTitle(title: string): void {
  useLayoutEffect(() => {
    document.title = title;
    return () => {
      document.title = 'Folkmoot';
    };
  }, [title]);
}

interface CountsProps {
  readonly total: number;
  readonly badges: readonly Badge[];
}

/** Sets the numbers of problems apart from the total. A screen reader gets commas between them. */
function Counts({ total, badges }: CountsProps): JSX.Element {
  return (
    <span class="count">
      {countText(total)}
      {badges.map(({ count, text, tone }) => (
        <span key={text}>
          <span class="spoken">, </span>
          <span class={`badge ${tone}`}>
            {countText(count)} {text}
          </span>
        </span>
      ))}
    </span>
  );
}
