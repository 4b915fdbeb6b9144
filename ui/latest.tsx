/** Shows the latest status change in the header of every view. Screen readers announce it. */

import type { JSX } from 'preact';

import type { ShownCluster } from './cluster.ts';
import { Mark, When } from './parts.tsx';
import { linkTo } from './route.ts';

export function Latest({ cluster }: { readonly cluster: ShownCluster }): JSX.Element {
  const step = cluster.steps.at(-1);
  return (
    <p class="latest" role="status">
      {step !== undefined && (
        <a href={linkTo(['history'])} title={step.text}>
          <When at={step.at} now={cluster.now()} /> {step.name} <Mark is={step.status} />
        </a>
      )}
    </p>
  );
}
