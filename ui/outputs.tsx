/** Shows the latest output of an instance's checks. The agent fetches it from the instance's node. */

import type { JSX } from 'preact';

import { changesText } from '../src/model/services/status-history.ts';
import type { OutputsResponse, StatusChange } from '../src/model/services/status-history.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { Mark, Progress, When } from './parts.tsx';
import { useAnswer } from './use-answer.ts';
import type { Loaded } from './use-answer.ts';

/** The polling interval. Polling is needed because an output can change while the status stays the same. */
const againMs = 5_000;

const changesShown = 5;

/** Polls the owner of an instance. */
export function useOutputs({ node, id, checks }: ShownInstance): Loaded<OutputsResponse> {
  return useAnswer('outputs', { node, id }, againMs, checks);
}

/** Names a check. Summaries and commands call it by `name`, so that stands beside the title. */
export function checkText({ checks }: ShownInstance, name: string): string {
  const title = checks.find((check) => check.name === name)?.title ?? name;
  return title === name ? name : `${title} (${name})`;
}

/** Scripts write the colour codes of a terminal. */
export function withoutColours(output: string): string {
  return output.replaceAll(/\p{Cc}\[[\d;]*m/gu, '');
}

interface OutputsProps {
  readonly instance: ShownInstance;
  readonly loaded: Loaded<OutputsResponse>;
}

/** The checks of an instance whose node has failed, and so cannot be asked. */
export function LastResults({ instance }: Pick<OutputsProps, 'instance'>): JSX.Element {
  return (
    <ul class="outputs">
      {instance.checks.map(({ name, status }) => (
        <li key={name}>
          <Mark is="unknown" /> {checkText(instance, name)}{' '}
          <span class="also">was {status} before the node failed</span>
        </li>
      ))}
    </ul>
  );
}

export function Outputs({ instance, loaded }: OutputsProps): JSX.Element {
  const { value } = loaded;
  const progress = <Progress loaded={loaded} of="the outputs" />;
  if (value === undefined) {
    const known = instance.checks.map(({ name, status }) => (
      <li key={name}>
        <Mark is={status} /> {checkText(instance, name)}
      </li>
    ));
    return (
      <>
        <ul class="outputs">{known}</ul>
        {progress}
      </>
    );
  }
  return (
    <>
      <ul class="outputs">
        {value.outputs.map(({ name, status, kind, output, ranAt, tookMs }, index) => (
          <li key={name}>
            <Mark is={status} /> {checkText(instance, name)}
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
            {output !== '' && <pre>{withoutColours(output)}</pre>}
            <Changes changes={value.history?.changes[index] ?? []} loadedAt={loaded.at} />
          </li>
        ))}
      </ul>
      {progress}
    </>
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
