/** Shows the latest output of an instance's checks. The agent fetches it from the instance's node. */

import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

import type { CheckOutput } from '../src/model/service.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { Mark, When } from './parts.tsx';
import { useAnswer } from './use-answer.ts';

/** The polling interval. Polling is needed because an output can change while the status stays the same. */
const againMs = 5_000;

export interface OutputsProps {
  readonly instance: ShownInstance;
  /** Gets the outputs whenever they have arrived. */
  readonly onLoad?: ((outputs: readonly CheckOutput[]) => void) | undefined;
}

export function Outputs({ instance, onLoad }: OutputsProps): JSX.Element {
  if (instance.nodeStatus !== 'failed') return <LiveOutputs instance={instance} onLoad={onLoad} />;
  return (
    <ul class="outputs">
      {instance.checks.map(({ name, status }) => (
        <li key={name}>
          <Mark is="unknown" /> {name} <span class="also">was {status} before the node failed</span>
        </li>
      ))}
    </ul>
  );
}

function LiveOutputs({ instance, onLoad }: OutputsProps): JSX.Element {
  const { node, id, checks } = instance;
  const { value, error } = useAnswer<readonly CheckOutput[]>(
    'outputs',
    { node, id },
    againMs,
    checks,
  );
  useLayoutEffect(() => {
    if (value !== undefined) onLoad?.(value);
  }, [value]);
  if (value === undefined) {
    // Until the outputs arrive, show the name and status of each check.
    const known = checks.map(({ name, status }) => (
      <li key={name}>
        <Mark is={status} /> {name}
      </li>
    ));
    return (
      <>
        <ul class="outputs">{known}</ul>
        {error !== undefined && <p class="also">Could not fetch the outputs: {error}</p>}
      </>
    );
  }
  return (
    <ul class="outputs">
      {value.map(({ name, status, kind, output, ranAt, tookMs }) => (
        <li key={name}>
          <Mark is={status} /> {name}
          <span class="also">
            {' '}
            {kind}
            {ranAt !== undefined && (
              <>
                , {kind === 'ttl' ? 'reported' : 'ran'} at <When at={ranAt} now={Date.now()} />
                {kind !== 'ttl' && ` for ${Math.round(tookMs)} ms`}
              </>
            )}
          </span>
          {output !== '' && <pre>{output}</pre>}
        </li>
      ))}
    </ul>
  );
}
