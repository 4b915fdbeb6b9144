/** Shows the latest output of an instance's checks. The agent fetches it from the instance's node. */

import type { JSX } from 'preact';

import { changesText } from '../src/model/services/status-history.ts';
import type { OutputsAnswer, StatusChange } from '../src/model/services/status-history.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { Mark, When } from './parts.tsx';
import { useAnswer } from './use-answer.ts';
import type { Loaded } from './use-answer.ts';

/** The polling interval. Polling is needed because an output can change while the status stays the same. */
const againMs = 5_000;

const changesShown = 5;

/** Polls the owner of an instance while `isWanted`. A failed node is not asked. */
export function useOutputs(instance: ShownInstance, isWanted: boolean): Loaded<OutputsAnswer> {
  const { node, id, checks, nodeStatus } = instance;
  const path = isWanted && nodeStatus !== 'failed' ? 'outputs' : undefined;
  return useAnswer(path, { node, id, history: '' }, againMs, checks);
}

interface OutputsProps {
  readonly instance: ShownInstance;
  readonly loaded: Loaded<OutputsAnswer>;
}

export function Outputs({ instance, loaded }: OutputsProps): JSX.Element {
  if (instance.nodeStatus !== 'failed') return <LiveOutputs instance={instance} loaded={loaded} />;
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

function LiveOutputs({ instance: { checks }, loaded }: OutputsProps): JSX.Element {
  const { value, error } = loaded;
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
      {value.outputs.map(({ name, status, kind, output, ranAt, tookMs }, index) => (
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
          <Changes changes={value.history?.changes[index] ?? []} loadedAt={loaded.at} />
        </li>
      ))}
    </ul>
  );
}

interface ChangesProps {
  readonly changes: readonly StatusChange[];
  readonly loadedAt: number;
}

function Changes({ changes, loadedAt }: ChangesProps): JSX.Element | null {
  // The last entry is the oldest known status, and no change.
  if (changes.length <= 1) return null;
  return (
    <div class="changes also">
      {changesText(changes.map(({ ageMs }) => ageMs)) || 'changed earlier'}:
      <ol aria-label="Latest changes, the newest first">
        {changes
          .slice(0, Math.min(changesShown, changes.length - 1))
          .map(({ status, ageMs }, index) => (
            <li key={index}>
              <When at={loadedAt - ageMs} now={Date.now()} /> <Mark is={status} />
            </li>
          ))}
      </ol>
    </div>
  );
}
