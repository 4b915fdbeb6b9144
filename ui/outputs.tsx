/** What the checks of an instance said last, fetched from the node that offers it. */

import type { JSX } from 'preact';

import type { CheckOutput } from '../src/model/service.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { Mark, When } from './parts.tsx';
import { useAnswer } from './use-answer.ts';

/** Outputs change without a change of the status. */
const againMs = 5_000;

export function Outputs({ instance }: { readonly instance: ShownInstance }): JSX.Element {
  const { node, id, checks } = instance;
  const { value, error } = useAnswer<readonly CheckOutput[]>(
    'outputs',
    { node, id },
    againMs,
    checks,
  );
  if (value === undefined) {
    // What is known without asking.
    const known = checks.map(({ name, status }) => (
      <li key={name}>
        <Mark is={status} /> {name}
      </li>
    ));
    return (
      <>
        <ul class="outputs">{known}</ul>
        {error !== undefined && <p class="also">Their outputs cannot be had: {error}</p>}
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
